import { ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { readConfiguration, writeConfiguration } from '../core/configuration-codec.ts';
import { LOG_START } from '../core/log.ts';
import type { DataDirectoryIdentity } from '../core/rules.ts';
import {
  type Entry,
  type HardState,
  type LogIndex,
  logIndex,
  type LogPosition,
  nodeId,
  toTerm,
  type Configuration,
} from '../core/types.ts';
import { readEntry, readLogPosition, writeEntry, writeLogPosition } from './codec.ts';

/** The owner of a WAL. A node refuses to start from another node's directory. */
export type WalIdentity = DataDirectoryIdentity;

/** The records that one call of `persist` makes durable atomically. */
export interface AtomicWalUpdate {
  readonly hardState?: HardState | undefined;
  /** The new log base. A snapshot covers the entries up to it. */
  readonly base?: LogPosition | undefined;
  /** Whether all stored entries are discarded, including those after the base. */
  readonly isReplaced?: boolean;
  /** The configuration in effect at the log base. */
  readonly configuration?: Configuration | undefined;
  /** Consecutive entries, which replace the stored log from the first index on. */
  readonly entries?: readonly Entry[];
  /** Whether the node may have lost an earlier directory. See `EmptyDiskVotingGuard`. */
  readonly isNewcomer?: boolean;
  /** The promised vote refusal period. See `RestoredState`. */
  readonly patienceNs?: number | undefined;
}

/** The state at the start of a segment, which allows earlier segments to be removed. */
export interface SegmentStartState {
  readonly identity: WalIdentity;
  readonly hardState: HardState;
  /** The configuration in effect at the log base, if known. */
  readonly configuration: Configuration | undefined;
  /** The last log position before this segment. */
  readonly last: LogPosition;
  readonly isNewcomer: boolean;
  readonly patienceNs: number | undefined;
}

const IDENTITY_RECORD_TAG = 1;
const HARD_STATE_RECORD_TAG = 2;
const ENTRY_RECORD_TAG = 3;
const LOG_BASE_RECORD_TAG = 4;
const CONFIGURATION_RECORD_TAG = 5;
const PREVIOUS_POSITION_RECORD_TAG = 6;
const LOG_RESET_RECORD_TAG = 7;
const NEWCOMER_FLAG_RECORD_TAG = 8;
const VOTE_REFUSAL_PERIOD_TAG = 9;

/** A placeholder for the term of an entry in a removed segment. No real term is this high. */
const REMOVED_ENTRY_TERM = toTerm(Number.MAX_SAFE_INTEGER);

export const FRESH_HARD_STATE: HardState = { term: toTerm(0), votedFor: undefined };

/** Writes the owner record, which starts the first segment and every segment head. */
export function writeOwnerRecord(writer: ByteWriter, { clusterId, node }: WalIdentity): void {
  writer.u8(IDENTITY_RECORD_TAG).text(clusterId).text(node);
}

export function writeSegmentHeader(writer: ByteWriter, head: SegmentStartState): void {
  const { identity, hardState, configuration, last, isNewcomer, patienceNs } = head;
  writeOwnerRecord(writer, identity);
  writeHardState(writer, hardState);
  if (configuration !== undefined) {
    writeConfiguration(writer.u8(CONFIGURATION_RECORD_TAG), configuration);
  }
  writeLogPosition(writer.u8(PREVIOUS_POSITION_RECORD_TAG), last);
  writeNewcomerFlag(writer, isNewcomer);
  if (patienceNs !== undefined) writeVoteRefusalPeriod(writer, patienceNs);
}

function writeVoteRefusalPeriod(writer: ByteWriter, patienceNs: number): void {
  writer.u8(VOTE_REFUSAL_PERIOD_TAG).u53(patienceNs);
}

function writeNewcomerFlag(writer: ByteWriter, isNewcomer: boolean): void {
  writer.u8(NEWCOMER_FLAG_RECORD_TAG).u8(isNewcomer ? 1 : 0);
}

function writeHardState(writer: ByteWriter, hardState: HardState): void {
  writer
    .u8(HARD_STATE_RECORD_TAG)
    .u53(hardState.term)
    .text(hardState.votedFor ?? '');
}

export function writeRecords(writer: ByteWriter, batch: readonly AtomicWalUpdate[]): void {
  for (const records of batch) {
    const { hardState, base, isReplaced, configuration, entries, isNewcomer, patienceNs } = records;
    if (isNewcomer !== undefined) writeNewcomerFlag(writer, isNewcomer);
    if (patienceNs !== undefined) writeVoteRefusalPeriod(writer, patienceNs);
    if (hardState !== undefined) writeHardState(writer, hardState);
    if (base !== undefined) {
      writer.u8(isReplaced === true ? LOG_RESET_RECORD_TAG : LOG_BASE_RECORD_TAG);
      writeLogPosition(writer, base);
    }
    if (configuration !== undefined) {
      writeConfiguration(writer.u8(CONFIGURATION_RECORD_TAG), configuration);
    }
    for (const entry of entries ?? []) writeEntry(writer.u8(ENTRY_RECORD_TAG), entry);
  }
}

/** Whether the batch starts with a segment head, so that replay can start here. */
export function startsWithSegmentHead(payload: Uint8Array): boolean {
  return payload[0] === IDENTITY_RECORD_TAG;
}

/** The facts about a batch that decide how long its segment is needed. */
export interface BatchRetentionInfo {
  /** The highest entry index; 0 if the batch has no entries. */
  readonly maxIndex: number;
  /** Whether replay can start at this batch. */
  readonly hasHead: boolean;
  /** Whether the batch records a new log base. */
  readonly hasBase: boolean;
  /** Whether the batch discards all earlier entries. */
  readonly isReplaced: boolean;
}

/** The contents of a WAL, rebuilt by replaying its batches. */
export class WalContents {
  identity: WalIdentity | undefined;
  hardState: HardState = FRESH_HARD_STATE;
  base: LogPosition = LOG_START;
  configuration: Configuration | undefined;
  entries: Entry[] = [];
  /** Version 1 did not record this. */
  isNewcomer = false;
  /** Older versions did not record this. */
  patienceNs: number | undefined;
  /** The last index in removed segments that is not yet known to be covered by a snapshot. */
  missingUpTo: LogIndex = logIndex(0);

  get last(): LogPosition {
    return this.entries.at(-1) ?? this.base;
  }

  /** @throws DecodeError if the batch does not continue the batches replayed so far */
  replay(payload: Uint8Array): BatchRetentionInfo {
    const reader = new ByteReader(payload);
    const found = {
      maxIndex: 0,
      hasHead: startsWithSegmentHead(payload),
      hasBase: false,
      isReplaced: false,
    };
    while (reader.remaining > 0) {
      const kind = reader.u8();
      if (kind === LOG_BASE_RECORD_TAG || kind === LOG_RESET_RECORD_TAG) found.hasBase = true;
      if (kind === LOG_RESET_RECORD_TAG) Object.assign(found, { isReplaced: true, maxIndex: 0 });
      const index = this.#replayRecord(kind, reader);
      if (index > found.maxIndex) found.maxIndex = index;
    }
    return found;
  }

  /** Returns the index if the record is an entry, and 0 otherwise. */
  #replayRecord(kind: number, reader: ByteReader): number {
    switch (kind) {
      case IDENTITY_RECORD_TAG:
        this.identity = { clusterId: reader.text(), node: nodeId(reader.text()) };
        return 0;
      case HARD_STATE_RECORD_TAG: {
        const at = toTerm(reader.u53());
        const vote = reader.text();
        this.hardState = { term: at, votedFor: vote === '' ? undefined : nodeId(vote) };
        return 0;
      }
      case ENTRY_RECORD_TAG: {
        const entry = readEntry(reader);
        this.#replayEntry(entry);
        return entry.index;
      }
      case LOG_BASE_RECORD_TAG:
        this.#replayLogBaseRecord(readLogPosition(reader));
        return 0;
      case LOG_RESET_RECORD_TAG:
        this.base = readLogPosition(reader);
        this.entries = [];
        this.missingUpTo = logIndex(0);
        return 0;
      case CONFIGURATION_RECORD_TAG:
        this.configuration = readConfiguration(reader);
        return 0;
      case NEWCOMER_FLAG_RECORD_TAG:
        this.isNewcomer = reader.u8() === 1;
        return 0;
      case VOTE_REFUSAL_PERIOD_TAG:
        this.patienceNs = reader.u53();
        return 0;
      case PREVIOUS_POSITION_RECORD_TAG:
        this.#replayPreviousPosition(readLogPosition(reader));
        return 0;
      default:
        throw new DecodeError(`unknown record kind ${kind}`);
    }
  }

  #replayEntry(entry: Entry): void {
    if (entry.index === 0) throw new DecodeError('invalid entry index 0');
    const at = entry.index - this.base.index - 1;
    if (at < 0 && this.missingUpTo > 0) {
      // The entry overwrote part of the missing range.
      this.missingUpTo = logIndex(entry.index - 1);
      this.base =
        entry.index === 1 ? LOG_START : { index: this.missingUpTo, term: REMOVED_ENTRY_TERM };
      this.entries = [entry];
      return;
    }
    if (at < 0) return;
    if (at > this.entries.length)
      throw new DecodeError(`entry ${entry.index} leaves a gap in the log`);
    if (at < this.entries.length) this.entries.length = at;
    this.entries.push(entry);
  }

  #replayLogBaseRecord(base: LogPosition): void {
    // This base is from an earlier compaction than the one that removed the preceding segments.
    if (base.index < this.base.index) return;
    const at = base.index - this.base.index;
    const found = at === 0 ? this.base : this.entries[at - 1];
    if (found?.term !== base.term && found?.term !== REMOVED_ENTRY_TERM) {
      throw new DecodeError(`the log does not contain entry ${base.index} of term ${base.term}`);
    }
    this.entries = this.entries.slice(at);
    this.base = base;
    this.missingUpTo = logIndex(0);
  }

  /** Replays the position in a segment head, which must match the end of the log so far. */
  #replayPreviousPosition(last: LogPosition): void {
    const isFirst = this.base.index === 0 && this.entries.length === 0 && last.index > 0;
    if (isFirst) {
      this.base = last;
      this.missingUpTo = last.index;
    } else if (!this.#logEndsAt(last)) {
      throw new DecodeError(
        `the segment continues after entry ${last.index} of term ${last.term}, but the log ` +
          `ends with entry ${this.last.index} of term ${this.last.term}`,
      );
    }
  }

  #logEndsAt({ index, term: at }: LogPosition): boolean {
    const { last } = this;
    return index === last.index && (at === last.term || last.term === REMOVED_ENTRY_TERM);
  }
}
