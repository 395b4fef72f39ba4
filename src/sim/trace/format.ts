import { errorMessage } from '../../lib/text.ts';
import { assertNever } from '../../lib/assert.ts';
import type {
  Entry,
  HardState,
  RaftCoreInput,
  LogPosition,
  Message,
  NodeId,
  ReadIndexResponse,
  TransferOutcome,
  Configuration,
} from '../../raft/core/types.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import { decodePeerMessage } from '../../raft/driver/peer-message.ts';
import type { StoreResponse, Request } from '../../raft/driver/requests.ts';
import type { JsonResponseValue } from '../../raft/kv/datum.ts';
import type { Command } from '../../raft/kv/commands.ts';
import { decodeTimestampedCommand } from '../../raft/kv/stamped-command.ts';
import type { SnapshotEvent } from '../../raft/driver/ports.ts';
import type { StopReason } from '../observer.ts';

/** The most entries that are listed with their content. */
const ENTRIES_LISTED_MAX = 3;

/** Formats index 12 of term 4 as `12@4`. */
export function formatPosition({ index, term }: LogPosition): string {
  return `${index}@${term}`;
}

/** Formats an index range as `5..7`, or `5` for a single index. */
export function formatIndexRange(from: number, to: number): string {
  return from === to ? `${from}` : `${from}..${to}`;
}

/** Formats entry positions, grouped by term: `5@2 6..7@3`. */
export function formatEntryRangesByTerm(entries: readonly Entry[]): string {
  const runs: { from: number; to: number; term: number }[] = [];
  for (const { index, term } of entries) {
    const last = runs.at(-1);
    if (last?.term === term && last.to === index - 1) last.to = index;
    else runs.push({ from: index, to: index, term });
  }
  return runs.map((run) => `${formatIndexRange(run.from, run.to)}@${run.term}`).join(' ');
}

/** Formats entries as `5@3 put r0=1, 6@3 noop`, or only their positions if there are many. */
export function formatEntries(entries: readonly Entry[]): string {
  if (entries.length > ENTRIES_LISTED_MAX) return formatEntryRangesByTerm(entries);
  return entries.map((entry) => `${formatPosition(entry)} ${formatEntryContent(entry)}`).join(', ');
}

function formatEntryContent({ kind, data, client }: Entry): string {
  switch (kind) {
    case 'command':
      return formatSessionPrefix(client) + formatCommand(decodeTimestampedCommand(data).command);
    case 'configuration':
      return `members ${formatConfiguration(decodeConfiguration(data))}`;
    case 'noop':
      return kind;
    default:
      return assertNever(kind);
  }
}

/** Formats voters as `n1 n2 n3`, or `n1 n2 -> n2 n3` while joint. Learners follow a `+`. */
export function formatConfiguration({ voters, outgoing, learners }: Configuration): string {
  const old = outgoing.length === 0 ? '' : `${outgoing.join(' ')} -> `;
  const learning = learners.length === 0 ? '' : ` + ${learners.join(' ')}`;
  return `${old}${voters.join(' ')}${learning}`;
}

export function formatCommand(what: Command): string {
  switch (what.type) {
    case 'put':
      return `put ${what.key}=${what.value}`;
    case 'delete':
      return `delete ${what.key}`;
    case 'cas':
      return `cas ${what.key} ${what.from ?? 'absent'}->${what.to ?? 'absent'}`;
    case 'incr':
      return `incr ${what.key} by ${what.by}`;
    case 'append':
      return `append ${what.key} ${what.value}`;
    case 'txn':
      return `txn (${what.compares.length} conditions, ${what.success.length} success ops, ${what.failure.length} failure ops)`;
    case 'set-add':
    case 'set-remove':
    case 'enqueue':
      return `${what.type} ${what.key} ${what.element}`;
    case 'dequeue':
      return `dequeue ${what.key}`;
    case 'acquire':
      return `acquire lock ${what.key} for ${what.ttlMs} ms`;
    case 'renew':
      return `renew lock ${what.key} with token ${what.token} for ${what.ttlMs} ms`;
    case 'release':
      return `release lock ${what.key} with token ${what.token}`;
    case 'open-session':
      return `open-session for ${what.expiryMs} ms`;
    case 'keep-session':
    case 'close-session':
      return `${what.type} ${what.id}`;
    default:
      return assertNever(what);
  }
}

/** Formats sequence number 3 of session 7 as `s7/3 `. */
function formatSessionPrefix(session: Entry['client']): string {
  return session === undefined ? '' : `s${session.id}/${session.sequence} `;
}

export function formatRequest(what: Request): string {
  switch (what.type) {
    case 'command':
      return formatSessionPrefix(what.session) + formatCommand(what.command);
    case 'read': {
      const of = what.of === undefined || what.of === 'value' ? '' : ` ${what.of}`;
      const mode = what.consistency === 'linearizable' ? '' : `${what.consistency} `;
      return `${mode}read${of} ${what.key}`;
    }
    case 'transfer':
      return `transfer to ${what.to ?? 'another node'}`;
    default:
      return assertNever(what);
  }
}

export function formatResponse(what: StoreResponse, isRead: boolean): string {
  switch (what.type) {
    case 'ok': {
      const at = `(served by ${what.servedBy}, t${what.term}, applied ${what.appliedIndex})`;
      if (isRead) return `ok ${formatValue(what.value)} ${at}`;
      const value = what.value === null ? '' : ` ${formatValue(what.value)}`;
      return `${what.applied ? 'ok' : 'ok, not applied'}${value} ${at}`;
    }
    case 'refused':
    case 'unknown':
      return `${what.type}: ${what.error}`;
    default:
      return assertNever(what);
  }
}

function formatValue(value: JsonResponseValue): string {
  if (value === null) return 'absent';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

export function formatHardState({ term, votedFor }: HardState): string {
  return votedFor === undefined ? `t${term} no vote` : `t${term} vote ${votedFor}`;
}

export function formatRaftMessage(what: Message): string {
  switch (what.type) {
    case 'request-vote':
      return `${what.preVote ? 'pre-vote' : 'vote'}? t${what.term} log ${formatPosition(what.lastLog)}`;
    case 'vote-response': {
      const kind = what.preVote ? 'pre-vote' : 'vote';
      return `${kind} ${what.granted ? 'granted' : 'refused'} t${what.term}`;
    }
    case 'append-entries': {
      const kind = what.entries.length === 0 ? 'heartbeat' : 'append';
      const entries = what.entries.length === 0 ? '' : ` [${formatEntries(what.entries)}]`;
      const round = what.round === 0 ? '' : ` round ${what.round}`;
      return `${kind} t${what.term} prev ${formatPosition(what.prev)}${entries} commit ${what.leaderCommit}${round}`;
    }
    case 'append-response': {
      const round = what.round === 0 ? '' : ` round ${what.round}`;
      const { result } = what;
      if (result.success) return `ack t${what.term} match ${result.matchIndex}${round}`;
      const { prevIndex, hint } = result;
      return `reject t${what.term} prev ${prevIndex}, perhaps ${formatPosition(hint)}${round}`;
    }
    case 'timeout-now':
      return `take over t${what.term}`;
    case 'install-snapshot': {
      const end = what.done ? ', last chunk' : '';
      const bytes = `${what.data.length} bytes from ${what.offset}`;
      return `snapshot t${what.term} of ${formatPosition(what.last)}: ${bytes}${end}`;
    }
    case 'snapshot-response':
      return `snapshot ack t${what.term} of ${formatPosition(what.last)}: next ${what.nextOffset}${what.isDamaged ? ', damaged' : ''}`;
    case 'read-index':
      return `read index? t${what.term} ${formatReadRequestId(what)}${what.lease ? ', lease allowed' : ''}`;
    case 'read-index-response': {
      const found = what.readIndex === undefined ? 'none' : String(what.readIndex);
      return `read index ${found} t${what.term} ${formatReadRequestId(what)}${what.lease ? ' by lease' : ''}`;
    }
    default:
      return assertNever(what);
  }
}

/** Formats the last digits of a read index request id, which suffice to find the response. */
function formatReadRequestId({ ask }: { readonly ask: number }): string {
  return `#${ask % 10_000}`;
}

/** Describes a leader's response to a read index request. */
export function formatReadIndexResponse(
  to: NodeId,
  { readIndex, lease }: ReadIndexResponse,
): string {
  if (readIndex === undefined) return `rejects the read index request of ${to}`;
  return `lets ${to} read at ${readIndex}${lease ? ' by its lease' : ''}`;
}

export function formatTransferOutcome(end: TransferOutcome): string {
  switch (end.type) {
    case 'done':
      return `transferred leadership to ${end.leader}`;
    case 'refused':
    case 'unknown':
      return `transfer ${end.type}: ${end.why}`;
    default:
      return assertNever(end);
  }
}

/** Describes an encoded peer message. */
export function formatPeerMessage(bytes: Uint8Array): string {
  const what = decodePeerMessage(bytes);
  switch (what.type) {
    case 'raft':
      return formatRaftMessage(what.message);
    case 'forward':
      return `forwarded ${formatRequest(what.request)}`;
    case 'answer':
      return `answer ${what.answer.type}`;
    case 'forward-change':
      return `forwarded membership change to ${formatNodeNames(what.change.voters)}`;
    case 'change-answer':
      return `membership change response: ${what.answer.type}`;
    default:
      return assertNever(what);
  }
}

/** Describes an input of the Raft core, omitting the ids of proposals and reads. */
export function formatRaftInput(what: RaftCoreInput): string {
  switch (what.type) {
    case 'tick':
      return 'timer';
    case 'message':
      return `<${what.from} ${formatRaftMessage(what.message)}`;
    case 'propose':
      return `proposal ${formatSessionPrefix(what.client)}${formatCommand(decodeTimestampedCommand(what.data).command)}`;
    case 'read':
      return what.lease === true ? 'lease read' : 'read';
    case 'change-configuration':
      return `request to change the voters to ${formatNodeNames(what.voters)}`;
    case 'transfer':
      return `request to transfer leadership to ${what.to ?? 'another node'}`;
    case 'compact':
      return `request to compact the log up to index ${what.upTo}`;
    case 'snapshot-received':
      return `a snapshot up to ${formatPosition(what.last)} was received`;
    case 'synced':
      return `write ${what.write} synced`;
    case 'disconnected':
      return `connection to ${what.peer} lost`;
    default:
      return assertNever(what);
  }
}

export function formatSnapshotEvent(what: SnapshotEvent): string | undefined {
  switch (what.type) {
    case 'restored': {
      if (what.last === undefined) return undefined;
      const damages = what.damages.map((damage) => `; damaged: ${damage}`).join('');
      return `restores its state from the snapshot up to ${formatPosition(what.last)}${damages}`;
    }
    case 'begun':
      return `starts writing a snapshot up to ${formatPosition(what.last)}`;
    case 'taken':
      return `finished writing a snapshot up to ${formatPosition(what.last)}, ${what.bytes} bytes`;
    case 'abandoned':
      return `aborts the partly ${what.was} snapshot up to ${formatPosition(what.last)}: ${what.why}`;
    case 'sent':
      return `sends the snapshot up to ${formatPosition(what.last)} to ${what.to}, starting at byte ${what.offset}`;
    case 'damaged':
      return `received a damaged snapshot up to ${formatPosition(what.last)}: ${what.why}`;
    case 'received':
      return `received the complete snapshot up to ${formatPosition(what.last)}`;
    case 'installed':
      return `INSTALLS the snapshot up to ${formatPosition(what.last)}`;
    case 'segment-removed':
      return `removes ${what.name}`;
    default:
      return assertNever(what);
  }
}

export function formatStopReason(what: StopReason): string {
  switch (what.type) {
    case 'killed':
      return 'KILLED';
    case 'power-failure':
      return 'LOSES POWER';
    case 'failed':
      return `STOPS: ${errorMessage(what.error)}`;
    case 'refused':
      return `REFUSES TO START: ${errorMessage(what.error)}`;
    default:
      return assertNever(what);
  }
}

/** Formats distinct node names as `n1 n2`, in the given order. */
export function formatNodeNames(nodes: readonly NodeId[]): string {
  return [...new Set(nodes)].join(' ');
}
