import { assertNever } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { flipWalBits, flipSnapshotBit } from '../disk/flip.ts';
import type { SimNode } from '../node.ts';
import type { RangeNs } from '../profile.ts';
import { type VictimSelector, chooseVictims, toFaultHandle } from './victims.ts';

/** Makes disks misbehave until the fault ends. */
export interface DiskFault {
  readonly type: 'disk';
  readonly victims: VictimSelector;
  readonly trouble: DiskFaultMode;
}

/**
 * When a snapshot is corrupted. `restart` also restarts the node immediately, before a newer
 * snapshot replaces the damaged one. `read` corrupts the snapshot that a victim is about to read
 * for sending.
 */
export type SnapshotCorruptionTrigger = 'now' | 'restart' | 'read';

export type DiskFaultMode =
  /** Every call takes `addNs` longer. */
  | { readonly type: 'slow'; readonly addNs: RangeNs }
  /** Only `freeBytes` more bytes fit on the disk. */
  | { readonly type: 'full'; readonly freeBytes: number }
  /** The next sync fails and drops the data that it covered. */
  | { readonly type: 'failed-sync' }
  /** Each read fails with this probability. */
  | { readonly type: 'read-errors'; readonly probability: number }
  /**
   * Permanently flips a bit in each of `count` WAL batches before the last synced one, so that the
   * node refuses its next start. Has no effect if more than a minority of disks would be damaged.
   */
  | { readonly type: 'bit-flips'; readonly count: number }
  /**
   * Permanently flips a bit in a snapshot, which the next start or a receiving follower must
   * detect. The same minority limit applies.
   */
  | { readonly type: 'snapshot-flip'; readonly when: SnapshotCorruptionTrigger };

export async function injectDiskFault(
  cluster: SimCluster,
  { victims, trouble }: DiskFault,
  random: SeededRandomGenerator,
): Promise<AsyncDisposable> {
  const ends = chooseVictims(cluster, victims, random).map((victim) =>
    startNodeDiskFault(cluster, cluster.node(victim), trouble, random.fork(victim)),
  );
  return toFaultHandle(ends);
}

/** Starts the fault on one node and returns a function that ends it. */
function startNodeDiskFault(
  cluster: SimCluster,
  node: SimNode,
  trouble: DiskFaultMode,
  random: SeededRandomGenerator,
): () => void {
  const { disk } = node;
  switch (trouble.type) {
    case 'slow':
      return disk.addLatency(trouble.addNs);
    case 'full':
      return disk.limitFreeSpace(trouble.freeBytes);
    case 'failed-sync':
      return disk.failNextSync();
    case 'read-errors':
      return disk.injectReadErrors(trouble.probability);
    case 'bit-flips':
      if (
        cluster.mayCorruptDisk(node.node) &&
        flipWalBits(disk, random, trouble.count).length > 0
      ) {
        cluster.damaged.add(node.node);
      }
      return () => {};
    case 'snapshot-flip':
      if (trouble.when === 'read') return corruptNextSnapshotRead(cluster, node, random);
      if (corruptSnapshot(cluster, node, random) && trouble.when === 'restart' && node.isUp()) {
        node.stop({ type: 'killed' });
        node.start();
      }
      return () => {};
    default:
      return assertNever(trouble);
  }
}

function corruptNextSnapshotRead(
  cluster: SimCluster,
  node: SimNode,
  random: SeededRandomGenerator,
): () => void {
  const stop = cluster.addTriggerListener('snapshot-read', (reader, file) => {
    if (reader === node.node && corruptSnapshot(cluster, node, random, file)) stop();
  });
  return stop;
}

/** Returns false if there is no snapshot or the cluster cannot tolerate more damage. */
function corruptSnapshot(
  cluster: SimCluster,
  node: SimNode,
  random: SeededRandomGenerator,
  file?: string,
): boolean {
  if (!cluster.mayCorruptDisk(node.node) || !flipSnapshotBit(node.disk, random, file)) return false;
  cluster.damaged.add(node.node);
  return true;
}

/**
 * Powers a node off and starts it on a copy of another node's directory, as after mounting the
 * wrong disk or restoring the wrong backup. When the fault ends, the node restarts on its own
 * directory.
 */
export interface WrongDataDirectoryFault {
  readonly type: 'copied-directory';
  /** The first victim gets the copy. */
  readonly victims: VictimSelector;
}

export function injectCopiedDirectoryFault(
  cluster: SimCluster,
  { victims }: WrongDataDirectoryFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const [victim] = chooseVictims(cluster, victims, random);
  const others = cluster.nodes.filter((one) => one !== victim);
  if (victim === undefined || others.length === 0) return toFaultHandle([]);
  const node = cluster.node(victim);
  node.stop({ type: 'power-failure' });
  const giveBack = node.disk.replaceWithCopyOf(cluster.node(random.pick(others)).disk);
  node.start();
  return {
    [Symbol.asyncDispose]: async () => {
      if (giveBack !== undefined) node.stop({ type: 'killed' });
      giveBack?.();
      node.start();
    },
  };
}

/**
 * Stops a node and restarts it with an empty directory when the fault ends, as after a disk
 * replacement. It hits the first victim whose loss the cluster can tolerate, if any.
 */
export interface LostDirectoryFault {
  readonly type: 'lost-directory';
  readonly victims: VictimSelector;
}

export function injectLostDirectoryFault(
  cluster: SimCluster,
  { victims }: LostDirectoryFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const victim = chooseVictims(cluster, victims, random).find((one) =>
    cluster.mayEraseDirectory(one),
  );
  const node = victim === undefined ? undefined : cluster.node(victim);
  if (node !== undefined) {
    node.stop({ type: 'killed' });
    cluster.eraseDirectory(node.node);
  }
  return { [Symbol.asyncDispose]: async () => node?.start() };
}
