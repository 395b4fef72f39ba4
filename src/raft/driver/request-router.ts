import { assertNever } from '../../lib/assert.ts';
import type {
  ConfirmedRead,
  RaftCoreInput,
  LogPosition,
  NodeId,
  Ready,
  RequestId,
} from '../core/types.ts';
import type { JsonResponseValue } from '../kv/datum.ts';
import { encodeTimestampedCommand } from '../kv/stamped-command.ts';
import type { StateMachine } from '../kv/state-machine.ts';
import { ProposalBatcher } from './batch-delay.ts';
import type { DriverOptions } from './driver-options.ts';
import { EntryTimestampClock } from './log-clock.ts';
import {
  CHANGE_REJECTION_MESSAGES,
  type MembershipChangeResponse,
  type RequestedVoterSet,
} from './membership.ts';
import { encodePeerMessage, type PeerMessage } from './peer-message.ts';
import { PendingRequests } from './pending.ts';
import type { ReadConsistencyLevel, Request, StoreResponse } from './requests.ts';

/** The latest output of the core and the applied state. Only the driver changes them. */
export interface DriverState {
  ready: Ready;
  machine: StateMachine;
  lastApplied: LogPosition;
}

interface DriverCallbacks {
  /** Queues an input for the next step of the core. */
  readonly enqueue: (input: RaftCoreInput) => void;
  /** Must be called when `deadlineNs` may have changed without a step to follow. */
  readonly setTimer: () => void;
  readonly isReceivingSnapshot: () => boolean;
}

const NOT_LEADER_RESPONSE: StoreResponse = { type: 'refused', error: 'this node does not lead' };
const NO_LEADER_RESPONSE: StoreResponse = { type: 'refused', error: 'no leader is known here' };
const NOT_CAUGHT_UP_RESPONSE: StoreResponse = {
  type: 'refused',
  error: 'this node is being sent a snapshot, and has not caught up',
};
const UNCONFIRMED_READ_RESPONSE: StoreResponse = {
  type: 'refused',
  error: 'no leader confirmed the read',
};

function noConnectionResponse(leader: NodeId): StoreResponse & MembershipChangeResponse {
  return { type: 'refused', error: `no connection to ${leader}` };
}

function toProposalInput(
  id: RequestId,
  { command, session }: Extract<Request, { readonly type: 'command' }>,
  timeMs: number,
): RaftCoreInput {
  if (session === undefined) {
    return {
      type: 'propose',
      id,
      data: encodeTimestampedCommand({ timeMs, acknowledged: 0, command }),
    };
  }
  const { acknowledged, ...client } = session;
  return {
    type: 'propose',
    id,
    data: encodeTimestampedCommand({ timeMs, acknowledged, command }),
    client,
  };
}

/** Passes client requests to the core or forwards them to the leader, and responds to them. */
export class RequestRouter {
  readonly pending: PendingRequests;
  readonly batcher: ProposalBatcher;
  readonly responseCounts: Record<StoreResponse['type'], number> = {
    ok: 0,
    refused: 0,
    unknown: 0,
  };
  readonly readCounts: Record<ReadConsistencyLevel, number> = {
    linearizable: 0,
    stale: 0,
    lease: 0,
  };
  readonly #options: DriverOptions;
  readonly #state: Readonly<DriverState>;
  readonly #driver: DriverCallbacks;
  readonly #logClock: EntryTimestampClock;
  #readsToServe: ConfirmedRead[] = [];

  constructor(options: DriverOptions, state: Readonly<DriverState>, driver: DriverCallbacks) {
    this.#options = options;
    this.#state = state;
    this.#driver = driver;
    this.pending = new PendingRequests({
      rules: options.rules,
      requestTimeoutNs: options.requestTimeoutNs,
      changeTimeoutNs: options.changeTimeoutNs,
      random: options.random.fork('requests'),
      ok: (value, applied) => this.#successResponse(value, applied),
    });
    this.batcher = new ProposalBatcher(options.batchDelayNs ?? 0);
    this.#logClock = new EntryTimestampClock(options.scheduler.now());
    this.#advanceLogClock();
  }

  get deadlineNs(): number {
    return Math.min(this.pending.deadlineNs, this.batcher.dueNs);
  }

  submit(request: Request, done: (answer: StoreResponse) => void): void {
    const count = (answer: StoreResponse): void => {
      this.responseCounts[answer.type] += 1;
      done(answer);
    };
    const { leader, transferee } = this.#state.ready;
    const isRead = request.type === 'read';
    if (isRead && request.consistency === 'stale') return this.#handleLocally(request, count);
    if (leader === undefined) {
      // During a leadership transfer the request waits for the new leader.
      if (transferee === undefined) return count(NO_LEADER_RESPONSE);
      const id = this.pending.add(request, this.#options.scheduler.now(), count);
      this.pending.holdForLeader(id);
      return this.#driver.setTimer();
    }
    // Reads are served locally, once the node has applied the leader's read index.
    if (isRead || leader === this.#options.config.id) return this.#handleLocally(request, count);
    if (this.#options.followers === 'redirect') {
      return count({ type: 'refused', error: `${leader} leads`, leader });
    }
    const id = this.pending.add(request, this.#options.scheduler.now(), count, leader);
    this.#forwardToLeader(leader, id, request);
  }

  changeMembers(change: RequestedVoterSet, done: (answer: MembershipChangeResponse) => void): void {
    const { leader } = this.#state.ready;
    if (leader === undefined) return done({ type: 'refused', error: 'no leader is known here' });
    if (leader === this.#options.config.id) return this.#handleChangeLocally(change, done);
    const id = this.pending.addMembershipChange(this.#options.scheduler.now(), done, leader);
    const isSent = this.#sendToPeer(leader, { type: 'forward-change', id, change });
    if (!isSent) this.pending.respondToChange(id, noConnectionResponse(leader));
    this.#driver.setTimer();
  }

  /** A forwarded request is not forwarded again, because two followers could form a loop. */
  onPeerMessage(from: NodeId, message: Exclude<PeerMessage, { readonly type: 'raft' }>): void {
    const { id } = message;
    switch (message.type) {
      case 'forward':
        return this.#handleLocally(message.request, (answer) => {
          this.#sendToPeer(from, { type: 'answer', id, answer });
        });
      case 'answer':
        return this.pending.respondFromPeer(from, id, message.answer);
      case 'forward-change':
        return this.#handleChangeLocally(message.change, (answer) => {
          this.#sendToPeer(from, { type: 'change-answer', id, answer });
        });
      case 'change-answer':
        return this.pending.respondToChangeFromPeer(from, id, message.answer);
      default:
        return assertNever(message);
    }
  }

  /** Must run before the step's committed entries are applied, which may include these. */
  trackAcceptedProposals({ accepted, changes }: Ready): void {
    for (const entry of accepted) this.pending.trackProposalEntry(entry);
    for (const change of changes) {
      if (change.type === 'appended') this.pending.trackChangeEntry(change);
      else {
        const error = CHANGE_REJECTION_MESSAGES[change.why];
        this.pending.respondToChange(change.id, { type: 'refused', error });
      }
    }
  }

  onSnapshotInstalled(last: LogPosition): void {
    this.#advanceLogClock();
    this.pending.onSnapshotInstalled(last);
  }

  /** Responds to the step's rejected proposals, leadership transfers and reads. */
  respondAfterApply(ready: Ready): void {
    const { pending } = this;
    for (const id of ready.refused) {
      // During a leadership transfer, a rejected proposal waits for the new leader.
      if (ready.transferee === undefined) pending.respond(id, NOT_LEADER_RESPONSE);
      else pending.holdForLeader(id);
    }
    if (ready.transferee === undefined && pending.hasHeldRequests) this.#releaseHeldRequests(ready);
    for (const id of ready.refusedReads) pending.respond(id, UNCONFIRMED_READ_RESPONSE);
    for (const end of ready.transfers) {
      if (end.type === 'done') pending.respond(end.id, this.#successResponse(end.leader, true));
      else pending.respond(end.id, { type: end.type, error: end.why });
    }
    if (ready.committed.length > 0) this.#advanceLogClock();
    for (const read of ready.reads) this.#readsToServe.push(read);
    this.#serveReads();
  }

  /** The core rejects writes if this node is not the leader. */
  #handleLocally(request: Request, done: (answer: StoreResponse) => void): void {
    if (request.type === 'read') {
      this.readCounts[request.consistency] += 1;
      if (request.consistency === 'stale') return done(this.#readFromMachine(request));
    }
    const id = this.pending.add(request, this.#options.scheduler.now(), done);
    this.#submitToCore(id, request);
  }

  #submitToCore(id: RequestId, request: Request): void {
    switch (request.type) {
      case 'command': {
        const now = this.#options.scheduler.now();
        const input = toProposalInput(id, request, this.#logClock.readMs(now));
        if (!this.batcher.isEnabled) return this.#driver.enqueue(input);
        this.batcher.add(input, now);
        return this.#driver.setTimer();
      }
      case 'read': {
        const isLease = request.consistency === 'lease';
        return this.#driver.enqueue({ type: 'read', id, ...(isLease ? { lease: true } : {}) });
      }
      case 'transfer':
        return this.#driver.enqueue({ type: 'transfer', id, to: request.to });
      default:
        return assertNever(request);
    }
  }

  /** Rejects a new voter without a known address at once, since it could never catch up. */
  #handleChangeLocally(
    change: RequestedVoterSet,
    done: (answer: MembershipChangeResponse) => void,
  ): void {
    const { network, scheduler, config } = this.#options;
    const { addresses } = this.#state.ready.configuration;
    const unreachableVoter = change.voters.find(
      (voter) =>
        voter !== config.id &&
        network.knowsAddressOf?.(voter) === false &&
        !change.addresses.has(voter) &&
        !addresses.has(voter),
    );
    if (unreachableVoter !== undefined) {
      return done({ type: 'refused', error: `no address of ${unreachableVoter} is known` });
    }
    const id = this.pending.addMembershipChange(scheduler.now(), done);
    this.#driver.enqueue({ type: 'change-configuration', id, ...change });
  }

  #forwardToLeader(leader: NodeId, id: RequestId, request: Request): void {
    const isSent = this.#sendToPeer(leader, { type: 'forward', id, request });
    if (!isSent) this.pending.respond(id, noConnectionResponse(leader));
    this.#driver.setTimer();
  }

  #sendToPeer(to: NodeId, message: PeerMessage): boolean {
    return this.#options.network.send(to, encodePeerMessage(message));
  }

  /**
   * Submits the requests held during a transfer. SAFETY: a held request was neither appended nor
   * sent, so this is its first submission. Forwarding cannot loop, since each further hop needs
   * another transfer.
   */
  #releaseHeldRequests({ leader }: Ready): void {
    const isOwn = leader === this.#options.config.id;
    for (const { id, request } of this.pending.releaseHeld(isOwn ? undefined : leader)) {
      if (leader === undefined) this.pending.respond(id, NO_LEADER_RESPONSE);
      else if (isOwn || request.type === 'read') this.#submitToCore(id, request);
      else this.#forwardToLeader(leader, id, request);
    }
  }

  #serveReads(): void {
    if (this.#readsToServe.length === 0) return;
    const { rules } = this.#options;
    this.#readsToServe = this.#readsToServe.filter(({ id, readIndex, leaseEndNs }) => {
      if (!rules.mayServeRead({ readIndex, appliedIndex: this.#state.lastApplied.index })) {
        const isReceivingSnapshot = this.#driver.isReceivingSnapshot();
        const mayWait = rules.mayReadWaitForApply({ isReceivingSnapshot });
        if (!mayWait) this.pending.respond(id, NOT_CAUGHT_UP_RESPONSE);
        return mayWait;
      }
      if (leaseEndNs !== undefined && !this.#holdsLease(leaseEndNs)) {
        this.#driver.enqueue({ type: 'read', id });
        return false;
      }
      const request = this.pending.get(id);
      if (request?.type === 'read') this.pending.respond(id, this.#readFromMachine(request));
      return false;
    });
  }

  /** Reads the clock again, because the process may have been paused since the step. */
  #holdsLease(leaseEndNs: number): boolean {
    const nowNs = this.#options.scheduler.now();
    return this.#options.rules.holdsLease({ nowNs, leaseEndNs, isHandingOver: false });
  }

  #advanceLogClock(): void {
    this.#logClock.advanceToEntryTime(this.#state.machine.timeMs, this.#options.scheduler.now());
  }

  #readFromMachine({ key, of }: Extract<Request, { readonly type: 'read' }>): StoreResponse {
    return this.#successResponse(this.#state.machine.read(key, of), true);
  }

  #successResponse(value: JsonResponseValue, applied: boolean): StoreResponse {
    return {
      type: 'ok',
      value,
      applied,
      servedBy: this.#options.config.id,
      term: this.#state.ready.term,
      appliedIndex: this.#state.lastApplied.index,
    };
  }
}
