import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { FaultGoal } from '../../contracts/fault-record.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { ClusterView, NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import type { Workload } from '../../contracts/workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { excludeFrontends, leavesMajorityOfEachRole } from '../../lib/roles.ts';
import type { StartedOperation } from '../interpreter/ports.ts';
import { classifyOperation } from '../outage-watch.ts';
import type { FinishedOperation } from '../recorder.ts';
import { BlockedKeys } from './blocked-keys.ts';

/** Readers request the latest keys, so older ones need not be remembered. */
const WRITTEN_KEYS_MAX = 1_000;
/** A key is blocked if it waits this long, and for this multiple of the mean latency. */
const BLOCKED_WAIT = { leastNs: 100 * MILLISECOND, latencies: 5 };
/** The weight of each operation in the moving average of the latency. */
const LATENCY_WEIGHT = 0.02;
const RANDOM_MINORITY_SHAPES = ['one', 'minority', 'halves'];

/** Whether `--nemesis` planned the fault, and no other fault overlaps it. */
export function isGenerated({ word, lane, resolved }: PlannedFault): boolean {
  return word !== undefined && lane === undefined && resolved === undefined;
}

/** Whether the victims of such a fault take no part in the cluster, and keep their data. */
export function isolatesVictims(
  { evidence }: Pick<NemesisShape, 'evidence'>,
  effects: readonly FaultEffect[],
): boolean {
  return evidence.some(({ service }) => service === 'gone') && !effects.includes('may-erase-state');
}

/** Whether the shape isolates randomly chosen nodes, and leaves a majority. */
export function isolatesMinority(shape: NemesisShape, effects: readonly FaultEffect[]): boolean {
  return RANDOM_MINORITY_SHAPES.includes(shape.shape) && isolatesVictims(shape, effects);
}

export function leavesMajority(
  victims: readonly NodeId[],
  { voters, roles }: Pick<ClusterView, 'voters' | 'roles'>,
): boolean {
  const lost = voters.filter((node) => victims.includes(node));
  return 2 * lost.length < voters.length && leavesMajorityOfEachRole(victims, roles);
}

/** Returns the nodes that hold data, and without which each role keeps a majority. */
export function listReplaceableNodes(
  view: Pick<ClusterView, 'voters' | 'roles'>,
): readonly NodeId[] {
  return excludeFrontends(view.voters, view.roles).filter((node) => leavesMajority([node], view));
}

/** Returns whether an operation was acknowledged and changed the store. */
export function isAcknowledgedWrite(
  { invocation, completion }: FinishedOperation,
  workload: Pick<Workload, 'mutations' | 'effects'>,
): boolean {
  if (completion.type !== 'ok' || completion.applied === false) return false;
  if (!workload.mutations.includes(invocation.f)) return false;
  // A transaction or a dequeue may only read. A delete has no effect that a read could identify.
  const effects = workload.effects?.(invocation, completion) ?? [];
  return effects.length === 0 || effects.some(({ type }) => type === 'wrote');
}

export interface GoalDefinition extends Pick<
  FaultGoal,
  'mayDeposeLeader' | 'oldLeader' | 'isRequired'
> {
  readonly victims: readonly NodeId[];
  readonly startedNs: number;
  readonly writesMin: number;
  /** The nodes of which one must get a read; empty if the old leader cannot respond. */
  readonly readers: readonly NodeId[];
  /**
   * Before the election, a node may have redirected a write to the old leader. Undefined if no
   * election is observed, so that only a blocked key can show a failover.
   */
  readonly hasMajorityLeader: (() => boolean) | undefined;
  /** Whether the goal includes a failover. Otherwise any write suffices. */
  readonly needsFailover: boolean;
}

/** Counts the operations that bring one fault to its goal. */
export class GoalWatch {
  /** When the other nodes first acknowledged a write to any key. */
  servedNs: number | undefined;
  readonly blocked: BlockedKeys;
  readonly #goal: GoalDefinition;
  readonly #keys = new Set<string | undefined>();
  #writes = 0;
  #firstWriteNs: number | null = null;
  #reads = 0;

  constructor(goal: GoalDefinition, meanLatencyNs: number) {
    this.#goal = goal;
    const { leastNs, latencies } = BLOCKED_WAIT;
    this.blocked = new BlockedKeys(goal.startedNs, Math.max(leastNs, latencies * meanLatencyNs));
  }

  get progress(): FaultGoal {
    const { mayDeposeLeader, oldLeader, isRequired, writesMin, readers } = this.#goal;
    const reads = readers.length === 0 ? null : this.#reads;
    const [writes, firstWriteNs] = [this.#writes, this.#firstWriteNs];
    const lacksFailover = this.#goal.needsFailover && firstWriteNs === null;
    const isReached = writes >= writesMin && reads !== 0 && !lacksFailover;
    return { mayDeposeLeader, oldLeader, isRequired, isReached, writes, firstWriteNs, reads };
  }

  recordInvocation(operation: StartedOperation): void {
    if (!this.#goal.victims.includes(operation.node)) this.blocked.recordInvocation(operation);
  }

  recordCompletion(operation: FinishedOperation, isWrite: boolean): void {
    const { node, invocation, completion, invokedNs, completedNs } = operation;
    const { victims, startedNs, hasMajorityLeader } = this.#goal;
    const isOfVictim = victims.some((one) => one === node || one === completion.servedBy);
    if (invokedNs < startedNs || isOfVictim) return;
    const wasBlocked = this.blocked.recordCompletion(operation);
    if (!isWrite) return;
    if (this.#keys.size >= WRITTEN_KEYS_MAX) this.#keys.delete(this.#keys.values().next().value);
    this.#keys.add(invocation.key);
    if (this.#writes === 0 && hasMajorityLeader?.() === false) return;
    this.#writes++;
    this.servedNs ??= completedNs;
    if (wasBlocked || hasMajorityLeader !== undefined)
      this.#firstWriteNs ??= completedNs - startedNs;
  }

  /** @param isAnyKey - true for a workload without pure reads, whose next operation must do */
  recordRead({ node, invocation }: StartedOperation, isAnyKey: boolean): void {
    const isOfWrittenKey = isAnyKey ? this.#writes > 0 : this.#keys.has(invocation.key);
    if (isOfWrittenKey && this.#goal.readers.includes(node)) this.#reads++;
  }
}

/** Passes the operations of all clients, including the reserved ones, to the active goals. */
export class GoalTracker {
  /** Whether the workload can read a key without changing it. */
  readonly hasPureReads: boolean;
  /** Like `hasPureReads`, but a transaction that only reads counts too. */
  readonly hasReads: boolean;
  readonly #workload: Workload;
  readonly #active = new Set<GoalWatch>();
  #meanLatencyNs = 0;

  constructor(workload: Workload) {
    this.#workload = workload;
    const reads = workload.finalReadsFor('k0');
    this.hasPureReads = reads.some(({ f }) => !this.#isMutation(f));
    this.hasReads =
      this.hasPureReads ||
      reads.some((invocation) => classifyOperation({ invocation }, true) === 'read');
  }

  /** Counts operations until disposal. */
  watch(goal: GoalDefinition): GoalWatch & Disposable {
    const watch = new GoalWatch(goal, this.#meanLatencyNs);
    this.#active.add(watch);
    return Object.assign(watch, { [Symbol.dispose]: () => void this.#active.delete(watch) });
  }

  recordInvocation(operation: StartedOperation): void {
    if (this.#active.size === 0) return;
    for (const watch of this.#active) watch.recordInvocation(operation);
    if (this.hasPureReads && this.#isMutation(operation.invocation.f)) return;
    for (const watch of this.#active) watch.recordRead(operation, !this.hasPureReads);
  }

  recordCompletion(operation: FinishedOperation): void {
    if (this.#active.size === 0) {
      if (operation.completion.type !== 'ok') return;
      // The operations that an earlier fault has delayed must not dominate the average.
      const boundNs = Math.max(BLOCKED_WAIT.leastNs, 2 * this.#meanLatencyNs);
      const latencyNs = Math.min(boundNs, operation.completedNs - operation.invokedNs);
      this.#meanLatencyNs += LATENCY_WEIGHT * (latencyNs - this.#meanLatencyNs);
      return;
    }
    const isWrite = isAcknowledgedWrite(operation, this.#workload);
    for (const watch of this.#active) watch.recordCompletion(operation, isWrite);
  }

  #isMutation(f: string): boolean {
    return this.#workload.mutations.includes(f);
  }
}
