import { assertNever } from '../../lib/assert.ts';
import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { readConfiguration, writeConfiguration } from '../core/configuration-codec.ts';
import {
  type Entry,
  type EntryKind,
  logIndex,
  type LogPosition,
  type Message,
  toTerm,
} from '../core/types.ts';

/** The entry format version. Every entry carries it, since entries outlive releases. */
const ENTRY_FORMAT_VERSION = 1;
const ENTRY_KINDS = ['noop', 'command', 'configuration'] as const satisfies readonly EntryKind[];
const HAS_CLIENT_FLAG = 1;

export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writer
    .u8(ENTRY_FORMAT_VERSION)
    .u8(ENTRY_KINDS.indexOf(entry.kind))
    .u8(entry.client === undefined ? 0 : HAS_CLIENT_FLAG)
    .u53(entry.index)
    .u53(entry.term);
  if (entry.client !== undefined) writer.u53(entry.client.id).u53(entry.client.sequence);
  writer.writeSizedBytes(entry.data);
}

export function readEntry(reader: ByteReader): Entry {
  const version = reader.u8();
  if (version !== ENTRY_FORMAT_VERSION)
    throw new DecodeError(`unknown entry format version ${version}`);
  const kindNumber = reader.u8();
  const kind = ENTRY_KINDS[kindNumber];
  if (kind === undefined) throw new DecodeError(`unknown entry kind ${kindNumber}`);
  const flags = reader.u8();
  const index = logIndex(reader.u53());
  const at = toTerm(reader.u53());
  if ((flags & HAS_CLIENT_FLAG) === 0)
    return { index, term: at, kind, data: reader.readSizedBytes() };
  const client = { id: reader.u53(), sequence: reader.u53() };
  return { index, term: at, kind, data: reader.readSizedBytes(), client };
}

/** Flags of an AppendEntries response. */
const APPEND_SUCCESS_FLAG = 1;
const HAS_VOTE_REFUSAL_PERIOD_FLAG = 2;

/** Flags of a RequestVote message. */
const PRE_VOTE_FLAG = 1;
const LEADER_TRANSFER_FLAG = 2;

const MESSAGE_TYPES = [
  'request-vote',
  'vote-response',
  'append-entries',
  'append-response',
  'timeout-now',
  'install-snapshot',
  'snapshot-response',
  'read-index',
  'read-index-response',
] as const satisfies readonly Message['type'][];

/** Encodes a message body. The enclosing frame carries the version, length and checksum. */
export function writeMessage(writer: ByteWriter, message: Message): void {
  writer.u8(MESSAGE_TYPES.indexOf(message.type)).u53(message.term);
  switch (message.type) {
    case 'request-vote':
      writer.u8(
        (message.preVote ? PRE_VOTE_FLAG : 0) +
          (message.transfer === true ? LEADER_TRANSFER_FLAG : 0),
      );
      writeLogPosition(writer, message.lastLog);
      break;
    case 'vote-response':
      writer.u8(Number(message.preVote)).u8(Number(message.granted));
      break;
    case 'append-entries':
      writeLogPosition(writer, message.prev);
      writer.u53(message.leaderCommit).u53(message.round).u32(message.entries.length);
      for (const entry of message.entries) writeEntry(writer, entry);
      break;
    case 'append-response': {
      const { round, result, patienceNs } = message;
      const successFlag = result.success ? APPEND_SUCCESS_FLAG : 0;
      writer
        .u53(round)
        .u8(successFlag + (patienceNs === undefined ? 0 : HAS_VOTE_REFUSAL_PERIOD_FLAG));
      if (patienceNs !== undefined) writer.u53(patienceNs);
      if (result.success) writer.u53(result.matchIndex);
      else writeLogPosition(writer.u53(result.prevIndex), result.hint);
      break;
    }
    case 'timeout-now':
      break;
    case 'install-snapshot':
      writeLogPosition(writer, message.last);
      writeConfiguration(writer, message.configuration);
      writer.u53(message.offset).writeSizedBytes(message.data).u8(Number(message.done));
      break;
    case 'snapshot-response':
      writeLogPosition(writer, message.last);
      writer.u53(message.nextOffset).u8(Number(message.isDamaged));
      break;
    case 'read-index':
      writer.u53(message.ask).u8(Number(message.lease));
      break;
    case 'read-index-response':
      writer
        .u53(message.ask)
        .u8(Number(message.lease))
        .u8(Number(message.readIndex !== undefined));
      if (message.readIndex !== undefined) writer.u53(message.readIndex);
      break;
    default:
      assertNever(message);
  }
}

/** @throws DecodeError if the bytes are not a valid encoded message */
export function readMessage(reader: ByteReader): Message {
  const type = MESSAGE_TYPES[reader.u8()];
  if (type === undefined) throw new DecodeError('unknown Raft message type');
  const at = toTerm(reader.u53());
  switch (type) {
    case 'request-vote': {
      const flags = reader.u8();
      if (flags > PRE_VOTE_FLAG + LEADER_TRANSFER_FLAG)
        throw new DecodeError(`invalid RequestVote flags ${flags}`);
      const preVote = (flags & PRE_VOTE_FLAG) !== 0;
      const lastLog = readLogPosition(reader);
      const isTransfer = (flags & LEADER_TRANSFER_FLAG) !== 0;
      return { type, term: at, preVote, lastLog, ...(isTransfer ? { transfer: true } : {}) };
    }
    case 'vote-response':
      return { type, term: at, preVote: readBoolean(reader), granted: readBoolean(reader) };
    case 'append-entries': {
      const prev = readLogPosition(reader);
      const leaderCommit = logIndex(reader.u53());
      const round = reader.u53();
      const entries = readEntries(reader, prev);
      if ((entries.at(-1)?.term ?? prev.term) > at)
        throw new DecodeError('an entry has a higher term than its message');
      return { type, term: at, prev, leaderCommit, round, entries };
    }
    case 'append-response': {
      const round = reader.u53();
      const flags = reader.u8();
      if (flags > APPEND_SUCCESS_FLAG + HAS_VOTE_REFUSAL_PERIOD_FLAG) {
        throw new DecodeError(`invalid AppendEntries response flags ${flags}`);
      }
      const patienceNs = (flags & HAS_VOTE_REFUSAL_PERIOD_FLAG) === 0 ? undefined : reader.u53();
      if ((flags & APPEND_SUCCESS_FLAG) !== 0) {
        const matchIndex = logIndex(reader.u53());
        return { type, term: at, round, result: { success: true, matchIndex }, patienceNs };
      }
      const prevIndex = logIndex(reader.u53());
      const hint = readLogPosition(reader);
      return { type, term: at, round, result: { success: false, prevIndex, hint }, patienceNs };
    }
    case 'timeout-now':
      return { type, term: at };
    case 'install-snapshot': {
      const last = readLogPosition(reader);
      const configuration = readConfiguration(reader);
      const offset = reader.u53();
      const data = reader.readSizedBytes();
      return { type, term: at, last, configuration, offset, data, done: readBoolean(reader) };
    }
    case 'snapshot-response': {
      const last = readLogPosition(reader);
      return { type, term: at, last, nextOffset: reader.u53(), isDamaged: readBoolean(reader) };
    }
    case 'read-index':
      return { type, term: at, ask: reader.u53(), lease: readBoolean(reader) };
    case 'read-index-response': {
      const [ask, lease] = [reader.u53(), readBoolean(reader)];
      const readIndex = readBoolean(reader) ? logIndex(reader.u53()) : undefined;
      return { type, term: at, ask, lease, readIndex };
    }
    default:
      return assertNever(type);
  }
}

function readEntries(reader: ByteReader, prev: LogPosition): Entry[] {
  const count = reader.u32();
  const entries: Entry[] = [];
  let before = prev;
  // The count is untrusted, so nothing is preallocated; reading past the end throws.
  for (let i = 0; i < count; i++) {
    const entry = readEntry(reader);
    if (entry.index !== before.index + 1)
      throw new DecodeError('entry indexes are not consecutive');
    if (entry.term < before.term) throw new DecodeError('entry terms decrease');
    entries.push(entry);
    before = entry;
  }
  return entries;
}

function readBoolean(reader: ByteReader): boolean {
  const flag = reader.u8();
  if (flag > 1) throw new DecodeError(`invalid boolean value ${flag}`);
  return flag === 1;
}

export function writeLogPosition(writer: ByteWriter, position: LogPosition): void {
  writer.u53(position.index).u53(position.term);
}

export function readLogPosition(reader: ByteReader): LogPosition {
  return { index: logIndex(reader.u53()), term: toTerm(reader.u53()) };
}
