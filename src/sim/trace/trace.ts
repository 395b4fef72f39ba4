import type { RestoredState } from '../../raft/core/core.ts';
import type { Entry, HardState, RaftCoreInput, NodeId, Ready } from '../../raft/core/types.ts';
import { decodePeerMessage } from '../../raft/driver/peer-message.ts';
import type { ApplyOutcome } from '../../raft/kv/state-machine.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from '../../raft/driver/membership.ts';
import type { StoreResponse, Request } from '../../raft/driver/requests.ts';
import type { SnapshotEvent } from '../../raft/driver/ports.ts';
import type { AtomicWalUpdate } from '../../raft/driver/wal.ts';
import type { EnvironmentEvent, Incarnation, SimObserver, StopReason } from '../observer.ts';
import { TraceLaneLayout } from './lanes.ts';
import {
  formatRoleTermAndIndexes,
  describeStepEffects,
  didInputCauseEffects,
  isShownInBriefTrace,
  type TracedNodeState,
  describeSentMessages,
  mergeWrittenEntries,
} from './step.ts';
import {
  formatEntries,
  formatHardState,
  formatPeerMessage,
  formatPosition,
  formatEntryRangesByTerm,
  formatRaftInput,
  formatRequest,
  formatResponse,
  formatSnapshotEvent,
  formatStopReason,
} from './format.ts';
import type { Violation } from '../violation.ts';

/** The trace format version. Increment it when the layout or meaning of a line changes. */
const TRACE_VERSION = 1;

/**
 * `full` shows every step, message, write and sync. `story` omits routine events: heartbeats, their
 * responses and unsynced writes.
 */
export const TRACE_LEVELS = ['story', 'full'] as const;
export type TraceLevel = (typeof TRACE_LEVELS)[number];

export interface TraceOptions {
  readonly nodes: readonly NodeId[];
  readonly level: TraceLevel;
  /** Returns the simulated time in nanoseconds. */
  readonly now: () => number;
  /** Receives each line, without a line terminator. */
  readonly sink: (line: string) => void;
}

/** The events that the `story` level omits as frequent or evident from their effects. */
const FULL_TRACE_ONLY_EVENTS: ReadonlySet<string> = new Set([
  'connection-made',
  'connection-half-open',
  'connection-reset',
  'dial-timed-out',
  'message-overtaken',
  'message-duplicated',
  'message-held',
  'message-dropped',
  'cache-kept',
  'name-kept',
  'torn-whole',
]);

/** Returns whether the message is a heartbeat or an append response. */
function isHeartbeatTraffic(message: Uint8Array | undefined): boolean {
  if (message === undefined) return false;
  const decoded = decodePeerMessage(message);
  if (decoded.type !== 'raft') return false;
  const raft = decoded.message;
  return raft.type === 'append-entries'
    ? raft.entries.length === 0
    : raft.type === 'append-response';
}

/** Records that were written to a file but are not durable yet. */
interface UnsyncedWalRecords {
  readonly file: string;
  readonly end: number;
  readonly records: readonly AtomicWalUpdate[];
}

interface NodeLaneState {
  known: TracedNodeState;
  unsynced: UnsyncedWalRecords[];
  /** Whether each pending request is a read, by request id. */
  readonly isRead: Map<number, boolean>;
}

/**
 * Writes the events of a simulated cluster as lines of text. The same run always gives the same
 * bytes. docs/raft/simulator.md describes the format.
 */
export class TraceWriter implements SimObserver {
  readonly #options: TraceOptions;
  readonly #lanes: TraceLaneLayout;
  readonly #nodes = new Map<NodeId, NodeLaneState>();
  readonly #isFull: boolean;

  constructor(options: TraceOptions) {
    const { nodes, level, sink } = options;
    this.#options = options;
    this.#isFull = level === 'full';
    this.#lanes = new TraceLaneLayout(nodes);
    sink(`gong-trace ${TRACE_VERSION} ${level} ${nodes.join(' ')}`);
    sink(this.#lanes.formatHeader());
  }

  onNodeStarted({ node, number }: Incarnation, restored: RestoredState, tornBytes: number): void {
    const { hardState, base, entries, snapshot = base } = restored;
    const lastIndex = entries.at(-1)?.index ?? base.index;
    this.#nodes.set(node, {
      known: {
        role: 'follower',
        term: hardState.term,
        leader: undefined,
        commitIndex: snapshot.index,
        lastIndex,
        round: 0,
        acknowledged: 0,
      },
      unsynced: [],
      isRead: new Map(),
    });
    this.#lanes.setNodeState(node, 'up');
    const log = entries.length === 0 ? 'empty log' : `log ${formatEntryRangesByTerm(entries)}`;
    const torn = tornBytes === 0 ? [] : [`truncates a torn WAL tail of ${tornBytes} bytes`];
    this.#writeLine(node, [
      number === 1 ? 'STARTS:' : `RESTARTS (incarnation ${number}):`,
      ...formatItemsWithCounts([formatHardState(hardState), log, ...torn]),
    ]);
  }

  onNodeStopped({ node }: Incarnation, what: StopReason): void {
    const unsynced = this.#nodes.get(node)?.unsynced ?? [];
    const lost = summarizeRecords(unsynced.flatMap(({ records }) => records));
    this.#nodes.delete(node);
    this.#lanes.setNodeState(node, 'down');
    const notes = lost.length === 0 ? [] : [`(not synced: ${lost.join(', ')})`];
    this.#writeLine(node, [formatStopReason(what), ...notes], 'X');
  }

  onRaftStep({ node }: Incarnation, inputs: readonly RaftCoreInput[], ready: Ready): void {
    const lane = this.#nodes.get(node);
    if (lane === undefined) return;
    const { known } = lane;
    const came = inputs.filter((one) => this.#isFull || isShownInBriefTrace(one, known));
    const causes = this.#isFull
      ? came
      : inputs.filter((one) => didInputCauseEffects(one, known, ready));
    const did = describeStepEffects(node, known, ready);
    if (came.length === 0 && did.length === 0) return;
    if (this.#isFull)
      did.push(
        ...describeSentMessages(ready.messages),
        ...describeSentMessages(ready.messagesAfterSync),
      );
    const arrow = causes.length > 0 && did.length > 0 ? ['=>'] : [];
    this.#writeLine(node, [
      ...formatItemsWithCounts(causes.map(formatRaftInput)),
      ...arrow,
      ...formatItemsWithCounts(did),
    ]);
  }

  onWalWritten(
    { node }: Incarnation,
    file: string,
    end: number,
    records: readonly AtomicWalUpdate[],
  ): void {
    const lane = this.#nodes.get(node);
    if (lane === undefined) return;
    lane.unsynced.push({ file, end, records });
    if (this.#isFull)
      this.#writeLine(node, [`writes ${summarizeRecords(records).join(', ')} to ${file}:${end}`]);
  }

  onFileSynced(node: NodeId, file: string, bytes: number): void {
    const lane = this.#nodes.get(node);
    if (lane === undefined) return;
    const done = lane.unsynced.filter((one) => one.file === file && one.end <= bytes);
    lane.unsynced = lane.unsynced.filter((one) => !done.includes(one));
    const what = summarizeRecords(done.flatMap(({ records }) => records));
    if (what.length > 0) this.#writeLine(node, [`disk has ${what.join(', ')}`]);
    else if (this.#isFull) this.#writeLine(node, [`disk has ${file}:${bytes}`]);
  }

  onEntryApplied({ node }: Incarnation, entry: Entry, applied: ApplyOutcome | undefined): void {
    if (!this.#isFull) return;
    const again =
      applied?.isRepeated === true ? ' (a duplicate session write, which has no effect)' : '';
    this.#writeLine(node, [`applies ${formatEntries([entry])}${again}`]);
  }

  onSnapshotEvent({ node }: Incarnation, event: SnapshotEvent): void {
    const text = formatSnapshotEvent(event);
    if (text !== undefined) this.#writeLine(node, [text]);
  }

  onClientRequest({ node }: Incarnation, number: number, what: Request): void {
    this.#nodes.get(node)?.isRead.set(number, what.type === 'read');
    this.#writeLine(node, [`client asks #${number} ${formatRequest(what)}`]);
  }

  onClientResponse({ node }: Incarnation, number: number, what: StoreResponse): void {
    const isRead = this.#nodes.get(node)?.isRead;
    const text = formatResponse(what, isRead?.get(number) ?? false);
    isRead?.delete(number);
    this.#writeLine(node, [`answers #${number} ${text}`]);
  }

  onMembershipRequest({ node }: Incarnation, number: number, { voters }: RequestedVoterSet): void {
    this.#writeLine(node, [`client asks #${number} members ${voters.join(' ')}`]);
  }

  onMembershipResponse(
    { node }: Incarnation,
    number: number,
    answer: MembershipChangeResponse,
  ): void {
    const text =
      answer.type === 'ok' ? `ok (index ${answer.index})` : `${answer.type}: ${answer.error}`;
    this.#writeLine(node, [`answers #${number} ${text}`]);
  }

  onEnvironmentEvent({ kind, node, detail, message }: EnvironmentEvent): void {
    if (!this.#isFull && (FULL_TRACE_ONLY_EVENTS.has(kind) || isHeartbeatTraffic(message))) return;
    const text = kind.replaceAll('-', ' ');
    const label = kind.startsWith('fault-') ? text.toUpperCase() : text;
    const details = [detail, message && formatPeerMessage(message)].filter(
      (one) => one !== undefined,
    );
    this.#writeLine(node, [
      details.length === 0 ? `* ${label}` : `* ${label}:`,
      ...formatItemsWithCounts(details),
    ]);
  }

  /** Writes the last line of the trace. */
  writeFinalLine(violation: Violation | undefined): void {
    if (violation === undefined) return this.#writeLine(undefined, ['END']);
    const { invariant, section, sentence } = violation;
    this.#writeLine(undefined, [`VIOLATION of ${invariant} (${section}):`, sentence]);
  }

  #writeLine(node: NodeId | undefined, parts: readonly string[], mark?: string): void {
    const { now, sink } = this.#options;
    const known = node === undefined ? undefined : this.#nodes.get(node)?.known;
    const shown = mark ?? (known === undefined ? undefined : formatRoleTermAndIndexes(known));
    for (const line of this.#lanes.formatLines(now(), { node, cell: shown }, parts)) sink(line);
  }
}

/** Summarizes WAL records, for example as `t3 vote n1` and `5..7@3`. */
function summarizeRecords(records: readonly AtomicWalUpdate[]): string[] {
  let hard: HardState | undefined;
  for (const { hardState } of records) hard = hardState ?? hard;
  const entries = mergeWrittenEntries(records.map((one) => one.entries ?? []));
  const bases = records.flatMap(({ base }) => base ?? []);
  return [
    ...(hard === undefined ? [] : [formatHardState(hard)]),
    ...bases.map((base) => `log starting after ${formatPosition(base)}`),
    ...(entries.length === 0 ? [] : [formatEntryRangesByTerm(entries)]),
  ];
}

/** Formats items as `a; b (3 times); c`, in parts that are not wrapped. */
function formatItemsWithCounts(items: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return [...counts].map(([item, count], i) => {
    const counted = count === 1 ? item : `${item} (${count} times)`;
    return i < counts.size - 1 ? `${counted};` : counted;
  });
}
