import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { entry, hard, logOf, ToldCluster } from './testing/told-cluster.ts';

/**
 * Creates a cluster in which n2 loses its directory after an entry on n1 and n2 was acknowledged.
 */
function lost(): ToldCluster {
  const told = new ToldCluster(3).elect('n1', 1);
  told.replicate(['n2'], { term: 1, entries: logOf(1) });
  told.step('n1', { commit: 1 }).apply('n1', 1);
  told.answer('n1', told.submit('n1', 'command'), 1).stop('n2', { type: 'killed' });
  told.observer.happened({ kind: 'directory-lost', node: nodeId('n2') });
  return told.start('n2', { hardState: hard(0), entries: [] });
}

test('a lost directory still counts towards the majority while its node cannot vote', () => {
  const told = lost();
  told.answer('n1', told.submit('n1', 'command'), 1);
  told.write('n2', { hardState: hard(1) }).sync('n2');
  expect(told.broken).toBeUndefined();
});

test('voting before catching up after a lost directory violates the disk majority invariant (§5.3)', () => {
  const told = lost()
    .write('n2', { hardState: hard(2, 'n3'), isNewcomer: false })
    .sync('n2');
  expect(told.broken).toBe(
    'acknowledged-on-majority-of-disks: n2 lost its directory and votes again, but the ' +
      'acknowledged entry 1 of term 1 is only on the disks of n1 (of 3 voters)',
  );
});

test('a node that has caught up after losing its directory counts with its new disk (§5.3)', () => {
  const told = lost()
    .write('n2', { entries: logOf(1), isNewcomer: false })
    .sync('n2');
  expect(told.broken).toBeUndefined();
  told.replicate(['n2'], { term: 2, entries: [entry(1, 2)] });
  expect(told.broken).toContain('is now only on the disks of n1 (of 3 voters)');
});
