import { expect, test } from 'vitest';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { planRun } from '../../plan/run-plan.ts';
import { parseWorkersFlag } from './workers-flag.ts';

const { system: raft } = await planRun({ ...DEFAULT_RUN_FLAGS, nodes: '3' });
const custom = { ...raft, target: { ...raft.target, hasCustomClients: true } };

test('the default number of workers follows the cores, except for custom clients', () => {
  const counts = [2, 8, 128].map((cores) => parseWorkersFlag(undefined, raft, cores).workers);
  expect(counts).toEqual([1, 2, 8]);
  expect(parseWorkersFlag(undefined, custom, 64)).toEqual({
    workers: 1,
    hasWorkerProcesses: false,
  });
  expect(parseWorkersFlag('3', custom, 2)).toEqual({ workers: 3, hasWorkerProcesses: true });
});

test('nodes that only the main process can reach refuse several workers', () => {
  const loadTarget = () => Promise.reject(new Error('unused'));
  const bound = { ...raft, clusterKind: { ...raft.clusterKind, loadTarget } };
  expect(parseWorkersFlag(undefined, bound, 64).hasWorkerProcesses).toBe(false);
  expect(() => parseWorkersFlag('2', bound)).toThrow('--workers 2 cannot be used');
});
