import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { TrialFault } from '../hunt/schedules.ts';
import type { LoggedRun } from './log-line.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { ReproductionPlanner } from './finding-repeats.ts';

const FINDING = 'raft: not linearizable';

test('a violation that needs its fault is reproduced by a schedule that targets whichever node leads', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-repeats-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const base = { type: 'run', night: 'n', cell: 'c', seed: '7', at: '', seconds: 1 } as const;
  const search = { ...base, purpose: 'search', exit: 1, version: 'v', finding: FINDING } as const;
  const runs: LoggedRun[] = [{ ...search, directory: run.paths.root }];
  const options = { target: 'raft', nemesis: 'partition:leader-minority', duration: '10m' };
  const repeats = new ReproductionPlanner({
    combinations: [{ id: 'c', target: 'raft', options }],
    folder,
    runs: () => runs,
  });
  /** Returns a line as earlier versions logged it. */
  const again = (attempt: string, exit: number): LoggedRun => {
    return { ...search, purpose: 'repeat', attempt, exit };
  };

  const simple = await repeats.nextReproduction({ runs }, true);
  // The violation came within seconds, so the attempt without faults is short.
  const duration = expect.stringMatching(/^\d\ds$/);
  expect(simple?.options).toEqual({ target: 'raft', seed: '7', nemesis: 'none', duration });
  for (let i = 0; i < 8; i++) runs.push(again('without faults', 0));
  const whole = await repeats.nextReproduction({ runs }, true);
  expect(whole).toMatchObject({ marks: { faultSubset: [1] }, options: { duration: '10m' } });
  const file = whole?.options.schedule ?? '';
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
    schema: 1,
    faults: [{ kind: 'partition', shape: 'leader-minority', at: '1000ms', duration: '6000ms' }],
  });
  runs.push(again('with fault 1 of its 1', 6));
  for (let i = 0; i < 3; i++) runs.push(again('with all of its faults', 1));
  expect(await repeats.nextReproduction({ runs }, true)).toBeUndefined();
  expect(await repeats.bestReproduction({ runs })).toMatchObject({
    runs: 3,
    failed: 3,
    otherFindings: 1,
  });
});

/** Returns the attempt that reproduces the sample run after `change` to its only fault record. */
async function reproduce(change: object, schedule?: readonly TrialFault[], workload = 'register') {
  using run = await createSampleRunDirectory({ isStale: true });
  const { root, cluster, manifest } = run.paths;
  const lines = readFileSync(cluster, 'utf8').trimEnd().split('\n');
  const changed = lines.map((line) =>
    line.includes('"injected"') ? JSON.stringify({ ...JSON.parse(line), ...change }) : line,
  );
  writeFileSync(cluster, `${changed.join('\n')}\n`);
  const plan = [
    { kind: 'kill', shape: 'one', atNs: 1, durationNs: 1, seed: '7/fault/0', ...change },
  ];
  writeFileSync(manifest, JSON.stringify({ ...JSON.parse(readFileSync(manifest, 'utf8')), plan }));
  const base = { type: 'run', night: 'n', cell: 'c', seed: '7', at: '', seconds: 1 } as const;
  const failed = { ...base, exit: 1, version: 'v', finding: FINDING };
  const runs: LoggedRun[] = [{ ...failed, purpose: 'search', directory: root, schedule }];
  for (let i = 0; i < 8; i++) runs.push({ ...failed, purpose: 'repeat', exit: 0, faultSubset: [] });
  const combinations = [{ id: 'c', target: 'raft', options: { workload, duration: '12s' } }];
  const repeats = new ReproductionPlanner({ combinations, folder: root, runs: () => runs });
  const next = await repeats.nextReproduction({ runs }, true);
  const file: unknown = JSON.parse(readFileSync(next?.options.schedule ?? '', 'utf8'));
  return { file, duration: next?.options.duration };
}

const POINT = { site: 'rename index.tmp', moment: 'after' };
const hit = { ...POINT, operation: 'rename index.tmp' };
const CRASH = {
  kind: 'crash-point',
  shape: 'leader',
  value: { nodes: ['n1'], ...POINT },
  disks: [{ type: 'storage', node: 'n1', action: 'kill', hit, lastOperations: [], writes: 3 }],
};
const DELAY = { groups: [['n1'], ['n2', 'n3']], delayNs: 137e6, jitterNs: 20e6 };

test.each([
  ['keeps the site of a crash of the leader', CRASH, POINT],
  [
    'keeps the delay of a slow leader',
    { kind: 'slow', shape: 'leader', value: DELAY },
    { delay: '137ms' },
  ],
  ['selects a follower again', { kind: 'pause', shape: 'follower', value: { nodes: ['n1'] } }, {}],
  [
    'keeps the victims of a script, whatever its name',
    { kind: 'exec', shape: './stop-leader.sh', value: { nodes: ['n1'] } },
    { nodes: ['n1'], value: { nodes: ['n1'] } },
  ],
])('the reproduction of a finding %s', async (_, fault, kept) => {
  const { kind, shape } = fault;
  expect((await reproduce(fault)).file).toEqual({
    schema: 1,
    faults: [{ kind, shape, at: '1000ms', duration: '6000ms', seed: '7/fault/0', ...kept }],
  });
});

test('the reproduction of a schedule of the search keeps its trigger, and adds the site', async () => {
  const planned = { kind: 'crash-point', shape: 'leader', seed: 's', on: 'write' } as const;
  const { file } = await reproduce(CRASH, [{ ...planned, atNs: 5e8, durationNs: 2e9 }]);
  expect(file).toEqual({
    schema: 1,
    timing: 'exact',
    faults: [{ ...planned, ...POINT, at: '500ms', duration: '2000ms' }],
  });
});

test.each([
  ['register', 1e9, '12s'],
  ['register', 9e9, '17s'],
  ['broadcast', 9e9, '12s'],
])(
  'a reproduction of %s with a fault of 6 s at %d ns lasts %s',
  async (workload, atNs, duration) => {
    expect(await reproduce({ atNs }, undefined, workload)).toMatchObject({ duration });
  },
);

test('a finding whose run directory was deleted cannot be reproduced', async () => {
  const base = { night: 'n', cell: 'c', seed: '7', at: '', seconds: 1, exit: 1, version: 'v' };
  const directory = path.join(tmpdir(), 'gong-no-such-run');
  const run: LoggedRun = { ...base, type: 'run', purpose: 'search', finding: FINDING, directory };
  const combinations = [{ id: 'c', target: 'raft', options: { target: 'raft' } }];
  const repeats = new ReproductionPlanner({ combinations, folder: tmpdir(), runs: () => [run] });
  expect(await repeats.nextReproduction({ runs: [run] }, true)).toBeUndefined();
  expect(await repeats.bestReproduction({ runs: [run] })).toBeUndefined();
});
