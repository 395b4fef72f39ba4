import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { SuiteConfig } from './config/config.ts';
import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log-line.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { CLIENT_BUGS } from '../../targets/client-bugs.ts';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { chooseSelfTest } from './self-test-runs.ts';
import { evaluateSelfTests } from './self-test-results.ts';
import { readSuite } from './suite.ts';

const NOW = { night: 'tonight', seed: '1' };
const IN_CLIENT = ['client-loses-writes', 'client-reads-old-values'];

async function readCombinations(suite: SuiteConfig): Promise<readonly Combination[]> {
  using project = new ScratchProject();
  const nightly = { simulated: false, options: { nodes: 3 }, ...suite };
  project.writeJson('suite.json', { suites: { nightly } });
  return (await readSuite(undefined, { config: join(project.root, 'suite.json') })).combinations;
}

function selfTestRun(plantedBug: string, exit: number, night: string = NOW.night): LoggedRun {
  const plantedIn = CLIENT_BUGS.has(plantedBug) ? 'client' : 'node';
  const run = { night, cell: 'c', seed: '1', at: '', seconds: 1, exit, version: 'v' };
  return { ...run, type: 'run', purpose: 'control', plantedBug, plantedIn };
}

test.each([
  ['raft', 'register', 'none', IN_CLIENT],
  ['raft', 'register', 'partition:follower', IN_CLIENT],
  ['raft', 'set', 'kill:all', [...IN_CLIENT, 'sync-that-lies', 'names-not-synced']],
  ['raft', 'queue', 'none', ['client-loses-writes', 'forwarded-twice']],
  ['raft', 'txn', 'none', ['client-invents-values']],
  [FLAWED_TARGET_PATH, 'counter', 'none', ['client-reads-old-values']],
  [FLAWED_TARGET_PATH, 'rw-register', 'kill:all', IN_CLIENT],
])('only applicable bugs are planted: %s %s %s', async (target, workload, nemesis, bugs) => {
  const [cell] = await readCombinations({
    targets: [target],
    workloads: [workload],
    nemeses: [nemesis],
  });
  expect(cell?.plantedBugs).toEqual(bugs);
});

test('every bug that self-tests can plant is a registered defect', async () => {
  const workloads = ['register', 'sessions', 'queue', 'lock', 'txn'];
  const nemeses = ['partition', 'kill:all', 'reset'];
  const cells = await readCombinations({ workloads, nemeses, simulated: '10m' });
  const bugs = new Set(cells.flatMap(({ plantedBugs = [] }) => plantedBugs));
  expect(bugs.size).toBeGreaterThan(20);
  expect([...bugs].filter((name) => !DEFECTS.has(name) && !CLIENT_BUGS.has(name))).toEqual([]);
});

test('a self-test run has the workload, faults and options of its combination', async () => {
  const options = { nodes: '5', rate: '70/s', nemesis: 'partition', workload: 'kv' };
  const plantedBugs = ['stale-leader-read', 'client-loses-writes'];
  const cells = [{ id: 'c', target: 'raft', options: { ...options, expect: 'k' }, plantedBugs }];
  // The first planted bug must not depend on the timing of a fault.
  expect(chooseSelfTest(cells, [], NOW)).toMatchObject({ plantedIn: 'client' });
  const next = chooseSelfTest(cells, [selfTestRun('client-loses-writes', 1)], NOW);
  expect(next?.options).toEqual({ ...options, expect: 'k', defect: 'stale-leader-read' });
});

test('detection rates of node bugs and client bugs are compared with earlier results separately', () => {
  const repeat = (count: number, run: LoggedRun) => Array.from({ length: count }, () => run);
  const earlier = repeat(200, selfTestRun('client-loses-writes', 1, 'before'));
  const found = selfTestRun('client-loses-writes', 1);
  const blindWith = (missed: string) =>
    evaluateSelfTests([found, ...repeat(5, selfTestRun(missed, 0))], earlier).blind;
  expect(blindWith('stale-leader-read')).toBeNull();
  expect(blindWith('client-reads-old-values')).toContain('only 1 of 6');
});

test('a planted bug that --expect excuses counts as neither detected nor missed', () => {
  const masked = { ...selfTestRun('client-reads-old-values', 0), isMasked: true };
  expect(evaluateSelfTests([masked], [])).toMatchObject({
    controls: { planted: 0, found: 0 },
    maskedControls: 1,
    blind: null,
  });
});

test('two different combinations with the same name are rejected, and exact duplicates count once', async () => {
  const suite = { workloads: ['register'], nemeses: ['none'] };
  const second = { target: 'raft', options: { readMode: 'lease' } };
  await expect(readCombinations({ ...suite, targets: ['raft', second] })).rejects.toMatchObject({
    code: 'GONG-E560',
  });
  expect(await readCombinations({ ...suite, targets: ['raft', 'raft'] })).toHaveLength(1);
  expect(
    await readCombinations({ ...suite, targets: ['raft', { ...second, name: 'b' }] }),
  ).toHaveLength(2);
});
