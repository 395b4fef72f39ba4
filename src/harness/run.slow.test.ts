import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import { partition } from '../../nemesis/partition.ts';
import { register } from '../../workloads/register.ts';
import { staleness } from '../../workloads/staleness.ts';
import type { HistoryEvent } from '../../checker/index.ts';
import type { UnexpectedExit } from '../contracts/cluster.ts';
import { nodeId } from '../contracts/names.ts';
import type { Nemesis } from '../contracts/nemesis.ts';
import type { Target } from '../contracts/target.ts';
import { SECOND } from '../lib/duration.ts';
import type { ClusterEvent, TimestampedNodeExit } from '../results/cluster-log.ts';
import type { RunPaths } from '../results/paths.ts';
import { isReservedClient } from '../results/reserved-clients.ts';
import { createRunDir } from '../results/run-dir.ts';
import type { StatsFile } from '../analysis/statistics/load.ts';
import { planFaults } from './faults/plan.ts';
import type { RunProgress } from './progress.ts';
import type { UncheckedRunResult, HarnessStage } from './run-options.ts';
import { FakeStore } from './testing/fake-store.ts';
import { UserError } from '../lib/user-error.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';
import { type SoleWorkloadOptions, executeSoleWorkload } from './testing/sole-workload.ts';

const DURATION_NS = 20 * SECOND;
const STAGES: readonly HarnessStage[] = ['up', 'settle', 'run', 'heal', 'final-reads', 'down'];

let results: string;
let paths: RunPaths;
beforeEach(async () => {
  results = mkdtempSync(join(tmpdir(), 'gong-run-'));
  const startedAt = new Date('2026-11-21T08:22:07Z');
  paths = await createRunDir({ resultsDir: results, suite: 'run', seed: '7', startedAt });
});
afterEach(() => rmSync(results, { recursive: true, force: true }));

function setUp(change: Partial<SoleWorkloadOptions> = {}, specs = 'partition,kill', seconds = 5) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  store.latencyNs = SECOND / 20;
  const abort = new AbortController();
  const plan = planFaults({
    specs,
    nemeses,
    capabilities: new Set(['processes', 'links'] as const),
    nodes: 5,
    seed: '7',
    durationNs: change.durationNs ?? DURATION_NS,
    intervalNs: seconds * SECOND,
  });
  const options: SoleWorkloadOptions = {
    ...IDLE_RUN_HOOKS,
    seed: '7',
    target: store.createFakeTarget(),
    settings: {},
    readMode: 'linearizable',
    up: async () => store.cluster(),
    workload: register,
    load: { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: undefined },
    nemeses,
    plan,
    durationNs: DURATION_NS,
    paths,
    clock,
    signal: abort.signal,
    ...change,
  };
  const go = (): Promise<UncheckedRunResult> => clock.drive(executeSoleWorkload(options));
  const goWith = (members: Partial<Target>): Promise<UncheckedRunResult> =>
    clock.drive(executeSoleWorkload({ ...options, target: { ...options.target, ...members } }));
  return { clock, store, abort, plan, go, goWith };
}

function lines<T>(path: string): T[] {
  const text = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return text.map((line) => JSON.parse(line) as T);
}
const history = (): HistoryEvent[] => lines<HistoryEvent>(paths.history);
const clusterLog = (): ClusterEvent[] => lines<ClusterEvent>(paths.cluster);

/** Checks that the cluster is stopped, every fault healed and every client closed. */
function expectCleanedUp(store: FakeStore): void {
  expect([
    store.isDisposed,
    store.activePartitionCount,
    store.downNodes,
    store.openClients,
  ]).toEqual([true, 0, [], 0]);
}

describe('a run on nodes with different roles', () => {
  const load = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: 100 };
  const invokedNodes = () =>
    history().flatMap(({ type, node }) => (type === 'invoke' ? [node] : []));

  test('sends clients only to roles that serve clients, but injects faults on all roles', async () => {
    const roles = [{ name: 'pd', nodes: 4, servesClients: false }, { name: 'kv' }];
    const { goWith } = setUp({ load }, 'partition:leader,kill:leader,pause:leader');
    const { faults, gateFailures } = await goWith({ roles });
    expect(new Set(invokedNodes())).toEqual(new Set(['n5']));
    expect(faults[0]).toMatchObject({ victims: ['n1'], roles: { n1: { name: 'pd' } } });
    expect(gateFailures).toEqual([]);
  });

  test('sends final reads only to the leader if followers cannot serve them', async () => {
    await setUp({ load }, 'none').goWith({ needsLeader: () => true });
    expect(invokedNodes().slice(-8)).toEqual(Array(8).fill('n1'));
  });

  test.each([true, false])(
    'accepts a partition that no client noticed only if the target sets answersAlone (%s)',
    async (answersAlone) => {
      const connect: Target['connect'] = () => ({
        invoke: async ({ value }) => ({ type: 'ok', value }),
        [Symbol.asyncDispose]: async () => {},
      });
      const { gateFailures } = await setUp({ load }, 'partition:one').goWith({
        connect,
        answersAlone,
      });
      expect(gateFailures.some(({ gate }) => gate.endsWith('cut-off-side'))).toBe(!answersAlone);
    },
  );
});

describe('a run', () => {
  test('measures read staleness if the workload writes version numbers', async () => {
    const { go } = setUp({ workload: staleness }, 'kill');
    const { statistics, gateFailures } = await go();
    expect(gateFailures).toEqual([]);
    const [all, ...nodes] = statistics?.staleness ?? [];
    const reads = statistics?.functions.find(({ f }) => f === 'read')?.operations.ok;
    expect(all).toMatchObject({ node: null, readMode: 'linearizable', reads, stale: 0 });
    // Only nodes that led have rows: in the fake store, the leader serves all reads.
    expect(nodes.length).toBeGreaterThan(1);
    expect(nodes.reduce((sum, one) => sum + one.reads, 0)).toBe(reads);
  });

  test('injects the planned faults, collects their evidence, heals them and performs final reads', async () => {
    const { store, plan, go } = setUp();
    const result = await go();
    expect(result).toMatchObject({
      interrupted: false,
      gateFailures: [],
      unexpectedExits: [],
      settledAgain: true,
      silentNodes: [],
    });
    expect(result.faults.map(({ kind, shape, outcome }) => ({ kind, shape, outcome }))).toEqual(
      plan.map(({ kind, shape }) => ({ kind, shape, outcome: 'injected' })),
    );
    expect(result.events).toBe(history().length);
    const cuts = result.faults.filter(({ kind }) => kind === 'partition');
    expect(cuts.map((one) => ('links' in one ? one.links : undefined))).toEqual(
      cuts.map(() => ({
        links: expect.toSatisfy((links: number) => links >= 4 && links <= 18),
        forwardedBytes: 0,
        leaked: [],
        heldFromVictimsBytes: expect.toSatisfy((bytes: number) => bytes > 0),
        heldToVictimsBytes: expect.toSatisfy((bytes: number) => bytes > 0),
        heldBytes: expect.toSatisfy((bytes: number) => bytes > 0),
        delayedBytes: 0,
        throttledBytes: 0,
        lostPackets: 0,
        resets: 0,
        connections: 0,
      })),
    );
    expectCleanedUp(store);
  });

  test('writes an ordered history with at most one open operation per process', async () => {
    await setUp().go();
    const events = history();
    expect(events.map(({ index }) => index)).toEqual(events.map((_, i) => i));
    expect(events.every(({ time }, i) => time >= (events[i - 1]?.time ?? 0))).toBe(true);
    const open = new Set<unknown>();
    const wrong = events.filter(({ process, type }) => {
      if (process === 'nemesis') return false;
      const isWrong = open.has(process) === (type === 'invoke');
      if (type === 'ok' || type === 'fail') open.delete(process);
      else open.add(process);
      return isWrong;
    });
    expect(wrong).toEqual([]);
    const marks = events.filter(({ process }) => process === 'nemesis');
    expect(marks.map(({ value }) => value)).toMatchObject(
      [0, 1, 2].flatMap((fault) => [
        { phase: 'start', fault },
        { phase: 'heal', fault },
      ]),
    );
  });

  test('performs final reads on every node with new process ids and excludes them from the statistics', async () => {
    const { store, go } = setUp();
    const result = await go();
    const events = history();
    const endNs = result.statistics?.endNs ?? NaN;
    const used = new Set(events.filter(({ time }) => time < endNs).map(({ process }) => process));
    const fresh = events.filter(({ process, type }) => type === 'invoke' && !used.has(process));
    const late = events.filter(({ time, type }) => time > endNs && type === 'invoke');
    expect(late.length).toBeGreaterThan(0);
    expect(late.filter((event) => !fresh.includes(event))).toEqual([]);
    expect(new Set(fresh.map(({ f }) => f))).toEqual(new Set(['read']));
    const nodes = Map.groupBy(fresh, ({ node }) => node);
    expect(new Set(nodes.keys())).toEqual(new Set(store.nodes));
    expect(new Set([...nodes.values()].map(({ length }) => length)).size).toBe(1);
    const ok = events.filter(
      ({ type, process }) =>
        type === 'ok' && used.has(process) && !isReservedClient(Number(process)),
    );
    expect(result.statistics?.operations.ok).toBe(ok.length);
  });

  test('saves statistics, fault records and node samples in its directory', async () => {
    const result = await setUp().go();
    const stats = JSON.parse(readFileSync(paths.stats, 'utf8')) as StatsFile;
    expect(stats).toEqual({ ...result.statistics, load: result.load });
    expect(stats.unavailability.durationNs).toBeGreaterThan(0);
    expect(readFileSync(paths.summaryCsv, 'utf8')).toMatch(/^cas,ok,all,\d+/m);
    const events = clusterLog();
    expect(events.filter(({ type }) => type === 'fault')).toMatchObject(result.faults);
    expect(events.flatMap((one) => (one.type === 'stage' ? [one.stage] : []))).toEqual(STAGES);
    expect(events.filter(({ type }) => type === 'inject')).toHaveLength(3);
    expect(events.filter(({ type }) => type === 'status').length).toBeGreaterThan(400);
    expect(readFileSync(paths.runLog, 'utf8')).toContain('stage settle');
  });

  test('reports throughput, latency, active fault, leader and term as progress', async () => {
    const seen: RunProgress[] = [];
    await setUp({ onProgress: (progress) => void seen.push(progress) }, 'partition:one').go();
    expect(seen.length).toBeGreaterThanOrEqual(9);
    expect(seen[0]).toMatchObject({ totalNs: DURATION_NS, leader: 'n1', term: 1 });
    expect(seen[0]?.okPerSecond).toBeGreaterThan(0);
    expect(seen[0]?.p50Ns).toBeGreaterThan(0);
    expect(seen.some(({ activeFaults }) => activeFaults.length > 0)).toBe(true);
    for (const { phase, activeFaults } of seen)
      expect(phase === 'fault').toBe(activeFaults.length > 0);
    expect(new Set(seen.map(({ phase }) => phase))).toEqual(
      new Set(['steady', 'fault', 'recovery']),
    );
  });

  test('writes an identical history for the same seed on a simulated cluster', async () => {
    await setUp().go();
    const first = readFileSync(paths.history, 'utf8');
    rmSync(paths.history);
    await setUp().go();
    expect(readFileSync(paths.history, 'utf8')).toBe(first);
  });

  test('starts operations at the requested rate, regardless of the number of clients', async () => {
    const load = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: 150 };
    const { statistics } = await setUp({ load }, 'none').go();
    expect(statistics?.okPerSecond).toBeCloseTo(150, 0);
  });

  test('stops its clients when the concurrent task finishes, regardless of the duration', async () => {
    const { clock, go, store } = setUp({
      plan: [],
      durationNs: 3600 * SECOND,
      concurrentTask: async (cluster) => {
        expect(cluster.nodes).toHaveLength(5);
        await clock.sleep(7 * SECOND);
      },
    });
    const { statistics, interrupted, gateFailures } = await go();
    const { startNs = 0, endNs = 0 } = statistics ?? {};
    expect(Math.round((endNs - startNs) / SECOND)).toBe(7);
    expect({ interrupted, gateFailures }).toEqual({ interrupted: false, gateFailures: [] });
    expectCleanedUp(store);
  });

  test('lasts as long as requested when it has no faults', async () => {
    const { go } = setUp({}, 'none');
    const { statistics, faults } = await go();
    expect(faults).toEqual([]);
    expect((statistics?.endNs ?? 0) - (statistics?.startNs ?? 0)).toBeGreaterThanOrEqual(
      DURATION_NS,
    );
  });
});

describe('the statistics of a run', () => {
  test('count a fault from its injection to the end of its heal', async () => {
    const { statistics, faults } = await setUp().go();
    expect(statistics?.faultStretches.map(({ fault, name }) => ({ fault, name }))).toEqual(
      faults.map(({ fault, kind, shape }) => ({ fault, name: `${kind}:${shape}` })),
    );
    for (const [i, fault] of faults.entries()) {
      if (fault.outcome !== 'injected') throw new Error('every fault is injected');
      const { beganNs = NaN, healedNs } = statistics?.faultStretches[i] ?? {};
      expect(beganNs).toBeLessThanOrEqual(fault.startedNs);
      expect(healedNs).toBeGreaterThanOrEqual(fault.healedNs);
    }
    const { steady = 0, fault = 0, recovery = 0 } = statistics?.phaseNs ?? {};
    expect(steady + fault + recovery).toBe(
      (statistics?.endNs ?? NaN) - (statistics?.startNs ?? NaN),
    );
    expect(Math.min(steady, fault, recovery)).toBeGreaterThan(0);
    const window = statistics?.unavailabilityWindows.mutations?.windows[0];
    expect(window?.fault?.name).toMatch(/^(kill|partition):/);
  });

  test('are incomplete after an interruption, and are saved after a failure', async () => {
    expect((await setUp().go()).isComplete).toBe(true);
    const { clock, abort, go } = setUp();
    void clock.sleep(5 * SECOND).then(() => abort.abort());
    expect(await go()).toMatchObject({ interrupted: true, isComplete: false });
    const failing = setUp();
    void failing.clock.sleep(5 * SECOND).then(() => (failing.store.bug = new Error('a bug')));
    await expect(failing.go()).rejects.toThrow('a bug');
    const stats = JSON.parse(readFileSync(paths.stats, 'utf8')) as StatsFile;
    expect(stats.operations.ok).toBeGreaterThan(100);
    expect(stats.thresholds).toEqual([]);
  });
});

describe('the sanity gates of a run', () => {
  test('name the fault and the evidence that is missing', async () => {
    const { store, go } = setUp({}, 'partition:leader-minority');
    store.blocksElections = true;
    const { gateFailures } = await go();
    expect(gateFailures.map(({ gate }) => gate)).toContain('fault-1-election');
    expect(clusterLog().filter(({ type }) => type === 'gate').length).toBe(gateFailures.length);
    expectCleanedUp(store);
  });

  test('count an operation in the phase in which it ran, however early it was due', async () => {
    const load = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: 100_000 };
    const { statistics, gateFailures } = await setUp({ load }, 'pause:follower').go();
    expect(statistics?.phases.filter(({ phase }) => phase === 'recovery')).toEqual([]);
    expect(gateFailures).toEqual([]);
  });

  test('fail if several clients never overlapped on a key', async () => {
    const load = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: 10 };
    const gates = async (change: Partial<typeof load>): Promise<readonly string[]> => {
      const { gateFailures } = await setUp({ load: { ...load, ...change } }, 'none').go();
      return gateFailures.map(({ gate }) => gate);
    };
    expect(await gates({})).toEqual(['overlap']);
    expect(await gates({ concurrency: 1 })).toEqual([]);
  });

  test('pass with non-unique values, although reads cannot be attributed to a writer', async () => {
    const load = { concurrency: 10, keyOps: 200, values: 2, ratePerSecond: undefined };
    expect((await setUp({ load }, 'none').go()).gateFailures).toEqual([]);
  });

  test('pass if only repeated leader faults were skipped for lack of time', async () => {
    const durationNs = 120 * SECOND;
    const { go } = setUp({ durationNs, limits: { extensionNs: 0 } }, 'partition:leader', 2);
    const { gateFailures, faults } = await go();
    expect(faults.filter(({ outcome }) => outcome === 'skipped').length).toBeGreaterThan(0);
    expect(gateFailures).toEqual([]);
  });

  test.each(['partition:one', 'partition:halves', 'partition'])(
    'fail if the fault %s reports success but cuts no links',
    async (specs) => {
      const { store, plan, go } = setUp({ up: async () => ({ ...store.cluster(), links }) }, specs);
      const cut = async (): Promise<AsyncDisposable> => ({
        [Symbol.asyncDispose]: async () => undefined,
      });
      const links = { ...store.links, cut };
      const { gateFailures } = await go();
      const failed = new Set(gateFailures.map(({ gate }) => gate));
      expect([...failed].filter((gate) => gate.endsWith('cut-off-side'))).toEqual(
        plan.map((_, i) => `fault-${i + 1}-cut-off-side`),
      );
    },
  );

  test('fail when there were too few operations', async () => {
    const { gateFailures } = await setUp({ okMin: 1_000_000 }, 'none').go();
    expect(gateFailures.map(({ gate }) => gate)).toEqual([
      'enough-read',
      'enough-write',
      'enough-cas',
    ]);
  });
});

describe('errors during a run', () => {
  test.each(STAGES)(
    'after an error at the beginning of %s, faults heal, the cluster stops and data is saved',
    async (stage) => {
      const bug = new Error(`thrown in ${stage}`);
      const { store, go } = setUp({
        onStage: (entered) => {
          if (entered === stage) throw bug;
        },
      });
      await expect(go()).rejects.toBe(bug);
      expect(readFileSync(paths.runLog, 'utf8')).toContain(`thrown in ${stage}`);
      const hasCluster = stage !== 'up';
      expect(store.isDisposed).toBe(hasCluster);
      expect([store.activePartitionCount, store.downNodes, store.openClients]).toEqual([0, [], 0]);
      const hasRun = STAGES.indexOf(stage) > STAGES.indexOf('run');
      expect(history().length > 1_000).toBe(hasRun);
      expect(clusterLog().filter(({ type }) => type === 'fault')).toHaveLength(hasRun ? 3 : 0);
    },
  );

  test('when a client throws during a fault, the fault heals and the operation stays open', async () => {
    const { store, clock, plan, go } = setUp();
    const first = plan[0];
    const inFault = (first?.atNs ?? 0) + (first?.durationNs ?? 0) / 2;
    void clock.sleep(inFault).then(() => (store.bug = new TypeError('a bug in Gong')));
    await expect(go()).rejects.toThrow('a bug in Gong');
    expectCleanedUp(store);
    const counts = Map.groupBy(history(), ({ type, process }) =>
      process === 'nemesis' ? 'nemesis' : type === 'invoke' ? 'invoke' : 'completion',
    );
    expect(counts.get('nemesis')).toHaveLength(2);
    const open = (counts.get('invoke')?.length ?? 0) - (counts.get('completion')?.length ?? 0);
    expect(open).toBeGreaterThan(0);
    expect(readFileSync(paths.summaryCsv, 'utf8')).toMatch(/^read,ok/m);
  });

  test.each(['history', 'cluster'] as const)(
    'a failed write to the %s file ends the run with GONG-E041',
    async (file) => {
      const { store, go } = setUp({ paths: { ...paths, [file]: '/dev/full' } });
      await expect(go()).rejects.toMatchObject({ kind: 'infrastructure', code: 'GONG-E041' });
      expectCleanedUp(store);
    },
  );

  test('every nemesis heals exactly once before the cluster stops, with or without an error', async () => {
    const outcomes: [string, number, boolean][] = [];
    for (const failing of [...STAGES, 'none']) {
      let healed = 0;
      let wasUp = false;
      const spy: Nemesis = {
        ...partition,
        healAll: async () => {
          healed++;
          wasUp = !store.isDisposed;
        },
      };
      const { store, go } = setUp({
        nemeses: new Map([...nemeses, ['spy', spy]]),
        onStage: (entered) => {
          if (entered === failing) throw new Error('thrown');
        },
      });
      await go().catch(() => undefined);
      outcomes.push([failing, healed, wasUp]);
    }
    const [up, ...others] = outcomes;
    expect(up).toEqual(['up', 0, false]);
    expect(others).toEqual([...STAGES.slice(1), 'none'].map((stage) => [stage, 1, true]));
  });

  test('when one nemesis cannot heal, the run fails, but the others heal and the cluster stops', async () => {
    const broken: Nemesis = {
      ...partition,
      healAll: () => Promise.reject(new Error('no such link')),
    };
    const { store, go } = setUp({ nemeses: new Map([['broken', broken], ...nemeses]) });
    await expect(go()).rejects.toMatchObject({
      kind: 'infrastructure',
      code: 'GONG-E128',
      why: 'partition: no such link',
    });
    expectCleanedUp(store);
  });

  test('if links can be neither inspected nor healed, the run reports the first error', async () => {
    const gone = (what: string) =>
      new UserError({ kind: 'infrastructure', code: 'GONG-E036', what, why: 'w', fix: 'f' });
    const { store, go } = setUp(
      {
        up: async () => ({
          ...store.cluster(),
          links: {
            ...store.links,
            cut: async (links) => {
              const heal = await store.links.cut(links);
              return {
                async [Symbol.asyncDispose]() {
                  await heal[Symbol.asyncDispose]();
                  throw gone('the heal failed');
                },
              };
            },
            traffic: (link) =>
              store.activePartitionCount > 0
                ? Promise.reject(gone('nobody answers'))
                : store.links.traffic(link),
          },
        }),
      },
      'partition:one',
    );
    await expect(go()).rejects.toMatchObject({ code: 'GONG-E036', message: 'nobody answers' });
    expectCleanedUp(store);
  });

  test('all cuts are healed before the cluster stops, even if no nemesis made them', async () => {
    const { store, go } = setUp({
      onStage: async (stage) => {
        if (stage !== 'settle') return;
        await store.links.cut([{ from: nodeId('n1'), to: nodeId('n2') }]);
        throw new Error('thrown');
      },
    });
    await expect(go()).rejects.toThrow('thrown');
    expectCleanedUp(store);
  });

  test('an error while the cluster starts fails the run', async () => {
    const { go } = setUp({ up: () => Promise.reject(new Error('no ports')) });
    await expect(go()).rejects.toThrow('no ports');
  });

  test('a cluster that does not support the planned faults is rejected before the workload starts', async () => {
    const { store } = setUp();
    const { links: _links, ...cluster } = store.cluster();
    const { go } = setUp({ up: async () => cluster });
    await expect(go()).rejects.toMatchObject({ kind: 'usage', code: 'GONG-E024' });
    expect(store.isDisposed).toBe(true);
  });
});

describe('a cluster that does not settle', () => {
  test('fails the run with an error that lists the responding nodes and the log to read', async () => {
    const { store, go } = setUp();
    store.unresponsive.add(nodeId('n3'));
    await expect(go()).rejects.toMatchObject({
      kind: 'infrastructure',
      code: 'GONG-E033',
      message: 'n3 did not respond within 15.0 s',
      why: expect.stringMatching(/n1 leader in term 1.*n5 follower/),
      log: join(paths.logsDir, 'n3.log'),
    });
    expectCleanedUp(store);
  });

  test('fails the run immediately if a node has exited', async () => {
    const { clock, store, go } = setUp();
    void clock.sleep(SECOND / 10).then(() => store.crash(nodeId('n2')));
    store.unresponsive.add(nodeId('n2'));
    mkdirSync(paths.logsDir, { recursive: true });
    writeFileSync(join(paths.logsDir, 'n2.log'), 'no such disk\n\u001B[31mgood bye\u001B[0m\n');
    await expect(go()).rejects.toMatchObject({
      code: 'GONG-E033',
      message: expect.stringMatching(/^nodes exited during startup: n2 \((exit|signal) \w+\)$/),
      why: expect.stringMatching(/; last log lines of n2:\n +\| no such disk\n +\| good bye$/),
      log: join(paths.logsDir, 'n2.log'),
    });
    expect(clock.now()).toBeLessThan(SECOND);
  });
});

test.each([
  ['listen EADDRINUSE', 'startup', false, 'GONG-E033'],
  ['assertion failed', 'startup', true, 'GONG-E033'],
  ['listen EADDRINUSE', 'the workload', true, undefined],
])('an exit with "%s" during %s counts as a crash: %s', async (line, when, isCrash, code) => {
  const crashes: boolean[] = [];
  const { clock, store, go } = setUp({
    onNodeExit: ({ finding }) => crashes.push(finding !== undefined),
  });
  if (when === 'startup') store.unresponsive.add(nodeId('n3'));
  void clock.sleep(5 * SECOND).then(() => store.crash(nodeId('n2')));
  mkdirSync(paths.logsDir, { recursive: true });
  writeFileSync(join(paths.logsDir, 'n2.log'), `${line}\n`);
  const thrown = await go().then(
    () => undefined,
    (error) => error.code ?? error,
  );
  expect({ crashes, thrown }).toEqual({ crashes: [isCrash], thrown: code });
});

test('a node that crashes during a run with kill faults is restarted and reported', async () => {
  const { clock, store, go } = setUp({}, 'kill:one');
  void clock.sleep(18 * SECOND).then(() => store.crash(nodeId('n4')));
  const result = await go();
  expect(result.unexpectedExits).toMatchObject([{ node: 'n4', code: 1 }]);
  expect(result.settledAgain).toBe(true);
  expect(result.silentNodes).toEqual([]);
  expect(result.gateFailures).toEqual([]);
  expect(clusterLog().filter(({ type }) => type === 'unexpected-exit')).toHaveLength(1);
});

test('a node that crashes during a run without kill faults stays down', async () => {
  const { clock, store, go } = setUp({}, 'none');
  void clock.sleep(5 * SECOND).then(() => store.crash(nodeId('n4')));
  const result = await go();
  expect(result.unexpectedExits).toMatchObject([{ node: 'n4', code: 1 }]);
  expect(result.settledAgain).toBe(false);
  expect(store.downNodes).toEqual(['n4']);
});

describe('a node that exits unexpectedly', () => {
  const CRASH = { finding: 'node-crashed' };

  test('counts as crashed even with exit code 0, and its last log lines are recorded', async () => {
    const { clock, store, go } = setUp({}, 'none');
    const lastLines = ['panic: no such page'];
    void clock.sleep(5 * SECOND).then(() => store.crash(nodeId('n4'), { code: 0, lastLines }));
    const result = await go();
    const logged = clusterLog().filter(({ type }) => type === 'unexpected-exit');
    expect(result.unexpectedExits).toMatchObject([{ node: 'n4', code: 0, lastLines, ...CRASH }]);
    expect(logged).toMatchObject([{ node: 'n4', code: 0, signal: null, lastLines, ...CRASH }]);
    // The other nodes continued to serve requests.
    const last = history().findLast(({ type, process }) => type === 'ok' && process !== 'nemesis');
    expect(last?.time).toBeGreaterThan(DURATION_NS);
  });

  test.each<HarnessStage>(['heal', 'final-reads', 'down'])(
    'counts as crashed even at the beginning of %s',
    async (stage) => {
      const fixture = setUp({
        onStage: (entered) => {
          if (entered === stage) fixture.store.crash(nodeId('n2'));
        },
      });
      expect((await fixture.go()).unexpectedExits).toMatchObject([{ node: 'n2', ...CRASH }]);
    },
  );

  test('counts as crashed while another node is killed and restarted', async () => {
    const { store, go } = setUp({}, 'kill:one');
    const start = store.processes.start.bind(store.processes);
    const crashed: string[] = [];
    store.processes.start = async (node) => {
      const others = store.nodes.filter((one) => one !== node && !store.downNodes.includes(one));
      for (const other of others.slice(0, 1 - crashed.length)) {
        crashed.push(other);
        store.crash(other);
      }
      await start(node);
    };
    const { unexpectedExits } = await go();
    expect(crashed).toHaveLength(1);
    expect(unexpectedExits).toMatchObject([{ node: crashed[0], ...CRASH }]);
  });

  test('counts as crashed each time, if it exits after every restart', async () => {
    const { clock, store, go } = setUp({}, 'kill:all');
    const n3 = nodeId('n3');
    const start = store.processes.start.bind(store.processes);
    let starts = 0;
    store.processes.start = async (node) => {
      await start(node);
      if (node !== n3) return;
      starts++;
      void clock.sleep(SECOND / 100).then(() => store.crash(n3));
    };
    const { unexpectedExits } = await go();
    expect(starts).toBeGreaterThan(1);
    expect(unexpectedExits).toHaveLength(starts);
    expect(new Set(unexpectedExits.map(({ finding }) => finding))).toEqual(
      new Set(['node-crashed']),
    );
  });

  test.each<[string, Partial<UnexpectedExit>]>([
    ['a fault explains the exit', { explainedBy: 'exec:./cut.sh' }],
    ['its exit code and signal are unknown', { code: null }],
  ])('does not count as crashed when %s', async (_, how) => {
    const { clock, store, go } = setUp({}, 'none');
    void clock.sleep(5 * SECOND).then(() => store.crash(nodeId('n4'), how));
    const [exit, ...more] = (await go()).unexpectedExits;
    expect([exit?.node, exit?.finding, more]).toEqual(['n4', undefined, []]);
  });

  test('does not count as crashed if it never responded to a probe', async () => {
    const exits: TimestampedNodeExit[] = [];
    const { clock, store, go } = setUp({ onNodeExit: (exit) => exits.push(exit) });
    store.unresponsive.add(nodeId('n2'));
    void clock.sleep(SECOND / 10).then(() => store.crash(nodeId('n2')));
    await expect(go()).rejects.toMatchObject({ code: 'GONG-E033' });
    expect(exits.map(({ node, finding }) => [node, finding])).toEqual([['n2', undefined]]);
  });

  test('counts as crashed if it had responded, even if other nodes never did', async () => {
    const exits: TimestampedNodeExit[] = [];
    const { clock, store, go } = setUp({ onNodeExit: (exit) => exits.push(exit) });
    store.unresponsive.add(nodeId('n2'));
    void clock.sleep(SECOND).then(() => store.crash(nodeId('n1')));
    await expect(go()).rejects.toMatchObject({ code: 'GONG-E033' });
    expect(exits).toMatchObject([{ node: 'n1', ...CRASH }]);
  });
});

describe('an interrupted run', () => {
  test.each(STAGES)(
    'stops the cluster and saves its data if the interruption comes at the start of the stage %s',
    async (stage) => {
      const abort = new AbortController();
      const { store, go } = setUp({
        signal: abort.signal,
        onStage: (entered) => {
          if (entered === stage) abort.abort();
        },
      });
      const result = await go();
      expect(result).toMatchObject({ interrupted: true, gateFailures: [] });
      expect(store.isDisposed).toBe(stage !== 'up');
      expect([store.activePartitionCount, store.downNodes, store.openClients]).toEqual([0, [], 0]);
      const hasRun = STAGES.indexOf(stage) > STAGES.indexOf('run');
      expect(result.statistics !== undefined).toBe(hasRun);
      expect(history().length > 1_000).toBe(hasRun);
    },
  );

  test('heals the active fault immediately', async () => {
    const { clock, store, plan, abort, go } = setUp();
    const inFault = (plan[0]?.atNs ?? 0) + 0.3 * SECOND;
    void clock.sleep(inFault).then(() => {
      expect(store.activePartitionCount + store.downNodes.length).toBe(1);
      abort.abort();
    });
    const result = await go();
    expect(result.interrupted).toBe(true);
    expect(result.faults.map(({ outcome }) => outcome)).toEqual(['injected', 'skipped', 'skipped']);
    expect(result.statistics?.operations.ok).toBeGreaterThan(100);
    expectCleanedUp(store);
  });

  test('ends without an error if interrupted while the cluster starts', async () => {
    const { abort, go } = setUp({
      up: async (signal) => {
        abort.abort();
        expect(signal.aborted).toBe(true);
        throw new Error('stopped');
      },
    });
    const result = await go();
    expect(result).toMatchObject({ interrupted: true, statistics: undefined, events: 0 });
  });
});
