import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { ScriptedCluster } from './testing/scripted-cluster.ts';
import { makeInvariantsUntilLoss } from './until-loss.ts';

test.each([
  ['always', undefined],
  ['interval', makeInvariantsUntilLoss],
])(
  'with fsync=%s, starting on a copied directory violates own-directory, but refusing it does not',
  (_, make) => {
    const cluster = new ScriptedCluster(3, make).stop('n2');
    cluster.observer.happened({ kind: 'directory-copied', node: nodeId('n2') });
    cluster.stop('n2', { type: 'refused', error: new Error('it belongs to n1') });
    cluster.observer.happened({ kind: 'directory-given-back', node: nodeId('n2') });
    expect(cluster.start('n2').stop('n2').broken).toBeUndefined();
    cluster.observer.happened({ kind: 'directory-copied', node: nodeId('n2') });
    expect(cluster.start('n2').broken).toBe(
      "own-directory: n2 started on a copy of another node's directory",
    );
  },
);
