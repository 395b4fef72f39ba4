import { expect, test } from 'vitest';
import { InvariantError } from '../../lib/assert.ts';
import { type RaftCoreInput, nodeId } from '../../raft/core/types.ts';
import { DiskError } from '../disk/disk.ts';
import {
  appendAckInput,
  commandEntry,
  makeHardState,
  heartbeatInput,
  logFromTerms,
  ScriptedCluster,
  grantedVoteInput,
  makeVoteRequestInput,
} from './testing/scripted-cluster.ts';

/** Creates a cluster whose leader n1 has committed one entry on the disks of n1 and n2. */
function committed(): ScriptedCluster {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  return cluster.emitScriptedStep('n1', { commit: 1 }).applyEntries('n1', 1);
}

test('a commit that is on one of three disks violates the disk majority invariant (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster
    .emitScriptedStep('n2', { term: 1, entries: logFromTerms(1) })
    .emitScriptedStep('n1', { commit: 1 });
  expect(cluster.firstViolation).toBe(
    'acknowledged-on-majority-of-disks: n1 committed entry 1 of term 1 as leader of term 1, ' +
      'but the entry is only on the disks of n1 (of 3 voters)',
  );
});

test('acknowledging an uncommitted index violates the disk majority invariant (§8)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 1);
  expect(cluster.firstViolation).toBe(
    'acknowledged-on-majority-of-disks: n1 acknowledged index 1 to a client, but no node has committed it',
  );
});

test('overwriting an acknowledged entry so that only a minority holds it is a violation (§5.3)', () => {
  const cluster = committed();
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 1);
  cluster.stepAndSyncAll(['n2'], { term: 2, entries: [commandEntry(1, 2)] });
  expect(cluster.firstViolation).toBe(
    'acknowledged-on-majority-of-disks: n2 replaced its log from index 1, and the ' +
      'acknowledged entry 1 of term 1 is now only on the disks of n1 (of 3 voters)',
  );
});

test('a stale append that truncates acknowledged entries is a violation (§5.3)', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] })
    .syncWal('n1');
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1, 1) });
  cluster.emitScriptedStep('n1', { commit: 2 }).applyEntries('n1', 1, 2);
  cluster
    .sendResponse('n1', cluster.submitRequest('n1', 'command'), 2)
    .stepAndSyncAll(['n2'], { entries: logFromTerms(1) });
  expect(cluster.firstViolation).toContain('from index 1, and the acknowledged entry 2 of term 1');
});

test('rewriting an acknowledged entry, or dropping it on a minority, is no violation (§5.3)', () => {
  const cluster = committed().stepAndSyncAll(['n3'], { term: 1, entries: logFromTerms(1) });
  cluster
    .sendResponse('n1', cluster.submitRequest('n1', 'command'), 1)
    .stepAndSyncAll(['n2'], { entries: logFromTerms(1) });
  cluster.stepAndSyncAll(['n3'], { term: 2, entries: [commandEntry(1, 2)] });
  expect(cluster.firstViolation).toBeUndefined();
});

test('the disk majority invariant counts only the synced part of a file (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster
    .emitScriptedStep('n2', { term: 1, entries: logFromTerms(1) })
    .syncWal('n2', 150)
    .emitScriptedStep('n1', { commit: 1 });
  expect(cluster.firstViolation).toContain('acknowledged-on-majority-of-disks');
});

test('a deliberately damaged disk still counts towards the majority', () => {
  const cluster = committed();
  cluster.observer.onEnvironmentEvent({ kind: 'bit-flipped', node: nodeId('n2') });
  cluster
    .stop('n2', { type: 'killed' })
    .stop('n2', { type: 'refused', error: new Error('damage') });
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 1);
  expect(cluster.firstViolation).toBeUndefined();
});

test('writing a lower term to disk violates disk-term-never-back (§5.1)', () => {
  const cluster = new ScriptedCluster(3).writeWal('n1', { hardState: makeHardState(3) });
  expect(cluster.writeWal('n1', { hardState: makeHardState(2) }).firstViolation).toBe(
    'disk-term-never-back: n1 wrote term 2 to its disk after term 3',
  );
});

test('an in-memory term below the recovered term violates disk-term-never-back (§5.1)', () => {
  const cluster = new ScriptedCluster(3)
    .emitScriptedStep('n1', { term: 3, hard: makeHardState(3) })
    .syncWal('n1');
  cluster.stop('n1').start('n1').emitScriptedStep('n1', { term: 0 });
  expect(cluster.firstViolation).toBe('disk-term-never-back: n1 went back from term 3 to term 0');
});

test('a second vote in the same term violates vote-kept, even after a restart (§5.2)', () => {
  const cluster = new ScriptedCluster(3)
    .writeWal('n3', { hardState: makeHardState(2, 'n1') })
    .syncWal('n3');
  cluster.stop('n3').start('n3', { hardState: makeHardState(2, 'n1') });
  expect(cluster.writeWal('n3', { hardState: makeHardState(2, 'n2') }).firstViolation).toBe(
    'vote-kept: n3 voted for n1 in term 2, and then for n2 in the same term',
  );
});

test('a node may vote again in a new term, or after a power failure lost its unsynced vote (§5.2)', () => {
  const cluster = new ScriptedCluster(3)
    .writeWal('n3', { hardState: makeHardState(2, 'n1') })
    .syncWal('n3');
  cluster.writeWal('n3', { hardState: makeHardState(3, 'n2') });
  // The vote never reached the disk, so it was never sent.
  cluster.stop('n3').start('n3', { hardState: makeHardState(2, 'n1') });
  cluster.writeWal('n3', { hardState: makeHardState(3, 'n1') }).syncWal('n3');
  expect(cluster.firstViolation).toBeUndefined();
});

test('a vote that arrives before it is durable violates vote-kept (§5.2, Figure 2)', () => {
  const cluster = new ScriptedCluster(3).emitScriptedStep('n1', {
    role: 'candidate',
    term: 2,
    hard: makeHardState(2, 'n1'),
  });
  cluster
    .emitScriptedStep('n2', { term: 2, hard: makeHardState(2, 'n1') })
    .emitScriptedStep('n1', {}, [grantedVoteInput('n2', 2)]);
  expect(cluster.firstViolation).toBe(
    'vote-kept: n1 received the vote of n2 in term 2, but the disk of n2 holds term 0 with a ' +
      'vote for nobody',
  );
});

test("requesting votes before the candidate's own vote is durable violates vote-kept (§5.2, Figure 2)", () => {
  const cluster = new ScriptedCluster(3).emitScriptedStep('n1', {
    role: 'candidate',
    term: 2,
    hard: makeHardState(2, 'n1'),
  });
  const requestVote = (): ScriptedCluster =>
    cluster.emitScriptedStep('n2', {}, [makeVoteRequestInput('n1', 2)]);
  expect(requestVote().firstViolation).toBe(
    'vote-kept: n1 requested votes in term 2, but its disk holds term 0 with a vote for nobody',
  );
});

test('a vote request sent after a durable self-vote may arrive late without a violation (§5.2)', () => {
  const cluster = new ScriptedCluster(3).emitScriptedStep('n1', {
    role: 'candidate',
    term: 2,
    hard: makeHardState(2, 'n1'),
  });
  cluster.syncWal('n1').emitScriptedStep('n2', {}, [makeVoteRequestInput('n1', 2)]);
  cluster
    .emitScriptedStep('n1', { role: 'follower', term: 3, hard: makeHardState(3) })
    .syncWal('n1');
  expect(
    cluster.emitScriptedStep('n3', {}, [makeVoteRequestInput('n1', 2)]).firstViolation,
  ).toBeUndefined();
});

test.each([
  ['is not synced', logFromTerms(1), false, 2, 'holds nothing'],
  ['it does not have', logFromTerms(1), true, 2, 'holds nothing'],
  [
    "differs from the leader's",
    [commandEntry(1, 1), commandEntry(2, 0)],
    true,
    2,
    'holds entry 2 of term 0',
  ],
])(
  'a follower that acknowledges an entry that %s violates acknowledgement-on-disk (§5.3)',
  (_, entries, isSynced, index, what) => {
    const cluster = new ScriptedCluster(3)
      .electLeader('n1', 1)
      .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] });
    cluster.emitScriptedStep('n2', {
      term: 1,
      hard: makeHardState(1, 'n1'),
      entries: isSynced ? entries : logFromTerms(1, 1),
    });
    if (isSynced) cluster.syncWal('n2');
    expect(
      cluster.emitScriptedStep('n1', {}, [appendAckInput('n2', 1, index)]).firstViolation,
    ).toBe(
      'acknowledgement-on-disk: n2 acknowledged index 2 to n1, leader of term 1, which holds ' +
        `entry 2 of term 1 there, but the disk of n2 ${what}`,
    );
  },
);

test('a late acknowledgement is not checked once the leader or the follower is in a later term (§5.3)', () => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], {
    term: 1,
    hard: makeHardState(1, 'n1'),
    entries: logFromTerms(1),
  });
  cluster.emitScriptedStep('n1', {}, [appendAckInput('n2', 1, 1)]);
  cluster.stepAndSyncAll(['n2'], {
    term: 3,
    hard: makeHardState(3),
    entries: [commandEntry(1, 3)],
  });
  cluster.emitScriptedStep('n1', {}, [appendAckInput('n2', 1, 1)]);
  cluster.electLeader('n1', 4).emitScriptedStep('n1', {}, [appendAckInput('n2', 3, 7)]);
  expect(cluster.firstViolation).toBeUndefined();
});

/**
 * Makes n2, which holds entries of terms 1 and 2, vote in term 3 for n1, whose log ends at `last`.
 */
function voted(last: readonly [number, number]): ScriptedCluster {
  const cluster = new ScriptedCluster(3).electLeader('n3', 1).electLeader('n3', 2);
  cluster.stepAndSyncAll(['n2'], { term: 2, hard: makeHardState(2), entries: logFromTerms(1, 2) });
  cluster
    .emitScriptedStep('n1', { role: 'candidate', term: 3, hard: makeHardState(3, 'n1') })
    .syncWal('n1');
  return cluster.emitScriptedStep('n2', { term: 3, hard: makeHardState(3, 'n1'), votes: 'n1' }, [
    makeVoteRequestInput('n1', 3, last),
  ]);
}

test.each([
  ['shorter', [1, 2]],
  ['longer but of an older term', [7, 1]],
] as const)(
  'a vote for a candidate whose log is %s violates vote-for-complete-log (§5.4.1)',
  (_how, last) => {
    expect(voted(last).firstViolation).toBe(
      `vote-for-complete-log: n2 voted in term 3 for n1, whose log ends with entry ${last[0]} of term ` +
        `${last[1]}, though its own ends with entry 2 of term 2`,
    );
  },
);

test('a vote for a candidate whose log is at least as up to date is no violation (§5.4.1)', () => {
  expect(voted([2, 2]).firstViolation).toBeUndefined();
  expect(voted([1, 3]).firstViolation).toBeUndefined();
});

test('a late vote from a voter that has moved to a later term is no violation (§5.2)', () => {
  const cluster = new ScriptedCluster(3).emitScriptedStep('n1', {
    role: 'candidate',
    term: 2,
    hard: makeHardState(2, 'n1'),
  });
  cluster.emitScriptedStep('n2', { term: 2, hard: makeHardState(2, 'n1') }).syncWal('n2');
  cluster
    .emitScriptedStep('n2', { term: 3, hard: makeHardState(3, 'n3') })
    .syncWal('n2')
    .emitScriptedStep('n1', {}, [grantedVoteInput('n2', 2)]);
  expect(cluster.firstViolation).toBeUndefined();
});

test.each([
  [
    'its term',
    { hardState: makeHardState(1) },
    'disk-term-never-back: n2 synced term 2 but recovered term 1',
  ],
  [
    'its vote',
    { hardState: makeHardState(2) },
    'vote-kept: n2 synced its vote for n1 in term 2 but recovered a vote for nobody',
  ],
  [
    'an entry',
    { hardState: makeHardState(2, 'n1'), entries: logFromTerms(1) },
    'synced-found-again: n2 synced entry 2 of term 1 but recovered nothing at that index',
  ],
  [
    'the log length',
    { hardState: makeHardState(2, 'n1'), entries: logFromTerms(1, 1, 1) },
    'synced-found-again: n2 recovered term 2 and a log up to index 3, which it never wrote ' +
      '(synced: term 2, index 2)',
  ],
])(
  'a restart that recovers %s differently from what was synced is a violation (Figure 2)',
  (_what, found, expected) => {
    const cluster = new ScriptedCluster(3);
    cluster.stepAndSyncAll(['n2'], {
      term: 2,
      hard: makeHardState(2, 'n1'),
      entries: logFromTerms(1, 1),
    });
    expect(
      cluster.stop('n2').start('n2', { entries: logFromTerms(1, 1), ...found }).firstViolation,
    ).toBe(expected);
  },
);

test.each([
  ['lost', logFromTerms(1), 'only on the disks of n1'],
  ['recovered from the page cache', logFromTerms(1, 1), 'only on the disks of n1'],
])(
  'an unsynced write may be %s, and does not count towards a majority of disks',
  (_how, entries, expected) => {
    const cluster = new ScriptedCluster(3)
      .electLeader('n1', 1)
      .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] })
      .syncWal('n1');
    cluster
      .stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) })
      .emitScriptedStep('n2', { entries: [commandEntry(2, 1)] });
    cluster.stop('n2', { type: 'killed' }).start('n2', { entries });
    expect(cluster.firstViolation, 'the restart is no violation').toBeUndefined();
    expect(cluster.emitScriptedStep('n1', { commit: 2 }).firstViolation).toContain(expected);
  },
);

test.each([
  ['in place', 'wal'],
  ['in a new file', 'wal-2'],
])('entries that recovery syncs %s count as durable', (_where, file) => {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster
    .emitScriptedStep('n2', { term: 1, entries: logFromTerms(1) })
    .stop('n2', { type: 'killed' });
  cluster.observer.onFileSynced(nodeId('n2'), file, 10_000);
  cluster.start('n2', { entries: logFromTerms(1) }).emitScriptedStep('n1', { commit: 1 });
  expect(cluster.firstViolation).toBeUndefined();
});

test('recovery may find a batch that was written by the call in which the node died', () => {
  const cluster = new ScriptedCluster(3);
  const { observer } = cluster;
  const handed = { hardState: makeHardState(1, 'n1'), entries: [] };
  cluster.observer = { ...observer, onWalWritten: () => {} };
  cluster.emitScriptedStep('n2', { term: 1, hard: handed.hardState });
  cluster.observer = observer;
  cluster.stop('n2').start('n2', { hardState: handed.hardState });
  expect(cluster.firstViolation).toBeUndefined();
});

test.each([
  ['an internal assertion', new InvariantError('the clock is monotonic'), 'failed'],
  ['a bug', new TypeError('x is not a function'), 'failed'],
  ['a missing file', new DiskError('ENOENT', 'read', 'x'), 'failed'],
  ['damage that no fault caused', new Error('batch 3 is damaged'), 'refused'],
] as const)('a node that stops because of %s violates node-failed', (_why, error, type) => {
  const cluster = new ScriptedCluster(3).stop('n2', { type, error });
  expect(cluster.firstViolation).toMatch(new RegExp(`^node-failed: n2 .* ${error.message}$`));
});

test('a kill, a power failure or a disk error does not violate node-failed', () => {
  const cluster = new ScriptedCluster(3).stop('n1', { type: 'killed' }).stop('n2');
  cluster.stop('n3', { type: 'failed', error: new DiskError('EIO', 'sync', 'wal') });
  expect(cluster.firstViolation).toBeUndefined();
});

/** Creates a cluster that has committed two entries and acknowledged them to a client. */
function acknowledged(): ScriptedCluster {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] })
    .syncWal('n1');
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1, 1) });
  cluster.emitScriptedStep('n1', { commit: 2 }).applyEntries('n1', 1, 2);
  return cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 2);
}

test('a linearizable read that misses an earlier acknowledged write is a violation (thesis §6.4)', () => {
  const cluster = acknowledged();
  expect(
    cluster.sendResponse('n3', cluster.submitRequest('n3', 'read'), 1, 'n2').firstViolation,
  ).toBe(
    'read-reflects-acknowledged: a linearizable read at n3 was served by n2 in term 1 from a ' +
      'state up to index 1, though n1 had acknowledged index 2 before the read began',
  );
});

test('a linearizable read that is older than an earlier read is a violation (thesis §6.4)', () => {
  const cluster = acknowledged()
    .emitScriptedStep('n1', { entries: [commandEntry(3, 1)] })
    .syncWal('n1');
  cluster
    .stepAndSyncAll(['n2'], { entries: [commandEntry(3, 1)] })
    .emitScriptedStep('n1', { commit: 3 })
    .applyEntries('n1', 3);
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'read'), 3);
  expect(
    cluster.sendResponse('n2', cluster.submitRequest('n2', 'read'), 2).firstViolation,
  ).toContain('acknowledged index 3 before');
});

test('a linearizable read served in a term that ended before the read began is a violation (thesis §6.4)', () => {
  const cluster = acknowledged().electLeader('n2', 2);
  expect(cluster.sendResponse('n1', cluster.submitRequest('n1', 'read'), 2).firstViolation).toBe(
    'read-reflects-acknowledged: a linearizable read at n1 was served by n1 in term 1, ' +
      'though n2 was elected in term 2 before the read began',
  );
});

test('the old leader may serve a read that arrived before the next election (thesis §6.4)', () => {
  const cluster = acknowledged();
  const early = cluster.submitRequest('n1', 'read');
  expect(cluster.electLeader('n2', 2).sendResponse('n1', early, 2).firstViolation).toBeUndefined();
});

test.each([
  ['that arrived before the acknowledgement', 'read'],
  ['with stale consistency', 'stale'],
] as const)('a read %s may miss an acknowledged write (thesis §6.4)', (_which, what) => {
  const cluster = new ScriptedCluster(3);
  const early = cluster.submitRequest('n3', 'read');
  cluster.electLeader('n1', 1).stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  cluster.emitScriptedStep('n1', { commit: 1 }).applyEntries('n1', 1);
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 1);
  cluster.sendResponse('n3', what === 'read' ? early : cluster.submitRequest('n3', 'stale'), 0);
  expect(cluster.firstViolation).toBeUndefined();
});

const readInput: RaftCoreInput = { type: 'read', id: 5 };

test('confirming a read after reaching only a minority violates read-confirmed (§6.4)', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n2', { term: 1 }, [heartbeatInput('n1', 1)]);
  cluster.emitScriptedStep('n1', {}, [readInput]);
  expect(cluster.emitScriptedStep('n1', { reads: [5] }).firstViolation).toBe(
    'read-confirmed: n1 confirmed a linearizable read as leader of term 1, but only n1 (of 3 ' +
      'voters) heard from it after the read arrived',
  );
});

test('a majority that heard the leader confirms a read even if it then moves to a later term (§6.4)', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n1', {}, [readInput]);
  cluster.emitScriptedStep('n2', { term: 2 }, [heartbeatInput('n1', 1)]);
  cluster
    .emitScriptedStep('n2', {}, [heartbeatInput('n3', 2)])
    .emitScriptedStep('n1', { reads: [5] });
  expect(cluster.firstViolation).toBeUndefined();
});

test('heartbeats from before a restart do not confirm a new read with the same id (§6.4)', () => {
  const cluster = new ScriptedCluster(3)
    .electLeader('n1', 1)
    .emitScriptedStep('n1', {}, [readInput]);
  cluster
    .emitScriptedStep('n2', { term: 1 }, [heartbeatInput('n1', 1)])
    .stop('n1')
    .start('n1');
  cluster
    .electLeader('n1', 2)
    .emitScriptedStep('n1', {}, [readInput])
    .emitScriptedStep('n1', { reads: [5] });
  expect(cluster.firstViolation).toContain('read-confirmed: n1 confirmed');
});
