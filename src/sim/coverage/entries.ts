import type { Entry, NodeId } from '../../raft/core/types.ts';
import type { StoreResponse, Request } from '../../raft/driver/requests.ts';
import type { ApplyOutcome } from '../../raft/kv/state-machine.ts';
import { decodeStamped } from '../../raft/kv/stamped-command.ts';
import type { CoverageName } from './names.ts';

type Counts = Record<CoverageName, number>;

/** Counts the effects of an entry that is applied for the first time in the cluster. */
export function countApplied(
  counts: Counts,
  { data }: Entry,
  { result, isRepeated, expired }: ApplyOutcome,
): void {
  counts['session-expired'] += expired.sessions;
  counts['lock-expired'] += expired.locks;
  if (isRepeated) {
    counts['duplicate-entry-applied-once'] += 1;
    return;
  }
  if (result.type === 'refused') {
    if (result.reason === 'session') counts['session-refused'] += 1;
    return;
  }
  const { type } = decodeStamped(data).command;
  if (type === 'cas' && !result.applied) counts['cas-not-applied'] += 1;
  if (type === 'open-session') counts['session-opened'] += 1;
  if (type === 'acquire') counts[result.applied ? 'lock-granted' : 'lock-refused'] += 1;
  if (type === 'txn') counts[result.applied ? 'txn-succeeded' : 'txn-failed-branch'] += 1;
}

/** Tracks session sequence numbers in order to count retries that succeed. */
export class SessionTracker {
  readonly #counts: Counts;
  readonly #sequences = new Set<string>();
  /** The pending requests that repeat a sequence number, by node. */
  readonly #retries = new Map<NodeId, Set<number>>();

  constructor(counts: Counts) {
    this.#counts = counts;
  }

  submitted(node: NodeId, request: number, what: Request): void {
    if (what.type !== 'command' || what.session === undefined) return;
    const number = `${what.session.id}/${what.session.sequence}`;
    if (!this.#sequences.has(number)) return void this.#sequences.add(number);
    const retries = this.#retries.get(node) ?? new Set();
    this.#retries.set(node, retries.add(request));
  }

  answered(node: NodeId, request: number, answer: StoreResponse): void {
    const isRetry = this.#retries.get(node)?.delete(request) === true;
    if (isRetry && answer.type === 'ok') this.#counts['session-retry-answered'] += 1;
  }

  stopped(node: NodeId): void {
    this.#retries.delete(node);
  }
}
