import { expect, test } from 'vitest';
import type { Invocation } from '../../contracts/client.ts';
import { nodeId, type NodeId } from '../../contracts/names.ts';
import {
  createClientNodeChooser,
  type ClientRoutingOptions,
  type ReadRoutingMode,
} from './placement.ts';

const names = (...all: readonly string[]): readonly NodeId[] => all.map(nodeId);
const NODES = names('n1', 'n2', 'n3', 'n4', 'n5');
const read = { f: 'read', value: null };
const write = { f: 'write', value: 1 };

function setUpPlacement(
  readFrom: ReadRoutingMode = 'any',
  more: Partial<ClientRoutingOptions> = {},
) {
  const state = { members: NODES, leader: nodeId('n2') as NodeId | undefined, nowNs: 0 };
  const options: ClientRoutingOptions = {
    nodes: NODES,
    members: () => state.members,
    leader: () => state.leader,
    readFrom,
    isRead: (f) => f === 'read',
    nowNs: () => state.nowNs,
    lingerNs: 1000,
    ...more,
  };
  const chooseNode = createClientNodeChooser(options);
  const all = (what: Invocation): string =>
    Array.from({ length: 7 }, (_, client) => chooseNode(client, what)).join(' ');
  return { state, all };
}

test('clients are assigned to nodes round-robin for both reads and writes', () => {
  const { all } = setUpPlacement();
  expect(all(read)).toBe('n1 n2 n3 n4 n5 n1 n2');
  expect(all(write)).toBe(all(read));
});

test('clients of a node that was never a member use a member instead, and no other client moves', () => {
  const { state, all } = setUpPlacement();
  state.members = names('n1', 'n2', 'n3');
  expect(all(write)).toBe('n1 n2 n3 n1 n2 n1 n2');
  state.members = names('n1', 'n2', 'n3', 'n5');
  expect(all(write)).toBe('n1 n2 n3 n5 n5 n1 n2');
});

test('clients keep using a removed node for the linger time and then move to a member', () => {
  const { state, all } = setUpPlacement();
  all(write);
  state.members = names('n1', 'n3', 'n4', 'n5');
  state.nowNs = 1000;
  expect(all(write)).toBe('n1 n2 n3 n4 n5 n1 n2');
  state.nowNs = 1001;
  expect(all(write)).toBe('n1 n3 n3 n4 n5 n1 n4');
});

test('clients keep their assigned nodes while the membership is unknown', () => {
  const { state, all } = setUpPlacement();
  state.members = [];
  expect(all(write)).toBe('n1 n2 n3 n4 n5 n1 n2');
});

test('leader reads follow the leader, and go to the last known leader while there is none', () => {
  const { state, all } = setUpPlacement('leader');
  expect(all(write)).toBe('n1 n2 n3 n4 n5 n1 n2');
  expect(all(read)).toBe('n2 n2 n2 n2 n2 n2 n2');
  state.leader = undefined;
  expect(all(read)).toBe('n2 n2 n2 n2 n2 n2 n2');
  state.leader = nodeId('n5');
  expect(all(read)).toBe('n5 n5 n5 n5 n5 n5 n5');
});

test("follower reads from the leader's clients are spread over the other nodes", () => {
  const { state, all } = setUpPlacement('follower');
  expect(all(read)).toBe('n1 n3 n3 n4 n5 n1 n4');
  state.leader = nodeId('n1');
  expect(all(read)).toBe('n2 n2 n3 n4 n5 n3 n2');
  expect(all(write)).toBe('n1 n2 n3 n4 n5 n1 n2');
});

test('follower reads go to the leader when it is the only member', () => {
  const { state, all } = setUpPlacement('follower');
  state.members = names('n1');
  state.leader = nodeId('n1');
  expect(all(read)).toBe('n1 n1 n1 n1 n1 n1 n1');
});

test('leader and follower reads go where writes go until a leader is known', () => {
  for (const readFrom of ['leader', 'follower'] as const) {
    const { state, all } = setUpPlacement(readFrom);
    state.leader = undefined;
    expect(all(read)).toBe(all(write));
  }
});

test('a node that gets only reads keeps the transactions without a write', () => {
  const { all } = setUpPlacement('any', { getsOnlyReads: (node) => node === 'n1' });
  const step = ['r', 'k1', null];
  expect(all({ f: 'txn', value: [step] })).toBe(all(read));
  expect(all({ f: 'txn', value: [step, ['append', 'k1', 1]] })).toBe('n2 n2 n3 n4 n5 n3 n2');
});
