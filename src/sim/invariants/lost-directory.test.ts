import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { entry, hard, logOf, ScriptedCluster } from './testing/scripted-cluster.ts';

/**
 * Creates a cluster in which n2 loses its directory after an entry on n1 and n2 was acknowledged.
 */
function lost(): ScriptedCluster {
  const cluster = new ScriptedCluster(3).elect('n1', 1);
  cluster.replicate(['n2'], { term: 1, entries: logOf(1) });
  cluster.step('n1', { commit: 1 }).apply('n1', 1);
  cluster.answer('n1', cluster.submit('n1', 'command'), 1).stop('n2', { type: 'killed' });
  cluster.observer.happened({ kind: 'directory-lost', node: nodeId('n2') });
  return cluster.start('n2', { hardState: hard(0), entries: [] });
}

test('a lost directory still counts towards the majority while its node cannot vote', () => {
  const cluster = lost();
  cluster.answer('n1', cluster.submit('n1', 'command'), 1);
  cluster.write('n2', { hardState: hard(1) }).sync('n2');
  expect(cluster.broken).toBeUndefined();
});

test('voting before catching up after a lost directory violates the disk majority invariant (§5.3)', () => {
  const cluster = lost()
    .write('n2', { hardState: hard(2, 'n3'), isNewcomer: false })
    .sync('n2');
  expect(cluster.broken).toBe(
    'acknowledged-on-majority-of-disks: n2 lost its directory and votes again, but the ' +
      'acknowledged entry 1 of term 1 is only on the disks of n1 (of 3 voters)',
  );
});

test('a node that has caught up after losing its directory counts with its new disk (§5.3)', () => {
  const cluster = lost()
    .write('n2', { entries: logOf(1), isNewcomer: false })
    .sync('n2');
  expect(cluster.broken).toBeUndefined();
  cluster.replicate(['n2'], { term: 2, entries: [entry(1, 2)] });
  expect(cluster.broken).toContain('is now only on the disks of n1 (of 3 voters)');
});
