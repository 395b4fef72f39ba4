import fc from 'fast-check';
import { defined } from '../../../lib/assert.ts';
import { encodeConfiguration } from '../../../raft/core/configuration-codec.ts';
import {
  type Entry,
  type EntryKind,
  logIndex,
  type LogPosition,
  type Message,
  nodeId,
  type Term,
  toTerm,
} from '../../../raft/core/types.ts';
import type { PeerMessage } from '../../../raft/driver/peer-message.ts';
import { READ_CONSISTENCY_LEVELS, type Request } from '../../../raft/driver/requests.ts';
import { SnapshotEncoder } from '../../../raft/driver/snapshot-format.ts';
import { StateMachine } from '../../../raft/kv/state-machine.ts';
import { encodeTimestampedCommand } from '../../../raft/kv/stamped-command.ts';
import { concatBytes } from './mutation.ts';

/** The log state of the node that receives a forged message. */
export interface ReceiverLogState {
  readonly term: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
}

/** Generates a number close to one of the node's log state, or an extreme one. */
type LogStateNumberPicker = (known: ReceiverLogState) => number;

const offset = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: -2, max: 2 }) },
  fc.integer({ min: -1000, max: 1000 }),
);
const far = fc.constantFrom(0, 1, 2 ** 31, 2 ** 32, 2 ** 52, Number.MAX_SAFE_INTEGER);
const clamp = (value: number): number => Math.min(Math.max(0, value), Number.MAX_SAFE_INTEGER);

function arbitraryNumberNear(
  ...fields: readonly (keyof ReceiverLogState)[]
): fc.Arbitrary<LogStateNumberPicker> {
  const nearby = fc.tuple(fc.constantFrom(...fields), offset).map(
    ([field, by]) =>
      (known: ReceiverLogState) =>
        clamp(known[field] + by),
  );
  const extreme = far.map((value) => () => value);
  return fc.oneof({ weight: 20, arbitrary: nearby }, extreme);
}

const nearTerm = arbitraryNumberNear('term');
const nearIndex = arbitraryNumberNear('firstIndex', 'lastIndex', 'commitIndex');
const small = fc.nat({ max: 3 });
const flag = fc.boolean();

const command = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.constant(
      encodeTimestampedCommand({
        timeMs: 5,
        acknowledged: 0,
        command: { type: 'put', key: 'k', value: 'v' },
      }),
    ),
  },
  fc.uint8Array({ maxLength: 12 }),
);
const configuration = fc
  .record({
    voters: fc.uniqueArray(fc.constantFrom('n1', 'n2', 'n3', 'n9'), { maxLength: 4 }),
    outgoing: fc.uniqueArray(fc.constantFrom('n1', 'n2', 'n3'), { maxLength: 3 }),
  })
  .map(({ voters, outgoing }) => ({
    voters: voters.map(nodeId),
    outgoing: outgoing.map(nodeId),
    learners: [],
    addresses: new Map(),
  }));

interface ForgedEntrySpec {
  readonly kind: EntryKind;
  readonly data: Uint8Array;
  readonly termDelta: number;
  readonly session: boolean;
}

function arbitraryEntryDraft(
  kind: EntryKind,
  data: fc.Arbitrary<Uint8Array>,
): fc.Arbitrary<ForgedEntrySpec> {
  return fc.record({ kind: fc.constant(kind), data, termDelta: fc.nat({ max: 1 }), session: flag });
}

const configurationData = fc.oneof(
  { weight: 4, arbitrary: configuration.map(encodeConfiguration) },
  fc.uint8Array({ maxLength: 8 }),
);
const entryDraft = fc.oneof(
  arbitraryEntryDraft('command', command),
  arbitraryEntryDraft('noop', fc.uint8Array({ maxLength: 2 })),
  arbitraryEntryDraft('configuration', configurationData),
);

function draftsToLogEntries(drafts: readonly ForgedEntrySpec[], prev: LogPosition): Entry[] {
  let at: number = prev.term;
  return drafts.map(({ kind, data, termDelta, session }, i) => {
    at = clamp(at + termDelta);
    const index = logIndex(clamp(prev.index + 1 + i));
    const client = session ? { client: { id: i, sequence: 1 } } : {};
    return { index, term: toTerm(at), kind, data, ...client };
  });
}

type ForgedMessageFactory = (known: ReceiverLogState) => PeerMessage;

const position = fc
  .tuple(nearIndex, nearTerm)
  .map(([index, at]) => (known: ReceiverLogState): LogPosition => ({
    index: logIndex(index(known)),
    term: toTerm(at(known)),
  }));

function forgeRaftMessage(
  at: LogStateNumberPicker,
  make: (known: ReceiverLogState, at: Term) => Message,
): ForgedMessageFactory {
  return (known) => ({ type: 'raft', message: make(known, toTerm(at(known))) });
}

const index = nearIndex.map((at) => (known: ReceiverLogState) => logIndex(at(known)));

const appendEntries = fc
  .tuple(nearTerm, position, index, nearTerm, fc.array(entryDraft, { maxLength: 6 }))
  .map(([at, prev, leaderCommit, round, drafts]) =>
    forgeRaftMessage(at, (known, own) => ({
      type: 'append-entries',
      term: own,
      prev: prev(known),
      leaderCommit: leaderCommit(known),
      round: round(known),
      entries: draftsToLogEntries(drafts, prev(known)),
    })),
  );

const responses = fc
  .tuple(nearTerm, flag, flag, nearTerm, index, position)
  .chain(([at, one, other, round, indexOf, hint]) =>
    fc.constantFrom(
      forgeRaftMessage(at, (_known, own) => ({
        type: 'vote-response',
        term: own,
        preVote: one,
        granted: other,
      })),
      forgeRaftMessage(at, (known, own) => ({
        type: 'append-response',
        term: own,
        round: round(known),
        result: one
          ? { success: true, matchIndex: indexOf(known) }
          : { success: false, prevIndex: indexOf(known), hint: hint(known) },
      })),
      forgeRaftMessage(at, (known, own) => ({
        type: 'snapshot-response',
        term: own,
        last: hint(known),
        nextOffset: round(known),
        isDamaged: other,
      })),
    ),
  );

const peerRequests = fc
  .tuple(nearTerm, flag, flag, position, configuration, far, fc.uint8Array({ maxLength: 40 }))
  .chain(([at, one, other, positionOf, members, offsetOf, data]) =>
    fc.constantFrom(
      forgeRaftMessage(at, (known, own) => ({
        type: 'request-vote',
        term: own,
        preVote: one,
        lastLog: positionOf(known),
        ...(other ? { transfer: true } : {}),
      })),
      forgeRaftMessage(at, (_known, own) => ({ type: 'timeout-now', term: own })),
      forgeRaftMessage(at, (_known, own) => ({
        type: 'read-index',
        term: own,
        ask: offsetOf,
        lease: one,
      })),
      forgeRaftMessage(at, (known, own) => ({
        type: 'read-index-response',
        term: own,
        ask: offsetOf,
        readIndex: one ? positionOf(known).index : undefined,
        lease: other,
      })),
      forgeRaftMessage(at, (known, own) => ({
        type: 'install-snapshot',
        term: own,
        last: positionOf(known),
        configuration: members,
        offset: offsetOf,
        data,
        done: one,
      })),
    ),
  );

const EMPTY_STATE_SNAPSHOT = defined(
  new StateMachine().freeze().next(1024),
  'an empty state must still encode its header row',
);

/** Generates a snapshot of a state that never existed: all of it, or only its second half. */
const wholeSnapshots: fc.Arbitrary<ForgedMessageFactory> = fc
  .tuple(
    nearTerm,
    position,
    configuration,
    fc.oneof(
      { weight: 3, arbitrary: fc.constant([EMPTY_STATE_SNAPSHOT]) },
      fc.array(fc.uint8Array({ maxLength: 20 }), { maxLength: 2 }),
    ),
    fc.oneof({ weight: 4, arbitrary: fc.constant(true) }, fc.constant(false)),
  )
  .map(([at, positionOf, members, rows, isWhole]) =>
    forgeRaftMessage(at, (known, own) => {
      const last = positionOf(known);
      const writer = new SnapshotEncoder();
      const chunks = [writer.encodeHeader({ clusterId: 'test', last, configuration: members })];
      for (const row of rows) chunks.push(writer.encodeStateRecordHeader(row), row);
      chunks.push(writer.encodeEnd());
      const bytes = concatBytes(...chunks);
      const offset = isWhole ? 0 : Math.floor(bytes.length / 2);
      return {
        type: 'install-snapshot',
        term: own,
        last,
        configuration: members,
        offset,
        data: bytes.subarray(offset),
        done: true,
      };
    }),
  );

const request: fc.Arbitrary<Request> = fc.oneof(
  fc.constant({
    type: 'command' as const,
    command: { type: 'put' as const, key: 'k', value: 'v' },
  }),
  fc.record({
    type: fc.constant('command' as const),
    command: fc.constant({ type: 'delete' as const, key: 'k' }),
    session: fc.record({ id: far, sequence: far, acknowledged: far }),
  }),
  fc.record({
    type: fc.constant('read' as const),
    key: fc.constant('k'),
    consistency: fc.constantFrom(...READ_CONSISTENCY_LEVELS),
  }),
  fc.record({
    type: fc.constant('transfer' as const),
    to: fc.constantFrom(nodeId('n2'), nodeId('nobody'), undefined),
  }),
);

const requests: fc.Arbitrary<ForgedMessageFactory> = fc.oneof(
  fc.tuple(far, request).map(([id, forwarded]): ForgedMessageFactory => () => ({
    type: 'forward',
    id,
    request: forwarded,
  })),
  fc.tuple(far, small).map(([id, kind]): ForgedMessageFactory => () => ({
    type: 'answer',
    id,
    answer: kind === 0 ? { type: 'unknown', error: 'so' } : { type: 'refused', error: 'so' },
  })),
);

const memberships: fc.Arbitrary<ForgedMessageFactory> = fc.oneof(
  fc.tuple(far, configuration).map(([id, { voters }]): ForgedMessageFactory => () => ({
    type: 'forward-change',
    id,
    change: { voters, addresses: new Map([[nodeId('n9'), 'nowhere:1']]) },
  })),
  fc.tuple(far, small).map(([id, kind]): ForgedMessageFactory => (known) => ({
    type: 'change-answer',
    id,
    answer: kind === 0 ? { type: 'ok', index: known.lastIndex } : { type: 'unknown', error: 'so' },
  })),
);

/** Generates Byzantine peer messages. Each can be encoded, and most are plausible. */
export const forgedMessage: fc.Arbitrary<ForgedMessageFactory> = fc.oneof(
  { weight: 4, arbitrary: appendEntries },
  { weight: 2, arbitrary: responses },
  { weight: 2, arbitrary: peerRequests },
  wholeSnapshots,
  requests,
  memberships,
);
