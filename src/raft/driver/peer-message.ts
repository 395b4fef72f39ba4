import { assertNever } from '../../lib/assert.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import type { Message } from '../core/types.ts';
import { readMessage, writeMessage } from './codec.ts';
import {
  type MembershipChangeResponse,
  type RequestedVoterSet,
  readMembershipChange,
  readChangeResponse,
  writeMembershipChange,
  writeChangeResponse,
} from './membership.ts';
import {
  type StoreResponse,
  readResponse,
  readRequest,
  type Request,
  writeResponse,
  writeRequest,
} from './requests.ts';

/** A message between nodes: a Raft message, or a forwarded request or its response. */
export type PeerMessage =
  | { readonly type: 'raft'; readonly message: Message }
  | { readonly type: 'forward'; readonly id: number; readonly request: Request }
  | { readonly type: 'answer'; readonly id: number; readonly answer: StoreResponse }
  | { readonly type: 'forward-change'; readonly id: number; readonly change: RequestedVoterSet }
  | {
      readonly type: 'change-answer';
      readonly id: number;
      readonly answer: MembershipChangeResponse;
    };

const PEER_MESSAGE_TYPES = [
  'raft',
  'forward',
  'answer',
  'forward-change',
  'change-answer',
] as const satisfies readonly PeerMessage['type'][];

const writer = ByteWriter.shared();

/** The caller owns the returned bytes. */
export function encodePeerMessage(peerMessage: PeerMessage): Uint8Array {
  writer.discardPartialMessage().u8(PEER_MESSAGE_TYPES.indexOf(peerMessage.type));
  switch (peerMessage.type) {
    case 'raft':
      writeMessage(writer, peerMessage.message);
      break;
    case 'forward':
      writeRequest(writer.u53(peerMessage.id), peerMessage.request);
      break;
    case 'answer':
      writeResponse(writer.u53(peerMessage.id), peerMessage.answer);
      break;
    case 'forward-change':
      writeMembershipChange(writer.u53(peerMessage.id), peerMessage.change);
      break;
    case 'change-answer':
      writeChangeResponse(writer.u53(peerMessage.id), peerMessage.answer);
      break;
    default:
      assertNever(peerMessage);
  }
  return writer.takeMessage();
}

/** @throws DecodeError if the bytes are not a valid encoded peer message */
export function decodePeerMessage(bytes: Uint8Array): PeerMessage {
  const type = PEER_MESSAGE_TYPES[bytes[0] ?? PEER_MESSAGE_TYPES.length];
  if (type === undefined) throw new DecodeError('unknown peer message type');
  const reader = new ByteReader(bytes, 1);
  const decoded = readPeerMessage(reader, type);
  reader.expectEnd();
  return decoded;
}

function readPeerMessage(reader: ByteReader, type: PeerMessage['type']): PeerMessage {
  switch (type) {
    case 'raft':
      return { type, message: readMessage(reader) };
    case 'forward':
      return { type, id: reader.u53(), request: readRequest(reader) };
    case 'answer':
      return { type, id: reader.u53(), answer: readResponse(reader) };
    case 'forward-change':
      return { type, id: reader.u53(), change: readMembershipChange(reader) };
    case 'change-answer':
      return { type, id: reader.u53(), answer: readChangeResponse(reader) };
    default:
      return assertNever(type);
  }
}
