import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import type { ChangeAnswer } from '../../raft/driver/membership.ts';
import { logOf, members, ToldCluster } from './testing/told-cluster.ts';

const ALL = ['n1', 'n2', 'n3'];

/** Creates three nodes whose leader n1 has received a request for the voters n1 and n2. */
function asked(): { readonly told: ToldCluster; readonly answer: (answer: ChangeAnswer) => void } {
  const told = new ToldCluster(3).elect('n1', 1);
  told.replicate(['n2', 'n3'], { term: 1, entries: logOf(1) });
  told.step('n1', { commit: 1 }).apply('n1', 1);
  const incarnation = told.lifeOf('n1');
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  told.observer.changeSubmitted(incarnation, 1, change);
  return { told, answer: (answer) => told.observer.changeAnswered(incarnation, 1, answer) };
}

/** Commits C_old,new and C_new for the given voters. */
function commit(told: ToldCluster, voters: readonly string[]): void {
  for (const entry of [members(2, 1, voters, { outgoing: ALL }), members(3, 1, voters)]) {
    told.replicate(ALL, { term: 1, entries: [entry] });
    told.step('n1', { commit: entry.index }).apply('n1', entry.index);
  }
}

test('a change may be confirmed by the entry that makes exactly the requested nodes voters (§6)', () => {
  const { told, answer } = asked();
  commit(told, ['n2', 'n1']);
  answer({ type: 'ok', index: 3 });
  expect(told.broken).toBeUndefined();
});

test('confirming a superseded or half-finished change violates confirmed-change-was-made (§6)', () => {
  for (const [voters, index, there] of [
    [['n1', 'n3'], 3, 'n1 n3'],
    [['n1', 'n2'], 2, 'n1 n2 n3 -> n1 n2'],
    [['n1', 'n2'], 1, 'no configuration'],
  ] as const) {
    const { told, answer } = asked();
    commit(told, voters);
    answer({ type: 'ok', index });
    expect(told.broken).toBe(
      `confirmed-change-was-made: n1 confirmed the voters n1 n2 at index ${index}, where ` +
        `${there} is committed`,
    );
  }
});

test('confirming a change with an entry committed before the request is a violation', () => {
  const { told } = asked();
  commit(told, ['n1', 'n2']);
  const change = { voters: ['n1', 'n2'].map(nodeId), addresses: new Map() };
  told.observer.changeSubmitted(told.lifeOf('n1'), 2, change);
  told.observer.changeAnswered(told.lifeOf('n1'), 2, { type: 'ok', index: 3 });
  expect(told.broken).toContain('committed before the request');
});

test('a rejected or indeterminate membership change violates no invariant', () => {
  for (const type of ['refused', 'unknown'] as const) {
    const { told, answer } = asked();
    answer({ type, error: 'no' });
    expect(told.broken).toBeUndefined();
  }
});
