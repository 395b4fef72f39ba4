import { expect, test } from 'vitest';
import { makeRaftTarget } from '../../../targets/raft/index.ts';
import { listScenarios, orderScenarios } from './index.ts';

const listNames = (retainedWrites: number) =>
  orderScenarios(listScenarios({ system: { target: makeRaftTarget() } }), {
    retainedWrites,
    hasLeader: true,
    isTiered: false,
  }).map(({ name }) => name);

test('a long log moves the scenario that needs a snapshot to the end, and keeps the order of the others', () => {
  const slow = 'follower-behind-snapshot';
  const defaultOrder = listNames(1_000);
  expect(defaultOrder.at(-1)).not.toBe(slow);
  expect(listNames(5_000)).toEqual([...defaultOrder.filter((name) => name !== slow), slow]);
});
