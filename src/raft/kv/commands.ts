import { assertNever } from '../../lib/assert.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { readTransaction, type Transaction, writeTransaction } from './transaction.ts';
import {
  readInteger,
  readValue,
  type NullableStringValue,
  writeInteger,
  writeValue,
} from './value.ts';

/** A state machine command. Values, sets, queues and locks have separate key spaces. */
export type Command =
  | { readonly type: 'put'; readonly key: string; readonly value: string }
  | { readonly type: 'delete'; readonly key: string }
  /** Sets the value to `to` if it equals `from`. In both, null means an absent key. */
  | {
      readonly type: 'cas';
      readonly key: string;
      readonly from: NullableStringValue;
      readonly to: NullableStringValue;
    }
  /** Adds to a decimal integer value and returns the sum. An absent key counts as 0. */
  | { readonly type: 'incr'; readonly key: string; readonly by: number }
  /** Appends to the value and returns its length in UTF-16 units. An absent key counts as empty. */
  | { readonly type: 'append'; readonly key: string; readonly value: string }
  | Transaction
  /** Not applied if the set already contains the element. */
  | { readonly type: 'set-add'; readonly key: string; readonly element: string }
  /** Not applied if the set does not contain the element. */
  | { readonly type: 'set-remove'; readonly key: string; readonly element: string }
  | { readonly type: 'enqueue'; readonly key: string; readonly element: string }
  /** Returns the oldest element. On an empty queue it returns null and is not applied. */
  | { readonly type: 'dequeue'; readonly key: string }
  /** Returns a new, higher fencing token, or null (not applied) if the lock is held. */
  | {
      readonly type: 'acquire';
      readonly key: string;
      /** A label shown to readers of the lock. It grants no rights. */
      readonly owner: string;
      readonly ttlMs: number;
    }
  /** Resets the lock's TTL. Not applied unless `token` holds the lock. */
  | {
      readonly type: 'renew';
      readonly key: string;
      readonly token: number;
      readonly ttlMs: number;
    }
  /** Not applied unless `token` holds the lock. */
  | { readonly type: 'release'; readonly key: string; readonly token: number }
  /** Returns the session id. The session expires after `expiryMs` without activity. */
  | { readonly type: 'open-session'; readonly expiryMs: number }
  /** A keep-alive. Not applied if the session has expired. */
  | { readonly type: 'keep-session'; readonly id: number }
  /** Not applied if the session has expired. */
  | { readonly type: 'close-session'; readonly id: number };

export type CommandOf<T extends Command['type']> = Extract<Command, { readonly type: T }>;

/** The position in this list is the encoded type, so only append to it. */
const COMMAND_TYPES = [
  'put',
  'delete',
  'cas',
  'incr',
  'append',
  'txn',
  'set-add',
  'set-remove',
  'enqueue',
  'dequeue',
  'acquire',
  'renew',
  'release',
  'open-session',
  'keep-session',
  'close-session',
] as const satisfies readonly Command['type'][];

const writer = ByteWriter.shared();

/** The caller owns the returned bytes. */
export function encodeCommand(command: Command): Uint8Array {
  writeCommand(writer.discardPartialMessage(), command);
  return writer.takeMessage();
}

export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const command = readCommand(reader);
  reader.expectEnd();
  return command;
}

export function writeCommand(to: ByteWriter, command: Command): void {
  to.u8(COMMAND_TYPES.indexOf(command.type));
  switch (command.type) {
    case 'put':
    case 'append':
      to.text(command.key).text(command.value);
      break;
    case 'delete':
    case 'dequeue':
      to.text(command.key);
      break;
    case 'cas':
      to.text(command.key);
      writeValue(to, command.from);
      writeValue(to, command.to);
      break;
    case 'incr':
      writeInteger(to.text(command.key), command.by);
      break;
    case 'txn':
      writeTransaction(to, command);
      break;
    case 'set-add':
    case 'set-remove':
    case 'enqueue':
      to.text(command.key).text(command.element);
      break;
    case 'acquire':
      to.text(command.key).text(command.owner).u53(command.ttlMs);
      break;
    case 'renew':
      to.text(command.key).u53(command.token).u53(command.ttlMs);
      break;
    case 'release':
      to.text(command.key).u53(command.token);
      break;
    case 'open-session':
      to.u53(command.expiryMs);
      break;
    case 'keep-session':
    case 'close-session':
      to.u53(command.id);
      break;
    default:
      assertNever(command);
  }
}

export function readCommand(reader: ByteReader): Command {
  const type = COMMAND_TYPES[reader.u8()];
  if (type === undefined) throw new DecodeError('unknown command type');
  switch (type) {
    case 'put':
    case 'append':
      return { type, key: reader.text(), value: reader.text() };
    case 'delete':
    case 'dequeue':
      return { type, key: reader.text() };
    case 'cas':
      return { type, key: reader.text(), from: readValue(reader), to: readValue(reader) };
    case 'incr':
      return { type, key: reader.text(), by: readInteger(reader) };
    case 'txn':
      return readTransaction(reader);
    case 'set-add':
    case 'set-remove':
    case 'enqueue':
      return { type, key: reader.text(), element: reader.text() };
    case 'acquire':
      return { type, key: reader.text(), owner: reader.text(), ttlMs: reader.u53() };
    case 'renew':
      return { type, key: reader.text(), token: reader.u53(), ttlMs: reader.u53() };
    case 'release':
      return { type, key: reader.text(), token: reader.u53() };
    case 'open-session':
      return { type, expiryMs: reader.u53() };
    case 'keep-session':
    case 'close-session':
      return { type, id: reader.u53() };
    default:
      return assertNever(type);
  }
}
