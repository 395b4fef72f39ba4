import { expect, test } from 'vitest';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { measureLeadership } from './elections.ts';
import { lookUpEffects } from '../../../nemesis/index.ts';

const status = (seconds: number, term: number | null): ClusterEvent => ({
  time: seconds * 1e9,
  type: 'status',
  node: 'n1',
  role: 'follower',
  term,
  leader: null,
  commitIndex: 0,
  lastApplied: 0,
  pid: 1,
});
const stage = (seconds: number, name: string): ClusterEvent => ({
  time: seconds * 1e9,
  type: 'stage',
  stage: name,
});
/** A fault from 10 s to 12 s. A new leader is seen at 10.5 s. */
const fault = (kind: string, hasElection = true): ClusterEvent => ({
  time: 30e9,
  type: 'fault',
  fault: 0,
  kind,
  shape: 'leader',
  effects: lookUpEffects({ kind, shape: 'leader' }),
  outcome: 'injected',
  victims: ['n1'],
  leader: 'n1',
  value: {},
  atNs: 0,
  durationNs: 2e9,
  required: [],
  startedNs: 10e9,
  healedNs: 12e9,
  processes: [],
  victimOperations: { ok: 0, fail: 0, info: 0, servedElsewhere: 0 },
  election: hasElection ? { node: 'n2', term: 3, termBefore: 2, atNs: 10.5e9 } : null,
});

test('elections before and after the workload do not count as unnecessary', () => {
  const events = [status(1, 0), status(2, 3), stage(3, 'run'), status(4, 3), stage(9, 'heal')];
  expect(measureLeadership([...events, status(10, 5)]).needlessElections).toBe(0);
});

test('elections and split votes count as unnecessary unless a fault explains them', () => {
  const events = [status(1, 1), stage(2, 'run'), status(5, 2), status(11, 3), status(20, 5)];
  expect(measureLeadership([...events, fault('kill')]).needlessElections).toBe(3);
});

test('an election during a slow-link fault counts as unnecessary', () => {
  const events = [status(1, 1), stage(2, 'run'), status(11, 2)];
  expect(measureLeadership([...events, fault('slow')]).needlessElections).toBe(1);
  expect(measureLeadership([...events, fault('kill')]).needlessElections).toBe(0);
});

test('the election count is null for a store that reports no terms', () => {
  expect(measureLeadership([stage(2, 'run'), status(3, null)]).needlessElections).toBeNull();
});

test.each(['kill', 'pause', 'partition'])(
  'a %s without a failover counts as its duration',
  (kind) => {
    expect(measureLeadership([fault(kind, false)]).leaderlessNs).toBe(2e9);
    expect(measureLeadership([fault(kind, false), fault(kind)]).leaderlessNs).toBe(1.25e9);
  },
);

test('a fault that the leader should survive adds no leaderless time without an election', () => {
  expect(measureLeadership([fault('slow', false)]).leaderlessNs).toBeNull();
});

test('leaderless time runs from the start of a fault until a new leader is seen', () => {
  expect(measureLeadership([fault('kill')]).leaderlessNs).toBe(0.5e9);
  expect(measureLeadership([]).leaderlessNs).toBeNull();
});
