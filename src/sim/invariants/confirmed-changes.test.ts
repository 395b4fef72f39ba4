import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import type { MembershipChangeResponse } from '../../raft/driver/membership.ts';
import { logFromTerms, configurationEntry, ScriptedCluster } from './testing/scripted-cluster.ts';

const ALL = ['n1', 'n2', 'n3'];

/** Creates three nodes whose leader n1 has received a request for the voters n1 and n2. */
function withPendingChange(): {
  readonly cluster: ScriptedCluster;
  readonly answer: (answer: MembershipChangeResponse) => void;
} {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2', 'n3'], { term: 1, entries: logFromTerms(1) });
  cluster.emitScriptedStep('n1', { commit: 1 }).applyEntries('n1', 1);
  const incarnation = cluster.incarnationOf('n1');
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  cluster.observer.onMembershipRequest(incarnation, 1, change);
  return {
    cluster,
    answer: (answer) => cluster.observer.onMembershipResponse(incarnation, 1, answer),
  };
}

/** Commits C_old,new and C_new for the given voters. */
function commit(cluster: ScriptedCluster, voters: readonly string[]): void {
  for (const entry of [
    configurationEntry(2, 1, voters, { outgoing: ALL }),
    configurationEntry(3, 1, voters),
  ]) {
    cluster.stepAndSyncAll(ALL, { term: 1, entries: [entry] });
    cluster.emitScriptedStep('n1', { commit: entry.index }).applyEntries('n1', entry.index);
  }
}

test('a change may be confirmed by the entry that makes exactly the requested nodes voters (§6)', () => {
  const { cluster, answer } = withPendingChange();
  commit(cluster, ['n2', 'n1']);
  answer({ type: 'ok', index: 3 });
  expect(cluster.firstViolation).toBeUndefined();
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
    expect(cluster.firstViolation).toBe(
      `confirmed-change-was-made: n1 confirmed the voters n1 n2 at index ${index}, where ` +
        `${there} is committed`,
    );
  }
});

test('confirming a change with an entry committed before the request is a violation', () => {
  const { cluster } = withPendingChange();
  commit(cluster, ['n1', 'n2']);
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  cluster.observer.onMembershipRequest(cluster.incarnationOf('n1'), 2, change);
  cluster.observer.onMembershipResponse(cluster.incarnationOf('n1'), 2, { type: 'ok', index: 3 });
  expect(cluster.firstViolation).toContain('committed before the request');
});

test('a rejected or indeterminate membership change violates no invariant', () => {
  for (const type of ['refused', 'unknown'] as const) {
    const { cluster, answer } = withPendingChange();
    answer({ type, error: 'no' });
    expect(cluster.firstViolation).toBeUndefined();
  }
});
