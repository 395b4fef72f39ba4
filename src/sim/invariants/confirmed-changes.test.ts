import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import type { ChangeResponse } from '../../raft/driver/membership.ts';
import { logOf, members, ScriptedCluster } from './testing/scripted-cluster.ts';

const ALL = ['n1', 'n2', 'n3'];

/** Creates three nodes whose leader n1 has received a request for the voters n1 and n2. */
function withPendingChange(): {
  readonly cluster: ScriptedCluster;
  readonly answer: (answer: ChangeResponse) => void;
} {
  const cluster = new ScriptedCluster(3).elect('n1', 1);
  cluster.replicate(['n2', 'n3'], { term: 1, entries: logOf(1) });
  cluster.step('n1', { commit: 1 }).apply('n1', 1);
  const incarnation = cluster.incarnationOf('n1');
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  cluster.observer.changeSubmitted(incarnation, 1, change);
  return { cluster, answer: (answer) => cluster.observer.changeAnswered(incarnation, 1, answer) };
}

/** Commits C_old,new and C_new for the given voters. */
function commit(cluster: ScriptedCluster, voters: readonly string[]): void {
  for (const entry of [members(2, 1, voters, { outgoing: ALL }), members(3, 1, voters)]) {
    cluster.replicate(ALL, { term: 1, entries: [entry] });
    cluster.step('n1', { commit: entry.index }).apply('n1', entry.index);
  }
}

test('a change may be confirmed by the entry that makes exactly the requested nodes voters (§6)', () => {
  const { cluster, answer } = withPendingChange();
  commit(cluster, ['n2', 'n1']);
  answer({ type: 'ok', index: 3 });
  expect(cluster.broken).toBeUndefined();
});

test('confirming a superseded or half-finished change violates confirmed-change-was-made (§6)', () => {
  for (const [voters, index, there] of [
    [['n1', 'n3'], 3, 'n1 n3'],
    [['n1', 'n2'], 2, 'n1 n2 n3 -> n1 n2'],
    [['n1', 'n2'], 1, 'no configuration'],
  ] as const) {
    const { cluster, answer } = withPendingChange();
    commit(cluster, voters);
    answer({ type: 'ok', index });
    expect(cluster.broken).toBe(
      `confirmed-change-was-made: n1 confirmed the voters n1 n2 at index ${index}, where ` +
        `${there} is committed`,
    );
  }
});

test('confirming a change with an entry committed before the request is a violation', () => {
  const { cluster } = withPendingChange();
  commit(cluster, ['n1', 'n2']);
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  cluster.observer.changeSubmitted(cluster.incarnationOf('n1'), 2, change);
  cluster.observer.changeAnswered(cluster.incarnationOf('n1'), 2, { type: 'ok', index: 3 });
  expect(cluster.broken).toContain('committed before the request');
});

test('a rejected or indeterminate membership change violates no invariant', () => {
  for (const type of ['refused', 'unknown'] as const) {
    const { cluster, answer } = withPendingChange();
    answer({ type, error: 'no' });
    expect(cluster.broken).toBeUndefined();
  }
});
