import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { ScriptedCluster } from './testing/scripted-cluster.ts';
import { makeLazyFsyncInvariants } from './until-loss.ts';

test.each([
  ['always', undefined],
  ['interval', makeLazyFsyncInvariants],
])(
  'with fsync=%s, starting on a copied directory violates own-directory, but refusing it does not',
  (_, make) => {
    const cluster = new ScriptedCluster(3, make).stop('n2');
    cluster.observer.onEnvironmentEvent({ kind: 'directory-copied', node: nodeId('n2') });
    cluster.stop('n2', { type: 'refused', error: new Error('it belongs to n1') });
    cluster.observer.onEnvironmentEvent({ kind: 'directory-given-back', node: nodeId('n2') });
    expect(cluster.start('n2').stop('n2').firstViolation).toBeUndefined();
    cluster.observer.onEnvironmentEvent({ kind: 'directory-copied', node: nodeId('n2') });
    expect(cluster.start('n2').firstViolation).toBe(
      "own-directory: n2 started on a copy of another node's directory",
    );
  },
);
