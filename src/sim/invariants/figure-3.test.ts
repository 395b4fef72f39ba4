import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { expect, test } from 'vitest';
import { commandEntry, logFromTerms, ScriptedCluster } from './testing/scripted-cluster.ts';

const all = ['n1', 'n2', 'n3'];

test('two leaders in one term violate election safety (§5.2)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 4).electLeader('n3', 4);
  expect(cluster.violations).toEqual([
    {
      invariant: 'election-safety',
      section: 'Raft §5.2, Figure 3',
      sentence: 'n3 leads in term 4, in which n1 was elected before',
      atNs: 7,
      nodes: ['n1', 'n3'],
    },
  ]);
});

test('a node that leads the same term in two incarnations violates election safety (§5.2)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 4).stop('n1').start('n1');
  cluster.emitScriptedStep('n1', { role: 'candidate' }).emitScriptedStep('n1', { role: 'leader' });
  expect(cluster.firstViolation).toBe(
    'election-safety: incarnation 2 of n1 leads in term 4, which its incarnation 1 already led',
  );
});

test('a leader of an older term may keep leading a minority (§5.2)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster
    .electLeader('n3', 2)
    .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] })
    .emitScriptedStep('n1', {})
    .emitScriptedStep('n3', {});
  expect(cluster.firstViolation).toBeUndefined();
});

test('a sole voter may lead again in a term that never reached its disk (§5.2)', () => {
  const cluster = new ScriptedCluster(1);
  cluster.emitScriptedStep('n1', {
    role: 'leader',
    term: 1,
    entries: [commandEntry(1, 1, 'lost')],
  });
  cluster
    .stop('n1')
    .start('n1', { hardState: { term: 0 as never, votedFor: undefined }, entries: [] });
  cluster.electLeader('n1', 1, [commandEntry(1, 1, 'another')]);
  expect(cluster.firstViolation).toBeUndefined();
});

test('a leader that replaces one of its entries violates leader append-only (§5.3)', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 2)
    .emitScriptedStep('n1', { entries: [commandEntry(2, 2)] });
  cluster.emitScriptedStep('n1', { entries: [commandEntry(2, 2, 'another')] });
  expect(cluster.firstViolation).toBe(
    'leader-append-only: n1, leader of term 2 with a log up to index 2, replaced its entries from index 2',
  );
});

test('a leader that shortens its log violates leader append-only (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 2).emitScriptedStep('n1', { last: 0 });
  expect(cluster.firstViolation).toBe(
    'leader-append-only: n1, leader of term 2, shortened its log from index 1 to 0',
  );
});

test('a leader that steps down in the same step may have its log replaced (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 2).electLeader('n2', 3);
  cluster.emitScriptedStep('n1', { role: 'follower', term: 3, entries: [commandEntry(1, 3)] });
  expect(cluster.firstViolation).toBeUndefined();
});

test('different content at the same index and term violates log matching (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1, [commandEntry(1, 1, 'a')]);
  cluster.emitScriptedStep('n2', { term: 1, entries: [commandEntry(1, 1, 'b')] });
  expect(cluster.firstViolation).toBe(
    'log-matching: entry 1 of term 1 has different content at n2 and at n1',
  );
});

test('different predecessors of the same entry violate log matching (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1).electLeader('n1', 2);
  cluster.emitScriptedStep('n2', { term: 2, entries: [commandEntry(1, 2)] });
  cluster.emitScriptedStep('n2', { entries: [commandEntry(2, 2)] });
  expect(cluster.firstViolation).toBe(
    'log-matching: entry 2 of term 2 follows an entry of term 2 at n2, but one of term 1 at n1',
  );
});

test('a gap in a log violates log matching (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.observer.onRaftStep(cluster.incarnationOf('n2'), [], {
    ...readyOf(1),
    entries: [commandEntry(3, 1)],
    lastIndex: 3 as never,
  });
  expect(cluster.firstViolation).toBe(
    'log-matching: n2 appended entry 3 of term 1, but its log ends at index 0',
  );
});

test('a log recovered with different content violates log matching (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1, [commandEntry(1, 1, 'a')]).stop('n1');
  cluster.start('n1', { entries: [commandEntry(1, 1, 'b')] });
  expect(cluster.firstViolation).toBe(
    'log-matching: entry 1 of term 1 has different content at n1 and at n1',
  );
});

test('uncommitted entries may be replaced, and appended again after a truncation (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  cluster.electLeader('n3', 2);
  // Leader n3 overwrites the entry at n2, and n1 restores it in a later term.
  cluster.stepAndSyncAll(['n2'], { term: 2, entries: [commandEntry(1, 2)] });
  cluster.electLeader('n1', 3);
  cluster.stepAndSyncAll(['n2', 'n3'], { term: 3, role: 'follower', entries: logFromTerms(1, 3) });
  cluster
    .emitScriptedStep('n1', { commit: 2 })
    .emitScriptedStep('n2', { commit: 2 })
    .emitScriptedStep('n3', { commit: 2 });
  expect(cluster.firstViolation).toBeUndefined();
});

test('a leader that lacks an entry committed in an earlier term violates leader completeness (§5.4)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster
    .stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) })
    .emitScriptedStep('n1', { commit: 1 });
  cluster.electLeader('n3', 2);
  expect(cluster.firstViolation).toBe(
    'leader-completeness: n3 was elected in term 2 without entry 1 of term 1, ' +
      'which n1 committed in term 1',
  );
});

test('a late commit of an entry that a newer leader lacks violates leader completeness (§5.4)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  cluster
    .electLeader('n3', 2)
    .emitScriptedStep('n3', { entries: [commandEntry(2, 2), commandEntry(3, 2)] });
  cluster.emitScriptedStep('n1', { commit: 1 });
  expect(cluster.firstViolation).toBe(
    'leader-completeness: n3 was elected in term 2 without entry 1 of term 1, ' +
      'which n1 committed in term 1',
  );
});

test('an old leader may commit late an entry that the new leader already has (§5.4)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  cluster
    .electLeader('n2', 2)
    .emitScriptedStep('n2', { entries: [commandEntry(3, 2), commandEntry(4, 2)] });
  cluster.emitScriptedStep('n1', { commit: 1 });
  expect(cluster.firstViolation).toBeUndefined();
});

/** Builds Figure 8 (b): n1 led term 2 and replicated its entry only to n2. */
function figure8(): ScriptedCluster {
  const five = new ScriptedCluster(5).electLeader('n1', 1);
  five.stepAndSyncAll(['n2', 'n3', 'n4', 'n5'], { term: 1, entries: logFromTerms(1) });
  five.electLeader('n1', 2).stepAndSyncAll(['n2'], { term: 2, entries: [commandEntry(2, 2)] });
  return five;
}

test('committing an older-term entry by counting replicas violates leader completeness (§5.4.2, Figure 8)', () => {
  const five = figure8()
    .electLeader('n5', 3)
    .electLeader('n1', 4, [commandEntry(3, 4)]);
  five.stepAndSyncAll(['n3'], { term: 4, entries: [commandEntry(2, 2)] });
  expect(five.firstViolation, 'the replicas alone are no violation').toBeUndefined();
  five.emitScriptedStep('n1', { commit: 2 });
  expect(five.firstViolation).toBe(
    'leader-completeness: n1, leader of term 4, committed entry 2 of term 2, but n5, which lacks ' +
      'it and whose log ends with entry 2 of term 3, could be elected by n2, n3, n4, n5',
  );
});

test('an unsafe older-term commit is detected when a node without the entry is elected (§5.4.2)', () => {
  const five = figure8().electLeader('n1', 4, [commandEntry(3, 4)]);
  five
    .stepAndSyncAll(['n3'], { term: 4, entries: [commandEntry(2, 2)] })
    .emitScriptedStep('n1', { commit: 2 });
  expect(five.firstViolation, 'n5 has no newer entry yet').toBeUndefined();
  five.electLeader('n5', 5);
  expect(five.firstViolation).toBe(
    'leader-completeness: n5 was elected in term 5 without entry 2 of term 2, ' +
      'which n1 committed in term 4',
  );
});

test('an older-term entry is safe once a current-term entry is on a majority (§5.4.2, Figure 8e)', () => {
  const five = figure8()
    .electLeader('n5', 3)
    .electLeader('n1', 4, [commandEntry(3, 4)]);
  five.stepAndSyncAll(['n2'], { term: 4, entries: [commandEntry(3, 4)] });
  five.stepAndSyncAll(['n3'], { term: 4, entries: [commandEntry(2, 2), commandEntry(3, 4)] });
  five.emitScriptedStep('n1', { commit: 3 }).applyEntries('n1', 1, 2, 3);
  expect(five.firstViolation).toBeUndefined();
});

/** Creates three nodes that all hold two entries, which leader n1 has committed. */
function settled(): ScriptedCluster {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] })
    .syncWal('n1');
  cluster.stepAndSyncAll(['n2', 'n3'], { term: 1, entries: logFromTerms(1, 1) });
  return cluster.emitScriptedStep('n1', { commit: 2 }).emitScriptedStep('n2', { commit: 2 });
}

test('committing a different entry at a committed index violates state machine safety (§5.4.3)', () => {
  const cluster = settled().electLeader('n2', 2);
  cluster
    .emitScriptedStep('n3', { term: 2, entries: [commandEntry(2, 2)] })
    .emitScriptedStep('n3', { commit: 2 });
  expect(cluster.firstViolation).toBe(
    'state-machine-safety: n3 committed entry 2 of term 2 in term 2, ' +
      'where n1 had committed entry 2 of term 1',
  );
});

test('a follower that commits before any leader violates committed-by-leader (§5.3)', () => {
  const cluster = settled()
    .emitScriptedStep('n1', { entries: [commandEntry(3, 1)] })
    .emitScriptedStep('n2', { entries: [commandEntry(3, 1)] });
  expect(cluster.emitScriptedStep('n2', { commit: 3 }).firstViolation).toBe(
    'committed-by-leader: n2 committed entry 3 of term 1 in term 1, which no leader has committed',
  );
});

test('committing beyond the end of the log violates state machine safety (§5.4.3)', () => {
  const cluster = settled().emitScriptedStep('n3', { commit: 3 });
  expect(cluster.firstViolation).toBe(
    'state-machine-safety: n3 committed up to index 3 in term 1, but its log ends at index 2',
  );
});

test("applying an entry that differs from the node's log violates state machine safety (§5.4.3)", () => {
  const cluster = settled()
    .applyEntries('n1', 1, 2)
    .applyEntries('n2', 1)
    .applyEntries('n2', commandEntry(2, 2));
  expect(cluster.firstViolation).toBe(
    'state-machine-safety: n2 applied entry 2 of term 2, but its log has an entry of term 1 at that index',
  );
});

test('applying an entry that replaced a committed one violates state machine safety (§5.4.3)', () => {
  const cluster = settled().emitScriptedStep('n2', { term: 2, entries: [commandEntry(2, 2)] });
  expect(cluster.applyEntries('n2', 1, 2).firstViolation).toBe(
    'state-machine-safety: n2 applied entry 2 of term 2, where n1 had committed entry 2 of term 1',
  );
});

test.each([
  [
    'twice',
    [1, 1],
    'n1 applied entry 1 of term 1 after index 1, so the entry is repeated or out of order',
  ],
  [
    'with a gap',
    [2],
    'n1 applied entry 2 of term 1 after index 0, so it skipped the entries in between',
  ],
])('applying entries %s violates applied-never-back (Figure 2)', (_name, indexes, explanation) => {
  expect(settled().applyEntries('n1', ...indexes).firstViolation).toBe(
    `applied-never-back: ${explanation}`,
  );
});

test('applying an uncommitted entry violates applied-never-back (Figure 2)', () => {
  expect(settled().applyEntries('n3', 1).firstViolation).toBe(
    'applied-never-back: n3 applied entry 1 of term 1, but its commit index is 0',
  );
});

test('a commit index that decreases within an incarnation violates commit-never-back (Figure 2)', () => {
  expect(settled().emitScriptedStep('n2', { commit: 1 }).firstViolation).toBe(
    'commit-never-back: n2 lowered its commit index from 2 to 1 in term 1',
  );
});

test('a restarted node may commit and apply again from index 1 (Figure 2: volatile state)', () => {
  const cluster = settled();
  for (const node of all) cluster.stop(node).start(node);
  cluster
    .electLeader('n3', 2, [commandEntry(3, 2)])
    .stepAndSyncAll(['n1'], { term: 2, entries: [commandEntry(3, 2)] });
  cluster.emitScriptedStep('n3', { commit: 3 }).applyEntries('n3', 1, 2, 3);
  cluster
    .emitScriptedStep('n1', { commit: 1 })
    .applyEntries('n1', 1)
    .emitScriptedStep('n1', { commit: 3 })
    .applyEntries('n1', 2, 3);
  expect(cluster.firstViolation).toBeUndefined();
});

test('a leader may commit older-term entries along with an entry of its own term (§5.4.2)', () => {
  const five = new ScriptedCluster(5).electLeader('n1', 1);
  five.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  five.electLeader('n2', 2).stepAndSyncAll(['n3', 'n4'], { term: 2, entries: logFromTerms(1, 2) });
  five.emitScriptedStep('n2', { commit: 2 }).applyEntries('n2', 1, 2);
  expect(five.firstViolation).toBeUndefined();
});

test('only the first violation of a run is reported', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 4)
    .electLeader('n3', 4)
    .emitScriptedStep('n3', { commit: 9 });
  expect(cluster.violations.map(({ invariant }) => invariant)).toEqual(['election-safety']);
});

function readyOf(at: number) {
  return {
    hardState: undefined,
    entries: [],
    write: undefined,
    messages: [],
    messagesAfterSync: [],
    committed: [],
    accepted: [],
    refused: [],
    reads: [],
    refusedReads: [],
    transfers: [],
    transferee: undefined,
    changes: [],
    configuration: NO_CONFIGURATION,
    configurationIndex: 0 as never,
    rejected: [],
    chunks: [],
    needSnapshot: [],
    role: 'follower',
    term: at as never,
    leader: undefined,
    commitIndex: 0 as never,
    firstIndex: 1 as never,
    lastIndex: 0 as never,
    deadlineNs: 0,
  } as const;
}
