import { expect, test } from 'vitest';
import { TIMEOUT_MESSAGE } from '../../raft/driver/pending.ts';
import { makeConfiguration } from '../../raft/core/configuration.ts';
import { LOG_START } from '../../raft/core/log.ts';
import {
  type Entry,
  type RaftCoreInput,
  logIndex,
  type Message,
  type NodeId,
  nodeId,
  type Ready,
  toTerm,
} from '../../raft/core/types.ts';
import type { Command } from '../../raft/kv/commands.ts';
import type { ApplyOutcome } from '../../raft/kv/state-machine.ts';
import { encodeTimestampedCommand } from '../../raft/kv/stamped-command.ts';
import type { StoreResponse } from '../../raft/driver/requests.ts';
import { makeCoverageObserver, findUnreachedCounters, zeroCounts } from './coverage.ts';
import { COVERAGE_NAMES, type CoverageName } from './names.ts';
import {
  commandEntry,
  makeHardState,
  logFromTerms,
} from '../invariants/testing/scripted-cluster.ts';

const nodes = ['n1', 'n2', 'n3'].map(nodeId);
const [n1, n2] = [nodeId('n1'), nodeId('n2')];

/** Feeds synthetic steps of three nodes to a coverage observer. */
class CoverageFixture {
  readonly coverage = makeCoverageObserver({ nodes });
  readonly #last = new Map<NodeId, Ready>();

  constructor() {
    for (const node of nodes) this.start(node, 1);
  }

  start(
    node: NodeId,
    incarnation: number,
    entries: readonly Entry[] = [],
    tornBytes: number = 0,
  ): this {
    const configuration = makeConfiguration(nodes);
    const restored = { hardState: makeHardState(0), base: LOG_START, configuration, entries };
    this.coverage.onNodeStarted?.({ node, number: incarnation }, restored, tornBytes);
    return this;
  }

  /**
   * Reports a step. Role, term, leader and indexes default to those of the node's previous step.
   */
  step(node: NodeId, overrides: Partial<Ready>, inputs: readonly RaftCoreInput[] = []): this {
    const { role, term: at, leader, commitIndex, lastIndex } = this.#last.get(node) ?? READY;
    const ready = { ...READY, role, term: at, leader, commitIndex, lastIndex, ...overrides };
    this.#last.set(node, ready);
    this.coverage.onRaftStep?.({ node, number: 1 }, inputs, ready);
    return this;
  }

  lead(node: NodeId, at: number): this {
    this.step(node, { role: 'candidate', term: toTerm(at), hardState: makeHardState(at, node) });
    return this.step(node, { role: 'leader', leader: node, messages: [append(n2, { at })] });
  }

  /** Returns the non-zero counters, except those in `but`. */
  counted(...but: readonly CoverageName[]): Partial<Record<CoverageName, number>> {
    const counts = this.coverage.counts();
    return Object.fromEntries(
      COVERAGE_NAMES.filter((name) => counts[name] > 0 && !but.includes(name)).map((name) => [
        name,
        counts[name],
      ]),
    );
  }
}

const READY: Ready = {
  hardState: undefined,
  entries: [],
  write: undefined,
  messages: [],
  messagesAfterSync: [],
  committed: [],
  accepted: [],
  refused: [],
  reads: [],
  refusedReads: [],
  transfers: [],
  transferee: undefined,
  changes: [],
  configuration: makeConfiguration(nodes),
  configurationIndex: logIndex(0),
  rejected: [],
  chunks: [],
  needSnapshot: [],
  role: 'follower',
  term: toTerm(0),
  leader: undefined,
  commitIndex: logIndex(0),
  firstIndex: logIndex(1),
  lastIndex: logIndex(0),
  deadlineNs: 0,
};

function append(
  to: NodeId,
  what: { at: number; prev?: number; entries?: readonly Entry[]; round?: number },
) {
  const { at, prev = 0, entries = [], round = 0 } = what;
  const message = {
    type: 'append-entries',
    term: toTerm(at),
    prev: { index: logIndex(prev), term: toTerm(prev === 0 ? 0 : at) },
    entries,
    leaderCommit: logIndex(0),
    round,
  } as const;
  return { to, message };
}

function response(success: boolean, at: number): Message {
  const refused = { success: false, prevIndex: logIndex(3), hint: LOG_START } as const;
  const result = success ? ({ success: true, matchIndex: logIndex(1) } as const) : refused;
  return { type: 'append-response', term: toTerm(at), round: 0, result };
}

function voteRequest(preVote: boolean, at: number, last: { index: number; term: number }): Message {
  const lastLog = { index: logIndex(last.index), term: toTerm(last.term) };
  return { type: 'request-vote', preVote, term: toTerm(at), lastLog };
}

function refusal(preVote: boolean, at: number): Message {
  return { type: 'vote-response', preVote, term: toTerm(at), granted: false };
}

const from = (node: NodeId, message: Message): RaftCoreInput => ({
  type: 'message',
  from: node,
  message,
});

const ELECTED: readonly CoverageName[] = ['election-started', 'election-won'];

test('coverage counts lost and won elections and leader step-downs (§5.2, thesis §6.2)', () => {
  const seen = new CoverageFixture();
  const preVote = { to: n2, message: voteRequest(true, 1, { index: 0, term: 0 }) };
  seen.step(n1, { role: 'pre-candidate', messages: [preVote] });
  seen
    .step(n1, { messages: [preVote] })
    .lead(n1, 1)
    .step(n1, { role: 'follower' });
  seen.lead(n1, 2).step(n1, { role: 'follower', term: toTerm(3) });
  expect(seen.counted()).toEqual({
    'pre-vote-started': 2,
    'pre-vote-failed': 1,
    'election-started': 2,
    'election-won': 2,
    'stepped-down-without-quorum': 1,
    'stepped-down-for-higher-term': 1,
  });
});

test('coverage counts a split vote when two candidates fail, and a candidate that yields (§5.2)', () => {
  const seen = new CoverageFixture();
  for (const node of nodes) {
    seen.step(node, { role: 'candidate', term: toTerm(4), hardState: makeHardState(4, node) });
  }
  seen.step(n1, { role: 'pre-candidate' }).step(n2, { role: 'pre-candidate' });
  seen.step(nodeId('n3'), { role: 'follower', leader: n1 });
  expect(seen.counted('election-started')).toEqual({
    'election-failed': 2,
    'split-vote': 1,
    'candidate-gave-way': 1,
  });
});

test.each([
  ['pre-vote-refused-older-log', voteRequest(true, 3, { index: 1, term: 1 })],
  ['pre-vote-refused-disturbance', voteRequest(true, 3, { index: 9, term: 2 })],
  ['vote-refused-older-term', voteRequest(false, 1, { index: 9, term: 1 })],
  ['vote-refused-disturbance', voteRequest(false, 3, { index: 9, term: 2 })],
  ['vote-refused-given-already', voteRequest(false, 2, { index: 9, term: 2 })],
] as const)('coverage counts a rejected vote as %s (§5.4.1, §6, thesis §9.6)', (name, message) => {
  const seen = new CoverageFixture().start(n1, 1, logFromTerms(1, 2));
  seen.step(n1, { term: toTerm(2), hardState: makeHardState(2, 'n3') });
  const { preVote } = message as { preVote: boolean };
  const answer = { to: n2, message: refusal(preVote, 2) };
  seen.step(n1, { messagesAfterSync: [answer] }, [from(n2, message)]);
  const expected = preVote ? { 'pre-vote-refused': 1, [name]: 1 } : { [name]: 1 };
  expect(seen.counted()).toEqual(expected);
});

test('coverage attributes a rejected vote to an outdated log if the voter has not voted (§5.4.1)', () => {
  const seen = new CoverageFixture().start(n1, 1, logFromTerms(1, 2)).step(n1, { term: toTerm(3) });
  const answer = { to: n2, message: refusal(false, 3) };
  const voteInput = from(n2, voteRequest(false, 3, { index: 9, term: 1 }));
  seen.step(n1, { messagesAfterSync: [answer] }, [voteInput]);
  expect(seen.counted()).toEqual({ 'vote-refused-older-log': 1 });
});

test('coverage counts truncating, rejected, repeated and stale appends at a follower (§5.3)', () => {
  const seen = new CoverageFixture()
    .start(n1, 1, logFromTerms(1, 1, 1))
    .step(n1, { term: toTerm(2) });
  const repeated = append(n1, { at: 2, entries: logFromTerms(1, 1, 1) }).message;
  seen.step(n1, {}, [from(n2, repeated)]);
  seen.step(n1, {}, [from(n2, append(n1, { at: 2, entries: logFromTerms(1) }).message)]);
  seen.step(n1, {}, [from(n2, append(n1, { at: 1 }).message)]);
  const rejected = { to: n2, message: response(false, 2) };
  seen.step(n1, { messages: [rejected] }, [from(n2, append(n1, { at: 2, prev: 7 }).message)]);
  seen.step(n1, { entries: [commandEntry(2, 2)] });
  expect(seen.counted()).toEqual({
    'append-repeated': 1,
    'append-older': 1,
    'append-of-older-term': 1,
    'append-rejected': 1,
    'conflict-truncated': 1,
    'entry-truncated': 2,
  });
});

test("coverage counts a leader's batched, pipelined and probing appends (§5.3, thesis §10.2.1)", () => {
  const seen = new CoverageFixture().lead(n1, 1);
  seen.step(n1, { messages: [append(n2, { at: 1, entries: logFromTerms(1, 1) })] });
  seen.step(n1, { messages: [append(n2, { at: 1, entries: [commandEntry(3, 1)] })] });
  seen.step(n1, {}, [from(n2, response(true, 1))]);
  seen.step(n1, { messages: [append(n2, { at: 1, entries: [commandEntry(4, 1)] })] });
  seen.step(n1, {}, [from(n2, response(false, 1)), { type: 'disconnected', peer: n2 }]);
  expect(seen.counted(...ELECTED)).toEqual({
    'append-batched': 1,
    'append-pipelined': 1,
    'probe-after-rejection': 1,
    'probe-after-disconnection': 1,
  });
});

test('coverage counts the commit of an older-term entry only once across leaders (§5.4.2)', () => {
  const seen = new CoverageFixture().lead(n1, 2);
  seen.step(n1, { committed: logFromTerms(1, 2), commitIndex: logIndex(2) });
  seen.lead(n2, 3).step(n2, { committed: logFromTerms(1, 2, 3), commitIndex: logIndex(3) });
  expect(seen.counted(...ELECTED)).toEqual({ 'older-term-committed-with-newer': 1 });
});

test('coverage counts Figure 8 when a later leader replicates older entries to a majority (§5.4.2)', () => {
  const seen = new CoverageFixture().start(n1, 1, logFromTerms(1, 2)).lead(n1, 4);
  seen.step(n2, { term: toTerm(4), entries: logFromTerms(1, 2) });
  expect(seen.counted(...ELECTED)).toEqual({ 'figure-8': 2 });
});

test('coverage counts reads that wait for a commit, share a round or are rejected (§8, thesis §6.4)', () => {
  const seen = new CoverageFixture().lead(n1, 1);
  const read: RaftCoreInput = { type: 'read', id: 1 };
  seen.step(n1, {}, [read]);
  seen.step(n1, { messages: [append(n2, { at: 1, round: 1 })] }, [read]);
  seen.step(n1, { messages: [append(n2, { at: 1, round: 2 })] }, [read]);
  seen.step(n1, { role: 'follower', refusedReads: [1] }).step(n1, { refusedReads: [2] });
  expect(seen.counted(...ELECTED, 'stepped-down-without-quorum')).toEqual({
    'read-waited-for-own-commit': 1,
    'read-round-opened': 2,
    'read-round-joined': 1,
    'read-refused-leadership-lost': 1,
    'read-refused-leader-lost': 1,
  });
});

const readIndexRequest = (lease: boolean): Message => ({
  type: 'read-index',
  term: toTerm(1),
  ask: 8,
  lease,
});
const readIndexResponse = (lease: boolean, readIndex?: number): Message => ({
  type: 'read-index-response',
  term: toTerm(1),
  ask: 8,
  readIndex: readIndex === undefined ? undefined : logIndex(readIndex),
  lease,
});

test('coverage counts the read index requests of followers and their outcomes (thesis §6.4)', () => {
  const seen = new CoverageFixture().step(n2, { leader: n1 });
  seen.step(n2, { messages: [{ to: n1, message: readIndexRequest(false) }] });
  const confirmed = [1, 2].map((id) => ({ id, readIndex: logIndex(1) }));
  seen.step(n2, { reads: confirmed, commitIndex: logIndex(1), committed: [commandEntry(1, 1)] }, [
    from(n1, readIndexResponse(false, 1)),
  ]);
  seen.step(n2, { messages: [{ to: n1, message: readIndexResponse(false) }] }, [
    from(n1, readIndexRequest(false)),
  ]);
  expect(seen.counted()).toEqual({
    'read-index-asked': 1,
    'follower-read-served': 2,
    'read-index-batched': 1,
    'follower-read-committed': 1,
    'read-index-refused': 1,
  });
});

test('coverage counts lease reads and their fallback to a quorum round (thesis §6.4.1)', () => {
  const seen = new CoverageFixture().lead(n1, 1);
  const lease: RaftCoreInput = { type: 'read', id: 1, lease: true };
  const byLease = { id: 1, readIndex: logIndex(1), leaseEndNs: 9 };
  seen.step(n1, { reads: [byLease] }, [lease]);
  seen.step(n1, { messages: [{ to: n2, message: readIndexResponse(true, 1) }] }, [
    from(n2, readIndexRequest(true)),
  ]);
  seen.step(n1, { messages: [append(n2, { at: 1, round: 1 })] }, [lease]);
  seen.step(n1, { transferee: n2, messages: [append(n2, { at: 1, round: 2 })] }, [lease]);
  expect(seen.counted(...ELECTED)).toEqual({
    'lease-read-served': 1,
    'lease-read-at-follower': 1,
    'lease-lapsed-fell-back': 1,
    'lease-given-up': 1,
    'read-round-opened': 2,
  });
});

test('coverage counts completed, aborted and rejected leadership transfers (thesis §3.10)', () => {
  const seen = new CoverageFixture().lead(n1, 1);
  const wish = from(n1, { type: 'timeout-now', term: toTerm(1) });
  seen.step(n1, { transfers: [{ id: 1, type: 'refused', why: '' }] });
  seen.step(n1, { transferee: n2, refused: [4, 5] });
  seen.step(n1, { transferee: undefined, transfers: [{ id: 2, type: 'unknown', why: '' }] });
  seen.step(n1, { transferee: n2 }).step(n1, {
    transferee: undefined,
    transfers: [
      { id: 3, type: 'done', leader: n2 },
      { id: 4, type: 'done', leader: n1 },
    ],
  });
  seen.step(n2, { leader: n1, term: toTerm(1) }).step(n2, {}, [wish]);
  const voteRequest = {
    type: 'request-vote',
    preVote: false,
    term: toTerm(2),
    lastLog: LOG_START,
  } as const;
  const request = { ...voteRequest, transfer: true } as const;
  const stands = { role: 'candidate', term: toTerm(2), leader: undefined } as const;
  const messagesAfterSync = [{ to: n1, message: request }];
  seen.step(n2, { ...stands, hardState: makeHardState(2, n2), messagesAfterSync }, [wish]);
  seen.step(nodeId('n3'), { leader: n1, term: toTerm(1) });
  const granted = { ...refusal(false, 2), granted: true } as Message;
  const voted = { term: toTerm(2), hardState: makeHardState(2, n2), leader: undefined };
  const yes = { ...voted, messagesAfterSync: [{ to: n2, message: granted }] };
  seen.step(nodeId('n3'), yes, [from(n2, request)]);
  seen.step(n2, { role: 'leader', leader: n2 });
  expect(seen.counted()).toEqual({
    'election-started': 2,
    'election-won': 2,
    'vote-granted': 1,
    'proposal-refused': 2,
    'refused-while-transferring': 2,
    'transfer-refused': 1,
    'transfer-aborted': 1,
    'transfer-completed': 1,
    'timeout-now-late': 1,
    'transfer-vote-overrode': 1,
    'transfer-election-won': 1,
  });
});

test('coverage counts proposals that are rejected or replaced by another leader (§5.3)', () => {
  const seen = new CoverageFixture().lead(n1, 1);
  seen.step(n1, { accepted: [{ id: 1, index: logIndex(1), term: toTerm(1) }], refused: [2] });
  seen.coverage.onEntryApplied?.({ node: n1, number: 1 }, commandEntry(1, 2), undefined);
  expect(seen.counted(...ELECTED)).toEqual({ 'proposal-refused': 1, 'proposal-replaced': 1 });
});

test('coverage counts forwarded, timed-out and lost client requests', () => {
  const seen = new CoverageFixture().step(n2, { leader: n1 });
  const { coverage } = seen;
  const incarnation = { node: n2, number: 1 };
  const read = { type: 'read', key: 'k', consistency: 'linearizable' } as const;
  const write = {
    type: 'command',
    command: { type: 'put', key: 'k', value: 'v' },
  } as const;
  const late: StoreResponse = { type: 'refused', error: TIMEOUT_MESSAGE };
  coverage.onClientRequest?.(incarnation, 1, write);
  coverage.onClientResponse?.(incarnation, 1, late);
  coverage.onClientRequest?.({ node: n1, number: 1 }, 2, read);
  coverage.onClientResponse?.({ node: n1, number: 1 }, 2, late);
  coverage.onClientRequest?.(incarnation, 3, { ...read, consistency: 'stale' });
  const ok = { type: 'ok', value: null, applied: false } as const;
  coverage.onClientResponse?.(incarnation, 3, { ...ok, servedBy: n2, term: 1, appliedIndex: 1 });
  coverage.onClientRequest?.(incarnation, 4, write);
  coverage.onNodeStopped?.(incarnation, { type: 'killed' });
  expect(seen.counted()).toEqual({
    'request-forwarded': 2,
    'forwarded-answer-lost': 1,
    'request-without-leader': 1,
    'request-timed-out': 1,
    'request-lost-with-node': 1,
    killed: 1,
  });
});

test('coverage counts the effect of an entry once, even if several nodes apply it', () => {
  const seen = new CoverageFixture();
  const { coverage } = seen;
  const counted = (index: number, command: Command, applied: Partial<ApplyOutcome>): void => {
    const data = encodeTimestampedCommand({ timeMs: 0, acknowledged: 0, command });
    const result = { type: 'done', applied: true, value: null } as const;
    const whole = { result, isRepeated: false, expired: { sessions: 0, locks: 0 }, ...applied };
    for (const node of [n1, n2]) {
      coverage.onEntryApplied?.({ node, number: 1 }, { ...commandEntry(index, 1), data }, whole);
    }
  };
  const no = { result: { type: 'done', applied: false, value: null } } as const;
  const over = { result: { type: 'refused', reason: 'session', error: 'over' } } as const;
  const txn = { type: 'txn', compares: [], success: [], failure: [] } as const;
  const acquire = { type: 'acquire', key: 'k', owner: '', ttlMs: 1 } as const;
  counted(1, { type: 'open-session', expiryMs: 1 }, { expired: { sessions: 2, locks: 3 } });
  counted(2, txn, {});
  counted(3, txn, no);
  counted(4, acquire, {});
  counted(5, acquire, no);
  counted(6, { type: 'cas', key: 'k', from: null, to: null }, no);
  counted(7, acquire, { isRepeated: true });
  counted(8, txn, over);
  expect(seen.counted()).toEqual({
    'session-opened': 1,
    'session-expired': 2,
    'lock-expired': 3,
    'txn-succeeded': 1,
    'txn-failed-branch': 1,
    'lock-granted': 1,
    'lock-refused': 1,
    'cas-not-applied': 1,
    'duplicate-entry-applied-once': 1,
    'session-refused': 1,
  });
});

test('coverage counts a session retry that succeeds at another node (thesis §6.3)', () => {
  const seen = new CoverageFixture().step(n1, { leader: n1 }).step(n2, { leader: n2 });
  const { coverage } = seen;
  const session = { id: 7, sequence: 1, acknowledged: 0 };
  const what = { type: 'command', command: { type: 'delete', key: 'k' }, session } as const;
  const ok = { type: 'ok', value: null, applied: true, term: 1, appliedIndex: 9 } as const;
  coverage.onClientRequest?.({ node: n1, number: 1 }, 1, what);
  coverage.onClientRequest?.({ node: n2, number: 1 }, 1, what);
  coverage.onClientResponse?.({ node: n1, number: 1 }, 1, { ...ok, servedBy: n1 });
  expect(seen.counted()).toEqual({});
  coverage.onClientResponse?.({ node: n2, number: 1 }, 1, { ...ok, servedBy: n1 });
  expect(seen.counted()).toEqual({ 'session-retry-answered': 1 });
});

test('coverage counts stops, restarts, group commits and segment rotations', () => {
  const seen = new CoverageFixture();
  const { coverage } = seen;
  const incarnation = { node: n1, number: 1 };
  coverage.onWalWritten?.(incarnation, 'wal-1', 10, [{}, {}]);
  coverage.onWalWritten?.(incarnation, 'wal-2', 10, [{}]);
  coverage.onNodeStopped?.(incarnation, { type: 'failed', error: new Error() });
  coverage.onNodeStopped?.({ node: n1, number: 2 }, { type: 'power-failure' });
  coverage.onNodeStopped?.({ node: n1, number: 3 }, { type: 'failed', error: new Error() });
  seen.start(n1, 4, [], 17);
  coverage.onNodeStopped?.({ node: n1, number: 4 }, { type: 'killed' });
  coverage.onNodeStopped?.({ node: n1, number: 5 }, { type: 'refused', error: new Error() });
  expect(seen.counted()).toEqual({
    'group-commit': 1,
    'segment-rotated': 1,
    'stopped-by-disk': 1,
    'power-failure': 1,
    'start-failed': 1,
    'start-refused': 1,
    'crashed-in-recovery': 3,
    restarted: 1,
    'torn-tail-cut': 1,
    killed: 1,
  });
});

test('coverage counts environment events by kind, and crashes also by port call', () => {
  const seen = new CoverageFixture();
  seen.coverage.onEnvironmentEvent?.({ kind: 'message-lost', node: n1 });
  seen.coverage.onEnvironmentEvent?.({ kind: 'crashed-at-port', node: n1, call: 'Disk.sync' });
  expect(seen.counted()).toEqual({
    'message-lost': 1,
    'crashed-at-port': 1,
    'crashed-at-Disk.sync': 1,
  });
});

test('the list of uncovered counters omits those that need a larger cluster', () => {
  const counts = zeroCounts();
  expect(findUnreachedCounters(counts)).toContain('split-vote');
  expect(findUnreachedCounters(counts, 2)).not.toContain('split-vote');
  expect(findUnreachedCounters({ ...counts, restarted: 1 })).not.toContain('restarted');
});
