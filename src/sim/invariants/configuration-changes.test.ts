import { expect, test } from 'vitest';
import type { Entry } from '../../raft/core/types.ts';
import {
  commandEntry,
  makeHardState,
  heartbeatInput,
  logFromTerms,
  configurationEntry,
  ScriptedCluster,
} from './testing/scripted-cluster.ts';

const OLD = ['n1', 'n2', 'n3'];
const NEW = ['n3', 'n4', 'n5'];

/** Creates five voters where n1 leads term 1 and has committed its first entry on three disks. */
function led(): ScriptedCluster {
  const cluster = new ScriptedCluster(5).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2', 'n3'], { term: 1, entries: logFromTerms(1) });
  return cluster.emitScriptedStep('n1', { commit: 1 }).applyEntries('n1', 1);
}

/** Returns the entries that reduce the voters to n1, n2 and n3. */
function threeVote(): readonly Entry[] {
  const all = ['n1', 'n2', 'n3', 'n4', 'n5'];
  return [configurationEntry(2, 1, OLD, { outgoing: all }), configurationEntry(3, 1, OLD)];
}

/** Like `led`, after a completed change to the voters n1, n2 and n3. */
function ledByThree(): ScriptedCluster {
  const cluster = led();
  for (const step of threeVote()) {
    cluster.stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [step] });
    cluster.emitScriptedStep('n1', { commit: step.index }).applyEntries('n1', step.index);
  }
  return cluster;
}

test('a change through a joint configuration with each step committed violates no invariant (§6)', () => {
  const cluster = ledByThree();
  const learning = configurationEntry(4, 1, OLD, { learners: ['n4'] });
  cluster
    .stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [learning] })
    .emitScriptedStep('n1', { commit: 4 });
  cluster.applyEntries('n1', 4);
  const joint = configurationEntry(5, 1, ['n1', 'n4'], { outgoing: OLD });
  cluster.stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [joint] });
  cluster.stepAndSyncAll(['n4'], {
    term: 1,
    entries: [...logFromTerms(1), ...threeVote(), learning, joint],
  });
  cluster.emitScriptedStep('n1', { commit: 5 }).applyEntries('n1', 5);
  cluster.stepAndSyncAll(['n1', 'n4'], { entries: [configurationEntry(6, 1, ['n1', 'n4'])] });
  cluster.emitScriptedStep('n1', { commit: 6 }).applyEntries('n1', 6);
  expect(cluster.firstViolation).toBeUndefined();
});

test('a direct change between configurations with disjoint quorums violates one-change-at-a-time (§6)', () => {
  const cluster = led().emitScriptedStep('n1', { entries: [configurationEntry(2, 1, OLD)] });
  expect(cluster.firstViolation).toBe(
    'one-change-at-a-time: n1, leader of term 1, changed the configuration from n1 n2 n3 n4 ' +
      'n5 to n1 n2 n3, but the quorums of the two configurations need not overlap',
  );
});

test('a joint configuration with the wrong old voters violates one-change-at-a-time (§6)', () => {
  const cluster = led().emitScriptedStep('n1', {
    entries: [configurationEntry(2, 1, NEW, { outgoing: OLD })],
  });
  expect(cluster.firstViolation).toContain(
    'from n1 n2 n3 n4 n5 to n1 n2 n3 -> n3 n4 n5, but the quorums',
  );
});

test('appending C_new before C_old,new is committed violates one-change-at-a-time (§6, Figure 11)', () => {
  const cluster = ledByThree();
  cluster.stepAndSyncAll(['n1', 'n2'], {
    entries: [configurationEntry(4, 1, NEW, { outgoing: OLD })],
  });
  cluster.emitScriptedStep('n1', { entries: [configurationEntry(5, 1, NEW)] });
  expect(cluster.firstViolation).toBe(
    'one-change-at-a-time: n1, leader of term 1, changed the configuration from n1 n2 n3 -> ' +
      'n3 n4 n5 to n3 n4 n5, though the previous configuration at index 4 is not committed',
  );
});

test("a change before the leader's first commit in its term violates one-change-at-a-time (etcd#12359)", () => {
  const cluster = led().electLeader('n2', 2);
  cluster.emitScriptedStep('n2', {
    commit: 1,
    entries: [configurationEntry(3, 2, ['n1', 'n2', 'n3', 'n4', 'n5'])],
  });
  expect(cluster.firstViolation).toContain('though the leader has committed no entry in its term');
});

test('a leader elected under a committed C_old,new may append C_new immediately (§6)', () => {
  const all = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const joint = configurationEntry(2, 1, OLD, { outgoing: all });
  const cluster = led();
  cluster.stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [joint] });
  cluster.emitScriptedStep('n1', { commit: 2 }).applyEntries('n1', 2);
  cluster
    .emitScriptedStep('n2', { commit: 2 })
    .applyEntries('n2', 1)
    .applyEntries('n2', 2)
    .electLeader('n2', 2);
  cluster.emitScriptedStep('n2', { entries: [configurationEntry(4, 2, OLD)] });
  expect(cluster.firstViolation).toBeUndefined();
});

test('the majority of disks for a commit is counted over the current voters only (§5.3, §6)', () => {
  const cluster = ledByThree();
  cluster.emitScriptedStep('n1', { entries: [commandEntry(4, 1)] }).syncWal('n1');
  cluster.emitScriptedStep('n1', { commit: 4 });
  expect(cluster.firstViolation).toBe(
    'acknowledged-on-majority-of-disks: n1 committed entry 4 of term 1 as leader of term 1, ' +
      'but the entry is only on the disks of n1 (of 3 voters)',
  );
});

test('a commit in a joint configuration needs a majority of disks in both halves (§6)', () => {
  const cluster = ledByThree();
  const joint = configurationEntry(4, 1, NEW, { outgoing: OLD });
  cluster
    .stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [joint] })
    .emitScriptedStep('n1', { commit: 4 });
  expect(cluster.firstViolation).toContain('only on the disks of n3, n1, n2 (of 3 and 3 voters)');
});

test('a leader elected with the votes of non-voters violates elected-by-quorum (§5.2, §6)', () => {
  const cluster = ledByThree();
  cluster
    .emitScriptedStep('n1', { role: 'follower', term: 2, hard: makeHardState(2) }, [
      heartbeatInput('n4', 2),
    ])
    .syncWal('n1');
  cluster
    .emitScriptedStep('n2', { role: 'candidate', term: 3, hard: makeHardState(3, 'n2') })
    .syncWal('n2');
  cluster.writeWal('n4', { hardState: makeHardState(3, 'n2') }).syncWal('n4');
  cluster.writeWal('n5', { hardState: makeHardState(3, 'n2') }).syncWal('n5');
  cluster.emitScriptedStep('n2', { role: 'leader' });
  expect(cluster.firstViolation).toBe(
    'elected-by-quorum: n2 leads in term 3 without the votes of a quorum of n1 n2 n3, ' +
      'the configuration in its log',
  );
});

test('a leader that keeps leading after committing its own removal violates an invariant (§6)', () => {
  const cluster = ledByThree();
  const joint = configurationEntry(4, 1, ['n2', 'n3'], { outgoing: OLD });
  cluster
    .stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [joint] })
    .emitScriptedStep('n1', { commit: 4 });
  cluster.stepAndSyncAll(['n1', 'n2', 'n3'], { entries: [configurationEntry(5, 1, ['n2', 'n3'])] });
  cluster.emitScriptedStep('n1', { commit: 5 });
  expect(cluster.firstViolation).toBeUndefined();
  cluster.emitScriptedStep('n1', {});
  expect(cluster.firstViolation).toBe(
    'who-left-leads-no-more: n1 still leads in term 1, though the configuration n2 n3 that it ' +
      'committed at index 5 excludes it',
  );
});
