import type { RestoredState } from '../core/core.ts';
import type { LogPosition, Configuration } from '../core/types.ts';
import { assert } from '../../lib/assert.ts';
import { DecodeError } from '../../lib/bytes.ts';
import { StateMachine } from '../kv/state-machine.ts';
import type { SessionAndLockRules } from '../kv/state-rules.ts';
import type { Disk } from './ports.ts';
import {
  isPartialSnapshotName,
  partialSnapshotName,
  parseSnapshotName,
  CorruptSnapshotError,
  SnapshotReader,
} from './snapshot-format.ts';
import { TemporarySnapshotFile } from './partial-snapshot.ts';
import type { ReplayedWalDirectory } from './wal.ts';
import { WalDamage } from './wal-segments.ts';

/** The cluster that a snapshot must belong to, and the rules for the restored state machine. */
export interface SnapshotRestoreOptions {
  readonly clusterId: string;
  /** Defaults to `STATE_RULES`. */
  readonly stateRules?: SessionAndLockRules | undefined;
}

export interface SnapshotNameAndPosition {
  readonly name: string;
  /** The last log position that the snapshot covers. */
  readonly last: LogPosition;
  readonly isDamaged?: true;
}

/** A complete and durable snapshot. */
export interface StoredSnapshot extends SnapshotNameAndPosition {
  /** The configuration in effect at `last`. */
  readonly configuration: Configuration;
  readonly bytes: number;
}

export interface RecoveredState {
  readonly machine: StateMachine;
  /** The snapshot that `machine` was restored from, if any. */
  readonly snapshot: StoredSnapshot | undefined;
  /** The initial state of the Raft core. */
  readonly restored: RestoredState;
  /** Whether the log lacked the snapshot's last entry and was discarded. */
  readonly isLogReplaced: boolean;
  /** The remaining snapshots, which are older or corrupt. */
  readonly others: readonly SnapshotNameAndPosition[];
  /** The names of incomplete snapshot files. */
  readonly leftovers: readonly string[];
  /** Descriptions of corrupt snapshots that were skipped. */
  readonly damages: readonly string[];
}

const READ_CHUNK_BYTES = 256 * 1024;

/**
 * Restores the newest intact snapshot and combines it with the log, without modifying the disk.
 *
 * SAFETY (Raft §7): an older snapshot can replace a corrupt one if the log reaches back to it,
 * since all later entries are applied again. Otherwise the node refuses to start.
 *
 * @throws WalDamage if no snapshot covers the entries before the log; also disk errors
 */
export async function recoverState(
  disk: Disk,
  owner: SnapshotRestoreOptions,
  { names, restored: stored }: Pick<ReplayedWalDirectory, 'names' | 'restored'>,
): Promise<RecoveredState> {
  const damages: string[] = [];
  const others: SnapshotNameAndPosition[] = [];
  let found: { machine: StateMachine; snapshot: StoredSnapshot } | undefined;
  for (const file of listSnapshotsNewestFirst(names)) {
    if (found !== undefined || file.last.index < stored.base.index) {
      others.push(file);
      continue;
    }
    try {
      found = await restoreSnapshot(disk, file, owner);
    } catch (error) {
      if (!(error instanceof CorruptSnapshotError)) throw error;
      damages.push(`${file.name} ${error.message}`);
      others.push({ ...file, isDamaged: true });
    }
  }
  const beside = { others, leftovers: names.filter(isPartialSnapshotName), damages };
  if (found !== undefined)
    return { ...found, ...reconcileLogWithSnapshot(stored, found.snapshot), ...beside };
  requireUncompactedLog(stored, damages);
  const machine = new StateMachine(owner.stateRules);
  return { machine, snapshot: undefined, restored: stored, isLogReplaced: false, ...beside };
}

function listSnapshotsNewestFirst(names: readonly string[]): readonly SnapshotNameAndPosition[] {
  return names
    .flatMap((name) => {
      const last = parseSnapshotName(name);
      return last === undefined ? [] : [{ name, last }];
    })
    .toSorted((a, b) => b.last.index - a.last.index || b.last.term - a.last.term);
}

function requireUncompactedLog({ base }: RestoredState, damages: readonly string[]): void {
  if (base.index === 0) return;
  const why =
    damages.length === 0
      ? 'no snapshot covers the earlier entries'
      : `the snapshots of the earlier entries are corrupt: ${damages.join('; ')}`;
  throw new WalDamage(`the log starts after entry ${base.index}, but ${why}`);
}

/**
 * SAFETY (Raft §7): a snapshot covers only committed entries. If the log lacks or contradicts its
 * last entry, this node has acknowledged no later entry, so the log can be discarded.
 */
function reconcileLogWithSnapshot(
  stored: RestoredState,
  { last, configuration }: StoredSnapshot,
): Pick<RecoveredState, 'restored' | 'isLogReplaced'> {
  const at = last.index - stored.base.index;
  const held = at === 0 ? stored.base : stored.entries[at - 1];
  if (held?.term === last.term) {
    return { restored: { ...stored, snapshot: last }, isLogReplaced: false };
  }
  // A vote in a later term would be on disk, so none was cast.
  const { term, votedFor } = stored.hardState;
  const hardState =
    term < last.term ? { term: last.term, votedFor: undefined } : { term, votedFor };
  return {
    restored: { ...stored, hardState, base: last, configuration, entries: [], snapshot: last },
    isLogReplaced: true,
  };
}

async function restoreSnapshot(
  disk: Disk,
  { name, last }: SnapshotNameAndPosition,
  owner: SnapshotRestoreOptions,
): Promise<{ machine: StateMachine; snapshot: StoredSnapshot }> {
  const restoring = new SnapshotRestorer(owner, last);
  let offset = 0;
  for (;;) {
    const bytes = await disk.readAt(name, offset, READ_CHUNK_BYTES);
    if (bytes.length === 0) break;
    restoring.push(bytes);
    offset += bytes.length;
  }
  const { machine, configuration } = restoring.finishStateMachine();
  return { machine, snapshot: { name, last, configuration, bytes: offset } };
}

/**
 * Rewrites a snapshot under its own name.
 *
 * SAFETY: call this before relying on a snapshot that the WAL does not mention. If its directory
 * sync failed, the name exists only in the cache and no later sync will write it. The rename of a
 * new copy is a new change and does get synced. A crash leaves one of two identical files (Rebello
 * et al., ATC 2020; see `rewriteUnsyncedTail`).
 *
 * @throws disk errors, which lose no data
 */
export async function rewriteSnapshot(disk: Disk, { name, bytes }: StoredSnapshot): Promise<void> {
  const part = new TemporarySnapshotFile(disk, partialSnapshotName('renewed', 1));
  while (part.bytes < bytes) {
    const read = await disk.readAt(name, part.bytes, READ_CHUNK_BYTES);
    assert(read.length > 0, 'the snapshot file must not shrink during startup');
    part.append(read);
    if (part.isUnsyncedLimitReached) await part.sync();
  }
  await part.syncAndRename(name);
}

/** Builds a state machine incrementally from the bytes of a snapshot. */
export class SnapshotRestorer {
  readonly #rows: ReturnType<typeof StateMachine.createRestorer>;
  readonly #reader: SnapshotReader;
  #configuration: Configuration | undefined;

  /** @param last - the position that the snapshot header must name */
  constructor({ clusterId, stateRules }: SnapshotRestoreOptions, last: LogPosition) {
    this.#rows = StateMachine.createRestorer(stateRules);
    this.#reader = new SnapshotReader({
      onHead: (head) => {
        if (head.clusterId !== clusterId) {
          throw new DecodeError(
            `the snapshot belongs to cluster ${head.clusterId}, not ${clusterId}`,
          );
        }
        if (head.last.index !== last.index || head.last.term !== last.term) {
          throw new DecodeError(
            `the snapshot header names a different last entry: ${head.last.index} of term ${head.last.term}`,
          );
        }
        this.#configuration = head.configuration;
      },
      onState: (rows) => this.#rows.push(rows),
    });
  }

  push(bytes: Uint8Array): void {
    this.#reader.push(bytes);
  }

  /** @throws CorruptSnapshotError if the snapshot is incomplete */
  finishStateMachine(): { readonly machine: StateMachine; readonly configuration: Configuration } {
    this.#reader.requireEndRecord();
    try {
      if (this.#configuration === undefined) throw new DecodeError('the snapshot has no header');
      return { machine: this.#rows.finish(), configuration: this.#configuration };
    } catch (cause) {
      if (!(cause instanceof DecodeError)) throw cause;
      throw new CorruptSnapshotError(cause.message, { cause });
    }
  }
}
