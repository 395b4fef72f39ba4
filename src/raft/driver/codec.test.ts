import { expect, test } from 'vitest';
import { DecodeError } from '../../lib/bytes.ts';
import { makeConfiguration, NO_CONFIGURATION } from '../core/configuration.ts';
import {
  type AppendEntries,
  type Entry,
  type InstallSnapshot,
  logIndex,
  type Message,
  nodeId,
  toTerm,
  type Configuration,
} from '../core/types.ts';
import { checkPeerMessage, TERM_OR_INDEX_MAX } from './peer-check.ts';
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from './peer-message.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const BEYOND = logIndex(TERM_OR_INDEX_MAX + 1);

function entry(index: number, at: number): Entry {
  return { index: logIndex(index), term: toTerm(at), kind: 'noop', data: new Uint8Array(0) };
}

function append(at: number, ...entries: readonly Entry[]): AppendEntries {
  return {
    type: 'append-entries',
    term: toTerm(at),
    prev: { index: logIndex(4), term: toTerm(2) },
    leaderCommit: logIndex(4),
    round: 1,
    entries,
  };
}

function install(configuration: Configuration, lastTerm = 3): InstallSnapshot {
  const last = { index: logIndex(9), term: toTerm(lastTerm) };
  const data = Uint8Array.of(1);
  return {
    type: 'install-snapshot',
    term: toTerm(3),
    last,
    configuration,
    offset: 0,
    data,
    done: false,
  };
}

const raft = (message: Message): PeerMessage => ({ type: 'raft', message });
const simple = makeConfiguration([n1, n2]);
const decodeError = (keyTerm: string): Error =>
  expect.objectContaining({ name: 'DecodeError', message: expect.stringContaining(keyTerm) });

test.each<[string, Message]>([
  ['not consecutive', append(3, entry(6, 2))],
  ['not consecutive', append(3, entry(5, 2), entry(5, 2))],
  ['terms decrease', append(3, entry(5, 1))],
  ['higher term', append(3, entry(5, 4))],
  ['higher term', append(1)],
  ['no voter', install({ ...NO_CONFIGURATION, outgoing: [n1] })],
  ['learner', install({ ...simple, learners: [n2] })],
  ['twice', install({ ...simple, voters: [n1, n1] })],
])('decoding rejects an inconsistent peer message: %s', (why, message) => {
  const bytes = encodePeerMessage(raft(message));
  expect(() => decodePeerMessage(bytes)).toThrow(decodeError(why));
});

/** Each case overwrites one byte of a valid message. */
test.each<[string, PeerMessage, number, number]>([
  ['message type', raft(append(3)), 1, 9],
  ['flags 4', raft({ ...requestVote(), preVote: false }), 10, 4],
  [
    'value 2',
    raft({ type: 'vote-response', term: toTerm(3), preVote: true, granted: true }),
    10,
    2,
  ],
  ['entry format version 2', raft(append(3, entry(5, 2))), 46, 2],
  ['entry kind 3', raft(append(3, entry(5, 2))), 47, 3],
  ['configuration format version 2', raft(install(simple)), 26, 2],
  [
    'object type',
    {
      type: 'forward',
      id: 1,
      request: { type: 'read', of: 'lock', key: 'l', consistency: 'stale' },
    },
    10,
    9,
  ],
  [
    'consistency',
    { type: 'forward', id: 1, request: { type: 'read', key: 'l', consistency: 'stale' } },
    10,
    3,
  ],
  ['response type', { type: 'change-answer', id: 1, answer: { type: 'ok', index: 5 } }, 9, 3],
])('decoding rejects a peer message with an unknown %s', (why, message, at, value) => {
  const bytes = encodePeerMessage(message);
  expect(decodePeerMessage(bytes)).toEqual(message);
  bytes[at] = value;
  expect(() => decodePeerMessage(bytes)).toThrow(decodeError(why));
});

function requestVote(): Extract<Message, { readonly type: 'request-vote' }> {
  const lastLog = { index: logIndex(4), term: toTerm(2) };
  return { type: 'request-vote', preVote: true, term: toTerm(3), lastLog };
}

test('the preVote and transfer flags of RequestVote are encoded independently', () => {
  for (const message of [
    requestVote(),
    { ...requestVote(), transfer: true as const },
    { ...requestVote(), preVote: false, transfer: true as const },
    { ...requestVote(), preVote: false },
  ]) {
    expect(decodePeerMessage(encodePeerMessage(raft(message)))).toEqual(raft(message));
  }
});

test('an AppendEntries response with unknown flags is rejected', () => {
  const result = { success: true, matchIndex: logIndex(4) } as const;
  const answer = {
    type: 'append-response',
    term: toTerm(3),
    round: 1,
    result,
    patienceNs: 5,
  } as const;
  const bytes = encodePeerMessage(raft(answer));
  expect(decodePeerMessage(bytes)).toEqual(raft(answer));
  // The flags follow the two type bytes, the term and the round.
  const flagsAt = 18;
  expect(bytes[flagsAt]).toBe(3);
  expect(() => decodePeerMessage(bytes.with(flagsAt, 7))).toThrow(decodeError('flags 7'));
});

test('a forwarded membership change keeps the addresses of its new members', () => {
  const change = { voters: [n1, n2], addresses: new Map([[n2, 'host:7102']]) };
  const message: PeerMessage = { type: 'forward-change', id: 7, change };
  expect(decodePeerMessage(encodePeerMessage(message))).toEqual(message);
});

test('a peer term is accepted up to 2^52 and rejected above', () => {
  const timeoutNow = (at: number): Message => ({ type: 'timeout-now', term: toTerm(at) });
  expect(() => checkPeerMessage(timeoutNow(TERM_OR_INDEX_MAX))).not.toThrow();
  expect(() => checkPeerMessage(timeoutNow(TERM_OR_INDEX_MAX + 1))).toThrow(DecodeError);
});

test.each<[string, Message]>([
  [
    'the last index of a snapshot',
    { ...install(simple), last: { index: BEYOND, term: toTerm(3) } },
  ],
  [
    'a read index',
    { type: 'read-index-response', term: toTerm(3), ask: 1, readIndex: BEYOND, lease: false },
  ],
  ['an entry index', append(3, { ...entry(5, 2), index: BEYOND })],
  ['the previous index of an append', { ...append(3), prev: { index: BEYOND, term: toTerm(2) } }],
])('a peer message is rejected if %s exceeds 2^52', (_, message) => {
  expect(() => checkPeerMessage(message)).toThrow(decodeError(`index ${BEYOND}`));
});

test('a missing read index is valid, but trailing bytes and unknown message types are rejected', () => {
  const refused = { type: 'read-index-response', term: toTerm(3), ask: 1, lease: false } as const;
  expect(() => checkPeerMessage({ ...refused, readIndex: undefined })).not.toThrow();
  const bytes = encodePeerMessage(raft(append(3)));
  expect(() => decodePeerMessage(Uint8Array.of(...bytes, 0))).toThrow(DecodeError);
  expect(() => decodePeerMessage(bytes.with(0, 9))).toThrow(decodeError('peer message type'));
});

test('a snapshot from a future term or without voters is rejected (§7)', () => {
  expect(() => checkPeerMessage(install(simple))).not.toThrow();
  expect(() => checkPeerMessage(install(simple, 4))).toThrow(decodeError('higher term'));
  expect(() => checkPeerMessage(install(NO_CONFIGURATION))).toThrow(decodeError('no voter'));
});
