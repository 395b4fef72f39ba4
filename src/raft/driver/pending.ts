import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { isJoint } from '../core/configuration.ts';
import { decodeConfiguration } from '../core/configuration-codec.ts';
import type { RaftSafetyRules } from '../core/rules.ts';
import type { Entry, LogIndex, LogPosition, NodeId, RequestId } from '../core/types.ts';
import type { JsonResponseValue } from '../kv/datum.ts';
import type { ApplyOutcome } from '../kv/state-machine.ts';
import { SequentialKeyMap } from './consecutive-map.ts';
import type { MembershipChangeResponse } from './membership.ts';
import type { StoreResponse, Request } from './requests.ts';

export const TIMEOUT_MESSAGE = 'no answer from the cluster in time';

interface PendingRequest {
  readonly request: Request;
  readonly done: (response: StoreResponse) => void;
  readonly deadlineNs: number;
  /** The peer to which the request was forwarded; undefined if this node handles it. */
  forwardedTo: NodeId | undefined;
  /** Whether the request is waiting for a leader and has been neither forwarded nor appended. */
  isHeld: boolean;
}

interface PendingMembershipChange {
  readonly done: (response: MembershipChangeResponse) => void;
  readonly deadlineNs: number;
  readonly forwardedTo: NodeId | undefined;
}

/** The log position that decides the outcome of a request. */
type RequestLogPosition = LogPosition & { readonly id: RequestId };

const LEADER_CHANGED_MESSAGE = 'another leader took over meanwhile';
const NOT_COMMITTED_MESSAGE = 'another leader took over and the entry was not committed';
const LOG_REPLACED_MESSAGE = 'a snapshot took the place of the log where this was proposed';

export interface PendingRequestsOptions {
  readonly rules: Pick<RaftSafetyRules, 'snapshotHidesOutcome'>;
  readonly requestTimeoutNs: number;
  readonly changeTimeoutNs: number;
  /**
   * The source of the first request id. Ids must differ between incarnations, or a late response to
   * an earlier incarnation would be mistaken for the response to a new request.
   */
  readonly random: SeededRandomGenerator;
  /** Builds the response to a command that was just applied. */
  readonly ok: (value: JsonResponseValue, applied: boolean) => StoreResponse;
}

/**
 * Tracks client requests and membership changes until each gets exactly one response, from its
 * outcome or from its timeout.
 *
 * The outcome of an appended request is decided only by the entry committed at its index. If a
 * snapshot covers that index, the outcome is unknown.
 */
export class PendingRequests {
  readonly #options: PendingRequestsOptions;
  /** All requests have the same timeout, so the oldest always expires first. */
  readonly #requests: SequentialKeyMap<PendingRequest>;
  /** Changes can wait for an hour, which would bloat the ring buffer, so they have a map. */
  readonly #changes = new Map<RequestId, PendingMembershipChange>();
  /** The request that waits for each unapplied log index. */
  readonly #entries = new Map<LogIndex, RequestLogPosition>();
  /** The membership change whose entry this node appended. There is at most one at a time (§6). */
  #activeChange: RequestLogPosition | undefined;
  /** The deadline of the oldest request, cached because every turn reads it. */
  #deadlineNs = Infinity;
  #held = 0;

  constructor(options: PendingRequestsOptions) {
    this.#options = options;
    const { random } = options;
    const firstId = random.integer(1, 2 ** 20) * 2 ** 32 + random.integer(0, 2 ** 32 - 1);
    this.#requests = new SequentialKeyMap(firstId);
  }

  add(
    request: Request,
    nowNs: number,
    done: (response: StoreResponse) => void,
    forwardedTo?: NodeId,
  ): RequestId {
    const deadlineNs = nowNs + this.#options.requestTimeoutNs;
    if (this.#requests.size === 0) this.#deadlineNs = deadlineNs;
    return this.#requests.add({ request, done, deadlineNs, forwardedTo, isHeld: false });
  }

  addMembershipChange(
    nowNs: number,
    done: (response: MembershipChangeResponse) => void,
    forwardedTo?: NodeId,
  ): RequestId {
    const id = this.#requests.allocateKeyWithoutValue();
    const deadlineNs = nowNs + this.#options.changeTimeoutNs;
    this.#changes.set(id, { done, deadlineNs, forwardedTo });
    return id;
  }

  /** Accepts a response only from the peer to which the request was forwarded. */
  respondFromPeer(peer: NodeId, id: RequestId, response: StoreResponse): void {
    if (this.#requests.get(id)?.forwardedTo === peer) this.respond(id, response);
  }

  respondToChangeFromPeer(peer: NodeId, id: RequestId, response: MembershipChangeResponse): void {
    if (this.#changes.get(id)?.forwardedTo === peer) this.respondToChange(id, response);
  }

  /** Holds a request that has had no effect yet until a leader is known. */
  holdForLeader(id: RequestId): void {
    const waiting = this.#requests.get(id);
    if (waiting === undefined || waiting.isHeld) return;
    waiting.isHeld = true;
    this.#held += 1;
  }

  get hasHeldRequests(): boolean {
    return this.#held > 0;
  }

  /** Releases all held requests in arrival order. */
  releaseHeld(forwardedTo: NodeId | undefined): readonly { id: RequestId; request: Request }[] {
    const released: { id: RequestId; request: Request }[] = [];
    for (const [id, waiting] of this.#requests.entries()) {
      if (!waiting.isHeld) continue;
      waiting.isHeld = false;
      waiting.forwardedTo = forwardedTo;
      released.push({ id, request: waiting.request });
    }
    this.#held = 0;
    return released;
  }

  get(id: RequestId): Request | undefined {
    return this.#requests.get(id)?.request;
  }

  trackProposalEntry(entry: RequestLogPosition): void {
    const before = this.#entries.get(entry.index);
    this.#entries.set(entry.index, entry);
    if (before !== undefined)
      this.respond(before.id, { type: 'unknown', error: LEADER_CHANGED_MESSAGE });
  }

  trackChangeEntry(change: RequestLogPosition): void {
    const before = this.#activeChange;
    this.#activeChange = change;
    if (before !== undefined)
      this.respondToChange(before.id, { type: 'unknown', error: LEADER_CHANGED_MESSAGE });
  }

  /** Responds to the request that waits for the index of a newly applied entry. */
  onEntryApplied(entry: Entry, applied: ApplyOutcome | undefined): void {
    if (this.#activeChange !== undefined) this.#onMembershipEntryApplied(this.#activeChange, entry);
    const awaited = this.#entries.get(entry.index);
    if (awaited === undefined) return;
    this.#entries.delete(entry.index);
    if (awaited.term !== entry.term || applied === undefined) {
      // SAFETY (Raft §5.3): another entry is committed at this index, so the proposal never will
      // be.
      return this.respond(awaited.id, { type: 'refused', error: NOT_COMMITTED_MESSAGE });
    }
    const { result } = applied;
    if (result.type === 'refused') return this.respond(awaited.id, result);
    this.respond(awaited.id, this.#options.ok(result.value, result.applied));
  }

  /** SAFETY (Raft §6): once C_old,new is committed every later leader has it, and appends C_new. */
  #onMembershipEntryApplied({ id, index, term }: RequestLogPosition, entry: Entry): void {
    if (entry.index < index) return;
    if (entry.index === index && entry.term !== term) {
      this.#activeChange = undefined;
      return this.respondToChange(id, { type: 'refused', error: NOT_COMMITTED_MESSAGE });
    }
    if (entry.kind !== 'configuration' || isJoint(decodeConfiguration(entry.data))) return;
    this.#activeChange = undefined;
    this.respondToChange(id, { type: 'ok', index: entry.index });
  }

  /** Gives an unknown outcome to the requests whose entries an installed snapshot covers. */
  onSnapshotInstalled(last: LogPosition): void {
    const isHidden = (awaited: LogPosition): boolean =>
      this.#options.rules.snapshotHidesOutcome({ awaited: awaited.index, last: last.index });
    if (this.#activeChange !== undefined && isHidden(this.#activeChange)) {
      const { id } = this.#activeChange;
      this.#activeChange = undefined;
      this.respondToChange(id, { type: 'unknown', error: LOG_REPLACED_MESSAGE });
    }
    for (const awaited of this.#entries.values()) {
      if (!isHidden(awaited)) continue;
      this.#entries.delete(awaited.index);
      this.respond(awaited.id, { type: 'unknown', error: LOG_REPLACED_MESSAGE });
    }
  }

  /** Does nothing if the request already has a response. */
  respond(id: RequestId, response: StoreResponse): void {
    const waiting = this.#requests.get(id);
    if (waiting === undefined) return;
    this.#requests.delete(id);
    if (waiting.isHeld) this.#held -= 1;
    if (waiting.deadlineNs === this.#deadlineNs) this.#updateDeadline();
    waiting.done(response);
  }

  respondToChange(id: RequestId, response: MembershipChangeResponse): void {
    const waiting = this.#changes.get(id);
    if (waiting === undefined) return;
    this.#changes.delete(id);
    waiting.done(response);
  }

  get size(): number {
    return this.#requests.size + this.#changes.size;
  }

  /** The earliest deadline; Infinity if nothing is pending. */
  get deadlineNs(): number {
    let earliestNs = this.#deadlineNs;
    for (const { deadlineNs } of this.#changes.values()) {
      if (deadlineNs < earliestNs) earliestNs = deadlineNs;
    }
    return earliestNs;
  }

  #updateDeadline(): void {
    this.#deadlineNs = this.#requests.oldest?.deadlineNs ?? Infinity;
  }

  /** Times out overdue requests. Reads and held requests had no effect; all others are unknown. */
  expireOverdue(nowNs: number): void {
    for (const [id, { deadlineNs }] of this.#changes) {
      if (deadlineNs <= nowNs)
        this.respondToChange(id, { type: 'unknown', error: TIMEOUT_MESSAGE });
    }
    if (nowNs < this.#deadlineNs) return;
    for (const [id, { request, deadlineNs, isHeld }] of this.#requests.entries()) {
      if (deadlineNs > nowNs) return;
      const type = request.type === 'read' || isHeld ? 'refused' : 'unknown';
      this.respond(id, { type, error: TIMEOUT_MESSAGE });
    }
  }
}
