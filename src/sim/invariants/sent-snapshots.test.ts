import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import { logFromTerms, ScriptedCluster } from './testing/scripted-cluster.ts';

/** Reports that n2 received a damaged snapshot. */
function damaged(cluster: ScriptedCluster): void {
  const [last] = logFromTerms(1);
  if (last === undefined) throw new Error('the log has an entry');
  cluster.observer.onSnapshotEvent(cluster.incarnationOf('n2'), {
    type: 'damaged',
    last,
    why: 'wrong checksum',
  });
}

test('receiving a damaged snapshot without any disk damage violates sent-snapshot-is-whole (§7)', () => {
  const cluster = new ScriptedCluster(3);
  damaged(cluster);
  expect(cluster.firstViolation).toBe(
    'sent-snapshot-is-whole: n2 received a damaged snapshot up to entry 1 of term 1, though ' +
      'no disk was damaged (wrong checksum)',
  );
});

test("receiving a damaged snapshot is no violation if any node's disk was damaged", () => {
  const cluster = new ScriptedCluster(3);
  cluster.observer.onEnvironmentEvent({ kind: 'bit-flipped', node: nodeId('n1') });
  damaged(cluster);
  expect(cluster.firstViolation).toBeUndefined();
});
