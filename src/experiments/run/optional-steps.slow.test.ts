import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { IsolationResult, Json } from '../../../checker/index.ts';
import type { ClientDefinition } from '../../contracts/target.ts';
import type { RangeBounds } from '../../contracts/transaction-steps.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeStore } from '../../harness/testing/fake-store.ts';
import { SimulatedClock } from '../../harness/testing/simulated-clock.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { ClusterKind } from '../../plan/cluster-kinds/kind.ts';
import { adaptTargetDefinition } from '../../targets/file/load.ts';
import { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { performRun } from './run.ts';

type Bug = 'skips-row' | 'drops-old-snapshots' | 'aborts-range' | 'aborts-wait';

const RETENTION_NS = 100 * MILLISECOND;
const RANGES = ['workload.rangeShare=0.3'];
const WAITS = ['workload.waitShare=0.1'];

/** A store with snapshot isolation. Each step takes 2 ms. */
function makeClient(clock: SimulatedClock, isList: boolean, bug?: Bug): ClientDefinition {
  let latest: ReadonlyMap<string, Json> = new Map();
  return {
    async invoke({ value }) {
      const [start, startNs] = [latest, clock.now()];
      const writes = new Map<string, Json>();
      const results: Json[] = [];
      for (const [f, key, input] of value as readonly [
        string,
        string | RangeBounds | null,
        number,
      ][]) {
        await clock.sleep((f === 'wait' ? input : 2) * MILLISECOND);
        if (bug === `aborts-${f}`) return { type: 'fail', error: 'aborted' };
        const isDropped = bug === 'drops-old-snapshots' && clock.now() - startNs > RETENTION_NS;
        const view = new Map([...(isDropped ? latest : start), ...writes]);
        const old = view.get(String(key)) ?? (isList ? [] : null);
        if (f === 'range') {
          const [from, to] = key as RangeBounds;
          const rows = [...view].filter(([name]) => name >= from && name < to);
          results.push([f, key, bug === 'skips-row' ? rows.toSpliced(3, 1) : rows]);
        } else results.push([f, key, f === 'r' ? old : input]);
        if (f === 'w') writes.set(String(key), input);
        if (f === 'append') writes.set(String(key), [old, input].flat());
      }
      if (writes.keys().some((key) => latest.get(key) !== start.get(key)))
        return { type: 'fail', error: 'write conflict' };
      latest = new Map([...latest, ...writes]);
      return { type: 'ok', value: results };
    },
  };
}

async function run(project: ScratchProject, workload: string, set: readonly string[], bug?: Bug) {
  const clock = new SimulatedClock();
  const client = makeClient(clock, workload === 'list-append', bug);
  const code = new UserCodeBoundary('./store.mjs', undefined, {
    nowMs: () => clock.now() / MILLISECOND,
    schedule: (act, delayMs) => clock.schedule(act, Math.ceil(delayMs * MILLISECOND)),
  });
  const { target } = adaptTargetDefinition(
    {
      functions: ['txn'],
      promises: () => ({
        consistency: 'linearizable',
        isolation: 'snapshot-isolation',
        models: [workload],
        steps: ['range', 'wait'],
      }),
      probe: async () => ({}),
      connect: () => client,
    },
    code,
  );
  const clusterKind: ClusterKind = {
    name: 'memory',
    flag: 'the simulation',
    about: 'a store in memory',
    capabilities: new Set(),
    startsNodes: false,
    runsLocalPrograms: false,
    nodeCount: 1,
    describe: () => 'a store in memory',
    loadTarget: async () => ({ target, uncaughtError: () => code.uncaughtError }),
    launch: async () => new FakeStore(clock, 1).baseCluster(),
  };
  const html = bug === 'skips-row' && set.length > 0;
  const options = {
    workload,
    set,
    html,
    seed: '1',
    duration: '3s',
    rate: '150/s',
    resultsDir: project.root,
  };
  const control = { signal: new AbortController().signal, onEvent: () => {} };
  const hooks = { simulation: { clock, clusterKind } };
  const { exit, directory = '' } = await clock.drive(performRun({ options, hooks }, control), {
    isRepeatable: true,
  });
  const read = (file: string): string => readFileSync(join(directory, file), 'utf8');
  const result: IsolationResult = JSON.parse(read('verdict.json')).transactions;
  return { exit, directory, read, result };
}

test.each(['list-append', 'rw-transactions'])(
  '%s: a correct store passes with ranges and waits',
  async (workload) => {
    using project = new ScratchProject();
    const { exit, read } = await run(project, workload, [...RANGES, ...WAITS]);
    expect(exit).toBe(0);
    expect(read('history.jsonl')).toContain(',"range"]');
  },
);

test.each([
  ['skips-row', 'list-append', RANGES],
  ['skips-row', 'rw-transactions', RANGES],
  ['drops-old-snapshots', 'list-append', WAITS],
] as const)('the bug %s fails %s only with %j', async (bug, workload, set) => {
  using project = new ScratchProject();
  expect((await run(project, workload, [], bug)).exit).toBe(0);
  expect((await run(project, workload, set, bug)).exit).toBe(1);
});

test.each([
  ['range', RANGES],
  ['wait', WAITS],
] as const)('a run proves nothing if the store aborts every %s', async (step, set) => {
  using project = new ScratchProject();
  const { exit, read } = await run(project, 'list-append', set, `aborts-${step}`);
  expect(exit).toBe(5);
  expect(read('cluster.jsonl')).toContain(`committed-${step}`);
});

test('gong check repeats the result of a run with ranges, and the reports name the range', async () => {
  using project = new ScratchProject();
  const { directory, read, result } = await run(project, 'list-append', RANGES, 'skips-row');
  for (const file of ['report.html', 'failure/explain.md'])
    expect(read(file)).toMatch(/in a range[^]*range-read k\d+|range-read k\d+[^]*in a range/);
  const { status, stdout } = project.runGong('check', directory, '--json');
  expect(status).toBe(1);
  const { levels, anomalies } = JSON.parse(stdout).transactions;
  expect({ levels, anomalies }).toEqual({ levels: result.levels, anomalies: result.anomalies });
});
