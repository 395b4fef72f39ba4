import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { HistoryEvent } from '../../checker/index.ts';
import { nemeses } from '../../nemesis/index.ts';
import { register } from '../../workloads/register.ts';
import type { FirstLiveViolation } from '../analysis/judge/index.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';
import type { RunPaths } from '../results/paths.ts';
import { createRunDir } from '../results/run-dir.ts';
import { planFaults } from './faults/plan.ts';
import type { BackgroundChecker } from '../analysis/judge/live-checker.ts';
import { FakeStore } from './testing/fake-store.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';
import {
  type SoleWorkloadOptions,
  executeSoleWorkload,
  toHarnessOptions,
} from './testing/sole-workload.ts';
import type { HarnessOptions } from './run-options.ts';

const VIOLATION: FirstLiveViolation = { key: 'k1', sentence: 'planted', time: SECOND };

let results: string;
let paths: RunPaths;
beforeEach(async () => {
  results = mkdtempSync(join(tmpdir(), 'gong-early-end-'));
  const startedAt = new Date('2026-11-21T08:22:07Z');
  paths = await createRunDir({ resultsDir: results, suite: 'run', seed: '7', startedAt });
});
afterEach(() => rmSync(results, { recursive: true, force: true }));

/** Creates a background checker that finds a violation when the test calls `find`. */
function fakeJudge() {
  const violated = new AbortController();
  const finished: { readonly key: string; readonly line: number }[] = [];
  let violation: FirstLiveViolation | undefined;
  const judge: BackgroundChecker = {
    markKeyFinished: (key, line) => void finished.push({ key, line }),
    counts: { lines: 0, timeNs: 2 * SECOND, keysDecided: 0, keysInvalid: 0, keysOpen: 0 },
    get violation() {
      return violation;
    },
    violated: violated.signal,
  };
  const find = (): void => {
    violation = VIOLATION;
    violated.abort();
  };
  return { judge, finished, find };
}

function setUp(change: Partial<SoleWorkloadOptions> = {}, specs = 'partition,kill') {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  const durationNs = 30 * SECOND;
  const options: SoleWorkloadOptions = {
    ...IDLE_RUN_HOOKS,
    seed: '7',
    target: store.createFakeTarget(),
    settings: {},
    readMode: 'linearizable',
    up: async () => store.cluster(),
    workload: register,
    load: { concurrency: 10, keyOps: 50, values: undefined, ratePerSecond: undefined },
    nemeses,
    plan: planFaults({
      specs,
      nemeses,
      capabilities: new Set(['processes', 'links'] as const),
      nodes: 5,
      seed: '7',
      durationNs,
      intervalNs: 5 * SECOND,
    }),
    durationNs,
    paths,
    clock,
    signal: new AbortController().signal,
    ...change,
  };
  return { clock, store, options, go: () => clock.drive(executeSoleWorkload(options)) };
}

function lines<T>(path: string): T[] {
  const text = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return text.map((line) => JSON.parse(line) as T);
}

function stages(): readonly string[] {
  const events = lines<ClusterEvent>(paths.cluster);
  return events.flatMap((event) => (event.type === 'stage' ? [event.stage] : []));
}

function expectCleanedUp(store: FakeStore): void {
  expect([
    store.isDisposed,
    store.activePartitionCount,
    store.downNodes,
    store.openClients,
  ]).toEqual([true, 0, [], 0]);
}

describe('a violation found by the background checker', () => {
  test('ends the run if that checker replaced the first one after the start', async () => {
    const [first, second] = [fakeJudge(), fakeJudge()];
    const { clock, options, go } = setUp({
      judge: first.judge,
      reconfigure: async (): Promise<HarnessOptions> =>
        toHarnessOptions({ ...options, judge: second.judge }),
    });
    void clock.sleep(8 * SECOND, new AbortController().signal).then(second.find);
    expect((await go()).endedEarly).toMatchObject({ type: 'violation' });
    expect([first.finished.length, second.finished.length > 0]).toEqual([0, true]);
  });

  test('ends the run immediately and skips the remaining faults, final reads and gates', async () => {
    const { judge, find } = fakeJudge();
    const { clock, store, options, go } = setUp({ judge, okMin: 1_000_000 });
    const first = defined(options.plan[0], 'a planned fault');
    const foundNs = first.atNs + first.durationNs / 2;
    void clock.sleep(foundNs).then(find);
    const result = await go();
    const { endedEarly, gateFailures, faults, interrupted } = result;
    expect(endedEarly).toMatchObject({ type: 'violation', violation: VIOLATION });
    expect([gateFailures, interrupted]).toEqual([[], false]);
    expect(faults.map(({ outcome }) => outcome)).toEqual(
      options.plan.map((_, i) => (i === 0 ? 'injected' : 'skipped')),
    );
    expect(stages()).toEqual(['up', 'settle', 'run', 'heal', 'down']);
    // Operations in flight may finish, but no new operation starts.
    const last = lines<HistoryEvent>(paths.history).findLast(({ type }) => type === 'invoke');
    expect(last?.time).toBeLessThanOrEqual(endedEarly?.atNs ?? 0);
    expect(clock.now()).toBeLessThan(foundNs + 4 * SECOND);
    expect(readFileSync(paths.runLog, 'utf8')).toContain('ends early: violation');
    expectCleanedUp(store);
  });

  test('ends the run at the start of the workload if it was found earlier', async () => {
    const { judge, find } = fakeJudge();
    find();
    const { go, store } = setUp({ judge });
    expect((await go()).endedEarly?.type).toBe('violation');
    expectCleanedUp(store);
  });
});

describe('the disk limit of a run', () => {
  const MIB = 1024 ** 2;

  /** Sets up a run that writes one MiB per second. */
  function setUpWithLimit(maxBytes: number) {
    const { clock, store, options } = setUp();
    const usedBytes = async (): Promise<number> => (clock.now() / SECOND) * MIB;
    const go = () =>
      clock.drive(executeSoleWorkload({ ...options, disk: { maxBytes, usedBytes } }));
    return { clock, store, go };
  }

  test('ends the workload early, but faults still heal and the final reads still run', async () => {
    const { clock, store, go } = setUpWithLimit(12 * MIB);
    const { endedEarly, faults, silentNodes, settledAgain } = await go();
    expect(endedEarly).toMatchObject({ type: 'disk', maxBytes: 12 * MIB });
    expect(endedEarly?.atNs).toBeLessThan(12 * SECOND);
    expect(clock.now()).toBeLessThan(15 * SECOND);
    expect(stages()).toEqual(['up', 'settle', 'run', 'heal', 'final-reads', 'down']);
    expect([settledAgain, silentNodes]).toEqual([true, []]);
    expect(new Set(faults.map(({ outcome }) => outcome))).toEqual(new Set(['injected', 'skipped']));
    expectCleanedUp(store);
  });

  test('is named by the failed gate of a fault that it prevented', async () => {
    // With 12 MiB, one fault of each kind is injected in time. With 8 MiB, only the first is.
    expect((await setUpWithLimit(12 * MIB).go()).gateFailures).toEqual([]);
    rmSync(paths.history);
    const { gateFailures, faults } = await setUpWithLimit(8 * MIB).go();
    expect(faults.filter(({ outcome }) => outcome === 'injected')).toHaveLength(1);
    expect(gateFailures.map(({ sentence }) => sentence)).toEqual([
      expect.stringContaining('disk limit'),
    ]);
  });

  test('fails the run if disk usage cannot be measured', async () => {
    const usedBytes = (): Promise<number> => Promise.reject(new Error('no such disk'));
    const { store, go } = setUp({ disk: { maxBytes: 12 * MIB, usedBytes } });
    await expect(go()).rejects.toThrow('no such disk');
    expectCleanedUp(store);
  });

  test('does not end a run that stays below it', async () => {
    const { go } = setUp({ disk: { maxBytes: 12 * MIB, usedBytes: async () => MIB } });
    expect(await go()).toMatchObject({ endedEarly: undefined, gateFailures: [] });
  });
});

test("the background checker is notified once of each finished key, after the key's last operation", async () => {
  const { judge, finished } = fakeJudge();
  await setUp({ judge }).go();
  const events = lines<HistoryEvent>(paths.history);
  expect(finished.length).toBeGreaterThan(50);
  expect(new Set(finished.map(({ key }) => key)).size).toBe(finished.length);
  const finishedLines = new Map(finished.map(({ key, line }) => [key, line]));
  expect(
    events.filter(({ key = '', index }) => index >= (finishedLines.get(key) ?? Infinity)),
  ).toEqual([]);
});
