import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { ToldCluster } from './testing/told-cluster.ts';
import { makeInvariantsUntilLoss } from './until-loss.ts';

test.each([
  ['always', undefined],
  ['interval', makeInvariantsUntilLoss],
])(
  'with fsync=%s, starting on a copied directory violates own-directory, but refusing it does not',
  (_, make) => {
    const told = new ToldCluster(3, make).stop('n2');
    told.observer.happened({ kind: 'directory-copied', node: nodeId('n2') });
    told.stop('n2', { type: 'refused', error: new Error('it belongs to n1') });
    told.observer.happened({ kind: 'directory-given-back', node: nodeId('n2') });
    expect(told.start('n2').stop('n2').broken).toBeUndefined();
    told.observer.happened({ kind: 'directory-copied', node: nodeId('n2') });
    expect(told.start('n2').broken).toBe(
      "own-directory: n2 started on a copy of another node's directory",
    );
  },
);
