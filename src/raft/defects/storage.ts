import type { Disk } from '../driver/ports.ts';
import {
  readIntactBatchAt,
  encodeBatch,
  type BatchSaltAndSyncMark,
} from '../driver/wal-segments.ts';
import type { Defect } from './defect.ts';

export const STORAGE_DEFECTS: readonly Defect[] = [
  // `sync` reports success without flushing anything.
  {
    name: 'sync-that-lies',
    source:
      'Raft Figure 2 (persistent state); NATS 2.12.1 (jepsen.io/analyses/nats-2.12.1), etcd#14143',
    clientSees: 'an acknowledged write is lost after a power failure',
    breaks: 'safety',
    disk: (disk) => ({ ...disk, sync: async () => {} }),
    seenWith: '--nodes 3 --workload append --nemesis kill:all --duration 11s --no-protocol-checks',
  },
  // A node syncs its files but not their directory.
  {
    name: 'names-not-synced',
    source: 'Pillai et al., OSDI 2014; etcd#14140',
    clientSees: 'an acknowledged write is lost after a power failure',
    breaks: 'safety',
    disk: (disk) => ({ ...disk, syncDirectory: async () => {} }),
    seenWith: '--nodes 3 --workload append --nemesis kill:all --duration 11s --no-protocol-checks',
  },
  // A node that starts with an empty directory votes normally, although it may have lost its disk.
  {
    name: 'vote-after-lost-disk',
    source: 'Raft §5.4.1, Figure 2 (persistent state)',
    clientSees: 'an acknowledged write is lost after one node loses its disk',
    breaks: 'safety',
    sought: { nodes: 3, faults: ['lost-directory'] },
    rules: { newNodeMayVoteFor: () => true },
  },
  // Each WAL batch claims that all earlier batches were synced, regardless of `raft.fsync`.
  {
    name: 'claims-synced',
    source: 'Raft Figure 2 (persistent state)',
    clientSees: 'a node fails to start after a power failure if `raft.fsync` is not `always`',
    breaks: 'safety',
    sought: { syncsLazily: true, faults: ['power-failure'] },
    disk: (disk) =>
      withRewrittenBatchMetadata(disk, (number, { salt }) => ({ salt, synced: number })),
  },
  // The WAL marks its batches with a predictable salt.
  {
    name: 'guessable-salt',
    source: 'Raft Figure 2 (persistent state)',
    clientSees:
      'a node fails to start after a power failure because a client wrote a crafted value',
    breaks: 'safety',
    sought: { nodes: 1, faults: ['forged-values', 'power-failure'] },
    disk: (disk) => withRewrittenBatchMetadata(disk, (_, { synced }) => ({ salt: 1, synced })),
  },
  // A node adopts any term that it receives, however large.
  {
    name: 'any-term',
    source: 'Raft §5.1',
    clientSees: 'no leader can be elected after one message with a huge term',
    breaks: 'liveness',
    sought: { faults: ['absurd-term'] },
    rules: { maxAcceptedTerm: () => Infinity },
  },
  // A node starts from any data directory, even that of another node.
  {
    name: 'any-directory',
    source: 'Raft Figure 2 (persistent state)',
    clientSees: "an acknowledged write is lost after a node starts from another node's disk",
    breaks: 'safety',
    sought: { faults: ['copied-directory'] },
    rules: { isOwnDirectory: () => true },
  },
  // Only the entry count triggers snapshots, not the size of the entries.
  {
    name: 'snapshots-by-entries-only',
    source: 'Raft §7',
    clientSees: 'nodes run out of memory when clients write large values',
    breaks: 'safety',
    sought: { boundsLog: true },
    rules: { isSnapshotDue: ({ appliedIndex, nextIndex }) => appliedIndex >= nextIndex },
  },
];

function withRewrittenBatchMetadata(
  disk: Disk,
  seal: (number: number, own: BatchSaltAndSyncMark) => BatchSaltAndSyncMark,
): Disk {
  const reseal = (bytes: Uint8Array): Uint8Array => {
    const batch = readIntactBatchAt(bytes, 0);
    // Snapshot data and multi-batch copies of the log, which are already resealed, pass unchanged.
    if (batch?.end !== bytes.length) return bytes;
    const { number, payload } = batch;
    return encodeBatch(number, (writer) => writer.writeRawBytes(payload), seal(number, batch));
  };
  return { ...disk, append: (name, bytes) => disk.append(name, reseal(bytes)) };
}
