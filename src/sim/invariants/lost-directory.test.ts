import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import {
  commandEntry,
  makeHardState,
  logFromTerms,
  ScriptedCluster,
} from './testing/scripted-cluster.ts';

/**
 * Creates a cluster in which n2 loses its directory after an entry on n1 and n2 was acknowledged.
 */
function lost(): ScriptedCluster {
  const cluster = new ScriptedCluster(3).electLeader('n1', 1);
  cluster.stepAndSyncAll(['n2'], { term: 1, entries: logFromTerms(1) });
  cluster.emitScriptedStep('n1', { commit: 1 }).applyEntries('n1', 1);
  cluster
    .sendResponse('n1', cluster.submitRequest('n1', 'command'), 1)
    .stop('n2', { type: 'killed' });
  cluster.observer.onEnvironmentEvent({ kind: 'directory-lost', node: nodeId('n2') });
  return cluster.start('n2', { hardState: makeHardState(0), entries: [] });
}

test('a lost directory still counts towards the majority while its node cannot vote', () => {
  const cluster = lost();
  cluster.sendResponse('n1', cluster.submitRequest('n1', 'command'), 1);
  cluster.writeWal('n2', { hardState: makeHardState(1) }).syncWal('n2');
  expect(cluster.firstViolation).toBeUndefined();
});

test('voting before catching up after a lost directory violates the disk majority invariant (§5.3)', () => {
  const cluster = lost()
    .writeWal('n2', { hardState: makeHardState(2, 'n3'), isNewcomer: false })
    .syncWal('n2');
  expect(cluster.firstViolation).toBe(
    'acknowledged-on-majority-of-disks: n2 lost its directory and votes again, but the ' +
      'acknowledged entry 1 of term 1 is only on the disks of n1 (of 3 voters)',
  );
});

test('a node that has caught up after losing its directory counts with its new disk (§5.3)', () => {
  const cluster = lost()
    .writeWal('n2', { entries: logFromTerms(1), isNewcomer: false })
    .syncWal('n2');
  expect(cluster.firstViolation).toBeUndefined();
  cluster.stepAndSyncAll(['n2'], { term: 2, entries: [commandEntry(1, 2)] });
  expect(cluster.firstViolation).toContain('is now only on the disks of n1 (of 3 voters)');
});
