import { expect, test } from 'vitest';
import type { Entry } from '../../raft/core/types.ts';
import {
  entry,
  hard,
  heartbeatInput,
  logOf,
  members,
  ScriptedCluster,
} from './testing/scripted-cluster.ts';

const OLD = ['n1', 'n2', 'n3'];
const NEW = ['n3', 'n4', 'n5'];

/** Creates five voters where n1 leads term 1 and has committed its first entry on three disks. */
function led(): ScriptedCluster {
  const cluster = new ScriptedCluster(5).elect('n1', 1);
  cluster.replicate(['n2', 'n3'], { term: 1, entries: logOf(1) });
  return cluster.step('n1', { commit: 1 }).apply('n1', 1);
}

/** Returns the entries that reduce the voters to n1, n2 and n3. */
function threeVote(): readonly Entry[] {
  const all = ['n1', 'n2', 'n3', 'n4', 'n5'];
  return [members(2, 1, OLD, { outgoing: all }), members(3, 1, OLD)];
}

/** Like `led`, after a completed change to the voters n1, n2 and n3. */
function ledByThree(): ScriptedCluster {
  const cluster = led();
  for (const step of threeVote()) {
    cluster.replicate(['n1', 'n2', 'n3'], { entries: [step] });
    cluster.step('n1', { commit: step.index }).apply('n1', step.index);
  }
  return cluster;
}

test('a change through a joint configuration with each step committed violates no invariant (§6)', () => {
  const cluster = ledByThree();
  const learning = members(4, 1, OLD, { learners: ['n4'] });
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [learning] }).step('n1', { commit: 4 });
  cluster.apply('n1', 4);
  const joint = members(5, 1, ['n1', 'n4'], { outgoing: OLD });
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [joint] });
  cluster.replicate(['n4'], {
    term: 1,
    entries: [...logOf(1), ...threeVote(), learning, joint],
  });
  cluster.step('n1', { commit: 5 }).apply('n1', 5);
  cluster.replicate(['n1', 'n4'], { entries: [members(6, 1, ['n1', 'n4'])] });
  cluster.step('n1', { commit: 6 }).apply('n1', 6);
  expect(cluster.broken).toBeUndefined();
});

test('a direct change between configurations with disjoint quorums violates one-change-at-a-time (§6)', () => {
  const cluster = led().step('n1', { entries: [members(2, 1, OLD)] });
  expect(cluster.broken).toBe(
    'one-change-at-a-time: n1, leader of term 1, changed the configuration from n1 n2 n3 n4 ' +
      'n5 to n1 n2 n3, whose quorums need not overlap',
  );
});

test('a joint configuration with the wrong old voters violates one-change-at-a-time (§6)', () => {
  const cluster = led().step('n1', { entries: [members(2, 1, NEW, { outgoing: OLD })] });
  expect(cluster.broken).toContain('from n1 n2 n3 n4 n5 to n1 n2 n3 -> n3 n4 n5, whose quorums');
});

test('appending C_new before C_old,new is committed violates one-change-at-a-time (§6, Figure 11)', () => {
  const cluster = ledByThree();
  cluster.replicate(['n1', 'n2'], { entries: [members(4, 1, NEW, { outgoing: OLD })] });
  cluster.step('n1', { entries: [members(5, 1, NEW)] });
  expect(cluster.broken).toBe(
    'one-change-at-a-time: n1, leader of term 1, changed the configuration from n1 n2 n3 -> ' +
      'n3 n4 n5 to n3 n4 n5, though the previous configuration at index 4 is not committed',
  );
});

test("a change before the leader's first commit in its term violates one-change-at-a-time (etcd#12359)", () => {
  const cluster = led().elect('n2', 2);
  cluster.step('n2', { commit: 1, entries: [members(3, 2, ['n1', 'n2', 'n3', 'n4', 'n5'])] });
  expect(cluster.broken).toContain('though it has committed nothing in its term');
});

test('a leader elected under a committed C_old,new may append C_new immediately (§6)', () => {
  const all = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const joint = members(2, 1, OLD, { outgoing: all });
  const cluster = led();
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [joint] });
  cluster.step('n1', { commit: 2 }).apply('n1', 2);
  cluster.step('n2', { commit: 2 }).apply('n2', 1).apply('n2', 2).elect('n2', 2);
  cluster.step('n2', { entries: [members(4, 2, OLD)] });
  expect(cluster.broken).toBeUndefined();
});

test('the majority of disks for a commit is counted over the current voters only (§5.3, §6)', () => {
  const cluster = ledByThree();
  cluster.step('n1', { entries: [entry(4, 1)] }).sync('n1');
  cluster.step('n1', { commit: 4 });
  expect(cluster.broken).toBe(
    'acknowledged-on-majority-of-disks: n1 committed entry 4 of term 1 as leader of term 1, ' +
      'but it is only on the disks of n1 (of 3 voters)',
  );
});

test('a commit in a joint configuration needs a majority of disks in both halves (§6)', () => {
  const cluster = ledByThree();
  const joint = members(4, 1, NEW, { outgoing: OLD });
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [joint] }).step('n1', { commit: 4 });
  expect(cluster.broken).toContain('only on the disks of n3, n1, n2 (of 3 and 3 voters)');
});

test('a leader elected with the votes of non-voters violates elected-by-quorum (§5.2, §6)', () => {
  const cluster = ledByThree();
  cluster
    .step('n1', { role: 'follower', term: 2, hard: hard(2) }, [heartbeatInput('n4', 2)])
    .sync('n1');
  cluster.step('n2', { role: 'candidate', term: 3, hard: hard(3, 'n2') }).sync('n2');
  cluster.write('n4', { hardState: hard(3, 'n2') }).sync('n4');
  cluster.write('n5', { hardState: hard(3, 'n2') }).sync('n5');
  cluster.step('n2', { role: 'leader' });
  expect(cluster.broken).toBe(
    'elected-by-quorum: n2 leads in term 3 without the votes of a quorum of n1 n2 n3, ' +
      'the configuration in its log',
  );
});

test('a leader that keeps leading after committing its own removal violates an invariant (§6)', () => {
  const cluster = ledByThree();
  const joint = members(4, 1, ['n2', 'n3'], { outgoing: OLD });
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [joint] }).step('n1', { commit: 4 });
  cluster.replicate(['n1', 'n2', 'n3'], { entries: [members(5, 1, ['n2', 'n3'])] });
  cluster.step('n1', { commit: 5 });
  expect(cluster.broken).toBeUndefined();
  cluster.step('n1', {});
  expect(cluster.broken).toBe(
    'who-left-leads-no-more: n1 still leads in term 1, though the configuration n2 n3 that it ' +
      'committed at index 5 excludes it',
  );
});
