import { assertNever } from '../../lib/assert.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { type NodeId, nodeId } from '../core/types.ts';
import { type Command, decodeCommand, encodeCommand } from '../kv/commands.ts';
import { type JsonResponseValue, readJsonValue, writeJsonValue } from '../kv/datum.ts';
import { readRefusalReason, type RefusalReason, writeRefusalReason } from '../kv/result.ts';
import { type ReadableDataStructure, READABLE_OBJECT_TYPES } from '../kv/state-machine.ts';

/**
 * The read consistency levels. `linearizable` uses ReadIndex. `stale` reads the local state.
 * `lease` is linearizable while clock drift stays within the configured bound (thesis §6.4.1), and
 * falls back to ReadIndex without a lease. The wire format encodes the position in this list.
 */
export const READ_CONSISTENCY_LEVELS = ['linearizable', 'stale', 'lease'] as const;
export type ReadConsistencyLevel = (typeof READ_CONSISTENCY_LEVELS)[number];

/** Identifies a write by its session and sequence number (thesis §6.3). */
export interface SessionSequenceNumber {
  /** The session id, which is the log index of the entry that opened the session. */
  readonly id: number;
  readonly sequence: number;
  /** The client has received the responses to all lower sequence numbers; 0 if not given. */
  readonly acknowledged: number;
}

export type Request =
  | {
      readonly type: 'command';
      readonly command: Command;
      /** Makes retries idempotent. A command without a session must not be sent twice. */
      readonly session?: SessionSequenceNumber;
    }
  | {
      readonly type: 'read';
      /** The type of the object to read. Defaults to `value`. */
      readonly of?: ReadableDataStructure;
      readonly key: string;
      readonly consistency: ReadConsistencyLevel;
    }
  /** Transfers leadership, by default to the most up-to-date voter, and returns the leader. */
  | { readonly type: 'transfer'; readonly to: NodeId | undefined };

/** The node that served a request, with its term and applied index. */
export interface ServingNodeInfo {
  readonly servedBy: NodeId;
  readonly term: number;
  readonly appliedIndex: number;
}

export type StoreResponse =
  | ({
      readonly type: 'ok';
      /** The value read or the command's result; null for an absent key and for most commands. */
      readonly value: JsonResponseValue;
      /** False if a command's condition did not hold; true for reads. */
      readonly applied: boolean;
    } & ServingNodeInfo)
  /**
   * This request had no effect, although an earlier one with the same sequence number may have had
   * one. A `reason` means that the state machine rejected it and would do so again.
   */
  | {
      readonly type: 'refused';
      readonly error: string;
      readonly reason?: RefusalReason;
      /** The leader to which the client is redirected. Never sent to a peer. */
      readonly leader?: NodeId;
    }
  /** The request may have taken effect or may still do so. */
  | { readonly type: 'unknown'; readonly error: string };

const REQUEST_TAGS = { command: 0, readValue: 1, read: 2, commandOfSession: 3, transfer: 4 };

export function writeRequest(writer: ByteWriter, request: Request): void {
  if (request.type === 'read') {
    const { of = 'value', key, consistency } = request;
    if (of === 'value') writer.u8(REQUEST_TAGS.readValue);
    else writer.u8(REQUEST_TAGS.read).u8(READABLE_OBJECT_TYPES.indexOf(of));
    writer.u8(READ_CONSISTENCY_LEVELS.indexOf(consistency)).text(key);
    return;
  }
  if (request.type === 'transfer') {
    writer.u8(REQUEST_TAGS.transfer).text(request.to ?? '');
    return;
  }
  const { session, command } = request;
  if (session === undefined) writer.u8(REQUEST_TAGS.command);
  else {
    writer.u8(REQUEST_TAGS.commandOfSession).u53(session.id).u53(session.sequence);
    writer.u53(session.acknowledged);
  }
  writer.writeSizedBytes(encodeCommand(command));
}

export function readRequest(reader: ByteReader): Request {
  const form = reader.u8();
  switch (form) {
    case REQUEST_TAGS.command:
      return { type: 'command', command: decodeCommand(reader.readLengthPrefixedView()) };
    case REQUEST_TAGS.transfer: {
      const to = reader.text();
      return { type: 'transfer', to: to === '' ? undefined : nodeId(to) };
    }
    case REQUEST_TAGS.commandOfSession: {
      const session = { id: reader.u53(), sequence: reader.u53(), acknowledged: reader.u53() };
      return { type: 'command', command: decodeCommand(reader.readLengthPrefixedView()), session };
    }
    case REQUEST_TAGS.readValue:
      return { type: 'read', ...readKeyAndConsistency(reader) };
    case REQUEST_TAGS.read: {
      const of = READABLE_OBJECT_TYPES[reader.u8()];
      if (of === undefined) throw new DecodeError('unknown object type in read request');
      return { type: 'read', of, ...readKeyAndConsistency(reader) };
    }
    default:
      throw new DecodeError(`unknown request type ${form}`);
  }
}

function readKeyAndConsistency(reader: ByteReader): {
  key: string;
  consistency: ReadConsistencyLevel;
} {
  const consistency = READ_CONSISTENCY_LEVELS[reader.u8()];
  if (consistency === undefined) throw new DecodeError('unknown read consistency');
  return { key: reader.text(), consistency };
}

const RESPONSE_TAGS = ['ok', 'refused', 'unknown', 'refused-with-reason'] as const;

export function writeResponse(writer: ByteWriter, answer: StoreResponse): void {
  if (answer.type === 'refused' && answer.reason !== undefined) {
    writeRefusalReason(writer.u8(RESPONSE_TAGS.indexOf('refused-with-reason')), answer.reason);
    writer.text(answer.error);
    return;
  }
  writer.u8(RESPONSE_TAGS.indexOf(answer.type));
  if (answer.type !== 'ok') {
    writer.text(answer.error);
    return;
  }
  writeJsonValue(writer, answer.value);
  writer.u8(Number(answer.applied)).text(answer.servedBy);
  writer.u53(answer.term).u53(answer.appliedIndex);
}

export function readResponse(reader: ByteReader): StoreResponse {
  const form = RESPONSE_TAGS[reader.u8()];
  switch (form) {
    case 'ok':
      return {
        type: form,
        value: readJsonValue(reader),
        applied: reader.u8() === 1,
        servedBy: nodeId(reader.text()),
        term: reader.u53(),
        appliedIndex: reader.u53(),
      };
    case 'refused':
    case 'unknown':
      return { type: form, error: reader.text() };
    case 'refused-with-reason': {
      const reason = readRefusalReason(reader);
      return { type: 'refused', reason, error: reader.text() };
    }
    case undefined:
      throw new DecodeError('unknown response type');
    default:
      return assertNever(form);
  }
}
