import { defined } from '../../../lib/assert.ts';
import type { RestoredState } from '../../../raft/core/core.ts';
import { makeConfiguration } from '../../../raft/core/configuration.ts';
import { encodeConfiguration } from '../../../raft/core/configuration-codec.ts';
import { LOG_START } from '../../../raft/core/log.ts';
import {
  type Entry,
  type Envelope,
  type HardState,
  type RaftCoreInput,
  logIndex,
  nodeId,
  type Ready,
  type Role,
  toTerm,
  type Configuration,
} from '../../../raft/core/types.ts';
import type { StoreResponse, Request } from '../../../raft/driver/requests.ts';
import type { AtomicWalUpdate } from '../../../raft/driver/wal.ts';
import {
  type Incarnation,
  type SimObserver,
  type StopReason,
  combineObservers,
} from '../../observer.ts';
import { ViolationError, type Violation } from '../../violation.ts';
import { type InvariantOptions, makeInvariantChecker } from '../invariants.ts';

/** Creates a command entry whose content defaults to its index and term. */
export function commandEntry(index: number, at: number, text: string = `${index}/${at}`): Entry {
  const data = new TextEncoder().encode(text);
  return { index: logIndex(index), term: toTerm(at), kind: 'command', data };
}

export function configurationEntry(
  index: number,
  at: number,
  voters: readonly string[],
  more: { readonly outgoing?: readonly string[]; readonly learners?: readonly string[] } = {},
): Entry {
  const { outgoing = [], learners = [] } = more;
  const configuration = makeConfiguration(voters.map(nodeId), {
    outgoing: outgoing.map(nodeId),
    learners: learners.map(nodeId),
  });
  const data = encodeConfiguration(configuration);
  return { index: logIndex(index), term: toTerm(at), kind: 'configuration', data };
}

/** Creates a log from the terms of its entries, starting at index 1. */
export function logFromTerms(...terms: readonly number[]): readonly Entry[] {
  return terms.map((at, position) => commandEntry(position + 1, at));
}

export function makeHardState(at: number, votedFor?: string): HardState {
  return { term: toTerm(at), votedFor: votedFor === undefined ? undefined : nodeId(votedFor) };
}

/** The output of a scripted step. Omitted fields keep their previous value or are empty. */
export interface ScriptedStepOutput {
  readonly role?: Role;
  readonly term?: number;
  readonly commit?: number;
  readonly entries?: readonly Entry[];
  readonly hard?: HardState;
  readonly last?: number;
  /** The candidate to which the node grants its vote. */
  readonly votes?: string;
  /** The ids of the reads that the node confirms. */
  readonly reads?: readonly number[];
  /** The ids of the reads that the node serves by its lease. */
  readonly leaseReads?: readonly number[];
  readonly messages?: readonly Envelope[];
}

type ObserverFactory = (options: InvariantOptions & { initial: Configuration }) => SimObserver;

interface ScriptedNode {
  incarnation: Incarnation;
  role: Role;
  term: number;
  commit: number;
  log: Entry[];
  hard: HardState;
  end: number;
}

/**
 * Makes the observer calls of a cluster from a script, to test invariants. Each node has one WAL
 * file, in which each batch takes 100 bytes.
 */
export class ScriptedCluster {
  readonly violations: Violation[] = [];
  /** The observer that receives all calls. A test may replace it temporarily. */
  observer: Required<SimObserver>;
  readonly #nodes = new Map<string, ScriptedNode>();
  readonly #initial: Configuration;
  #requests = 0;

  /** @param make - creates the observer under test */
  constructor(size: number, make: ObserverFactory = makeInvariantChecker) {
    const nodes = Array.from({ length: size }, (_, i) => nodeId(`n${i + 1}`));
    this.#initial = makeConfiguration(nodes);
    const sim: InvariantOptions['sim'] = {
      now: () => 7,
      abortRun: (error: Error) => {
        if (!(error instanceof ViolationError)) throw error;
        this.violations.push(error.violation);
      },
    };
    this.observer = combineObservers([make({ sim, nodes, initial: this.#initial })]);
    for (const node of nodes)
      this.start(node, { hardState: makeHardState(0), base: LOG_START, entries: [] });
  }

  /** The first violation as `invariant: explanation`, or undefined if there is none. */
  get firstViolation(): string | undefined {
    const [first] = this.violations;
    return first === undefined ? undefined : `${first.invariant}: ${first.sentence}`;
  }

  /** Starts the next incarnation. By default it recovers what the previous one had in memory. */
  start(id: string, found?: Partial<RestoredState>): this {
    const before = this.#nodes.get(id);
    const restored: RestoredState = {
      hardState: found?.hardState ?? before?.hard ?? makeHardState(0),
      base: found?.base ?? LOG_START,
      entries: found?.entries ?? before?.log ?? [],
    };
    const incarnation: Incarnation = {
      node: nodeId(id),
      number: (before?.incarnation.number ?? 0) + 1,
    };
    this.#nodes.set(id, {
      incarnation,
      role: 'follower',
      term: restored.hardState.term,
      commit: 0,
      log: [...restored.entries],
      hard: restored.hardState,
      end: before?.end ?? 100,
    });
    this.observer.onNodeStarted(incarnation, restored, 0);
    return this;
  }

  stop(id: string, stop: StopReason = { type: 'power-failure' }): this {
    this.observer.onNodeStopped(this.#requireNode(id).incarnation, stop);
    return this;
  }

  /** Performs one step and writes its records. `syncWal` makes them durable. */
  emitScriptedStep(
    id: string,
    fields: ScriptedStepOutput,
    inputs: readonly RaftCoreInput[] = [],
  ): this {
    const scripted = this.#requireNode(id);
    const { entries = [], hard: hardState } = fields;
    scripted.role = fields.role ?? scripted.role;
    scripted.term = fields.term ?? scripted.term;
    scripted.commit = fields.commit ?? scripted.commit;
    if (hardState !== undefined) scripted.hard = hardState;
    for (const one of entries) {
      scripted.log.length = one.index - 1;
      scripted.log.push(one);
    }
    const committed = scripted.log.slice(0, scripted.commit);
    this.observer.onRaftStep(scripted.incarnation, inputs, {
      hardState,
      entries,
      write: entries.length > 0 ? 1 : undefined,
      messages: fields.messages ?? [],
      messagesAfterSync:
        fields.votes === undefined ? [] : [outgoingVoteGrant(fields.votes, scripted.term)],
      committed,
      accepted: [],
      refused: [],
      reads: [
        ...(fields.reads ?? []).map((id) => ({ id, readIndex: logIndex(scripted.commit) })),
        ...(fields.leaseReads ?? []).map((id) => {
          return { id, readIndex: logIndex(scripted.commit), leaseEndNs: 9 };
        }),
      ],
      refusedReads: [],
      transfers: [],
      transferee: undefined,
      changes: [],
      configuration: this.#initial,
      configurationIndex: logIndex(0),
      rejected: [],
      chunks: [],
      needSnapshot: [],
      role: scripted.role,
      term: toTerm(scripted.term),
      leader: undefined,
      commitIndex: logIndex(scripted.commit),
      firstIndex: logIndex(1),
      lastIndex: logIndex(fields.last ?? scripted.log.length),
      deadlineNs: 0,
    } satisfies Ready);
    if (hardState === undefined && entries.length === 0) return this;
    return this.writeWal(id, { hardState, entries });
  }

  writeWal(id: string, ...records: readonly AtomicWalUpdate[]): this {
    const scripted = this.#requireNode(id);
    scripted.end += 100;
    this.observer.onWalWritten(scripted.incarnation, 'wal', scripted.end, records);
    return this;
  }

  /** Syncs the node's WAL, entirely or up to `bytes`. */
  syncWal(id: string, bytes?: number): this {
    this.observer.onFileSynced(nodeId(id), 'wal', bytes ?? this.#requireNode(id).end);
    return this;
  }

  /** Performs and syncs the same step on several nodes. */
  stepAndSyncAll(ids: readonly string[], fields: ScriptedStepOutput): this {
    for (const id of ids) this.emitScriptedStep(id, fields).syncWal(id);
    return this;
  }

  /** Elects a node in term `at` with durable votes, and appends `own` to its log. */
  electLeader(
    id: string,
    at: number,
    own: readonly Entry[] = [commandEntry(this.#requireNode(id).log.length + 1, at)],
  ): this {
    this.emitScriptedStep(id, { role: 'candidate', term: at, hard: makeHardState(at, id) }).syncWal(
      id,
    );
    const voters = [...this.#nodes].filter(
      ([name, scripted]) => name !== id && scripted.hard.term < at,
    );
    for (const [name, scripted] of voters.slice(0, Math.floor(this.#nodes.size / 2))) {
      scripted.hard = makeHardState(at, id);
      this.writeWal(name, { hardState: scripted.hard }).syncWal(name);
    }
    return this.emitScriptedStep(id, { role: 'leader', entries: own }).syncWal(id);
  }

  applyEntries(id: string, ...entries: readonly (Entry | number)[]): this {
    const { incarnation, log } = this.#requireNode(id);
    for (const one of entries) {
      const applied = typeof one === 'number' ? defined(log[one - 1], `entry ${one}`) : one;
      this.observer.onEntryApplied(incarnation, applied, undefined);
    }
    return this;
  }

  submitRequest(id: string, what: 'command' | 'read' | 'stale'): number {
    const request: Request =
      what === 'command'
        ? { type: 'command', command: { type: 'put', key: 'k', value: '1' } }
        : { type: 'read', key: 'k', consistency: what === 'read' ? 'linearizable' : 'stale' };
    this.#requests += 1;
    this.observer.onClientRequest(this.#requireNode(id).incarnation, this.#requests, request);
    return this.#requests;
  }

  sendResponse(id: string, request: number, appliedIndex: number, servedBy: string = id): this {
    const served = {
      servedBy: nodeId(servedBy),
      term: this.#requireNode(servedBy).term,
      appliedIndex,
    };
    const answer: StoreResponse = { type: 'ok', value: null, applied: true, ...served };
    this.observer.onClientResponse(this.#requireNode(id).incarnation, request, answer);
    return this;
  }

  incarnationOf(id: string): Incarnation {
    return this.#requireNode(id).incarnation;
  }

  #requireNode(id: string): ScriptedNode {
    return defined(this.#nodes.get(id), `there is no node ${id}`);
  }
}

function outgoingVoteGrant(to: string, at: number): Envelope {
  const message = {
    type: 'vote-response',
    preVote: false,
    term: toTerm(at),
    granted: true,
  } as const;
  return { to: nodeId(to), message };
}

/** Creates a vote request from a candidate whose log ends at `last`. */
export function makeVoteRequestInput(
  from: string,
  at: number,
  last: readonly [number, number] = [0, 0],
): RaftCoreInput {
  const lastLog = { index: logIndex(last[0]), term: toTerm(last[1]) };
  const message = { type: 'request-vote', preVote: false, term: toTerm(at), lastLog } as const;
  return { type: 'message', from: nodeId(from), message };
}

/** Creates a successful append response up to index `match`. */
export function appendAckInput(from: string, at: number, match: number): RaftCoreInput {
  const result = { success: true, matchIndex: logIndex(match) } as const;
  const message = { type: 'append-response', term: toTerm(at), round: 0, result } as const;
  return { type: 'message', from: nodeId(from), message };
}

/** Creates an empty append from the leader of term `at`. */
export function heartbeatInput(from: string, at: number): RaftCoreInput {
  const position = { index: logIndex(0), term: toTerm(0) };
  const fields = { prev: position, entries: [], leaderCommit: logIndex(0), round: 0 } as const;
  const message = { type: 'append-entries', term: toTerm(at), ...fields } as const;
  return { type: 'message', from: nodeId(from), message };
}

export function grantedVoteInput(from: string, at: number): RaftCoreInput {
  const message = {
    type: 'vote-response',
    preVote: false,
    term: toTerm(at),
    granted: true,
  } as const;
  return { type: 'message', from: nodeId(from), message };
}
