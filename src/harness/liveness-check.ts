import type { Clock } from '../contracts/clock.ts';
import type { NodeId } from '../contracts/names.ts';
import { formatDuration, formatTimeSinceStart, MILLISECOND, SECOND } from '../lib/duration.ts';
import { leavesMajorityOfEachRole, selectServingNodes } from '../lib/roles.ts';
import { KeyedSerialQueue } from '../lib/serial-queue.ts';
import type { ClusterEvent, ClusterFinding } from '../results/cluster-log.ts';
import type { NemesisRunner } from './faults/runner.ts';
import type { ClusterStatusPoller } from './observer.ts';
import type { FinishedOperation } from './recorder.ts';
import { NodeServiceTracker, type Refusal } from './node-service.ts';
import { classifyOperation } from './outage-watch.ts';

const CHECK_INTERVAL_NS = 100 * MILLISECOND;
/** If a check is later than this, Gong itself lacks CPU time, and a probe can time out for that reason. */
const OWN_DELAY_NS_MAX = 200 * MILLISECOND;
/** A stall that has lasted this share of the timeout is observed until its end or the timeout. */
export const SUSPECTED_STALL_SHARE = 0.15;
/** At the end of a run, even a stall of this length is observed. It spans two probes of a node. */
const FINAL_STALL_NS = SECOND / 2;
/** At the end of a run, the nodes must have been healthy for this long, so that a stall can show. */
const FINAL_QUIET_NS = FINAL_STALL_NS + 3 * CHECK_INTERVAL_NS;
/** A store that commits this many entries while its writes time out is overloaded, not stalled. */
const OVERLOAD_ENTRIES_MIN = 50;
/**
 * During these shares of the timeout, a stalled store gets few requests, so that it can recover from
 * overload. The full load then returns, because few requests might all miss the node that serves.
 */
const RELIEF = { fromShare: 0.2, toShare: 0.7, intervalNs: 100 * MILLISECOND };
const RELIEF_SHARE = RELIEF.toShare - RELIEF.fromShare;
/** Every healthy node must have failed this many operations, since clients may avoid the leader. */
const FAILURES_PER_NODE_MIN = 2;

export interface LivenessCheckOptions {
  readonly clock: Clock;
  readonly observer: ClusterStatusPoller;
  /** The value of `--progress-timeout`. */
  readonly timeoutNs: number;
  readonly faults: Pick<NemesisRunner, 'startedFaults' | 'membershipChangedNs'>;
  /** The longest time that a node may need to respond after a restart. */
  readonly startupNs: number;
  /** Whether Gong has started a process for the node, and that process still runs. */
  readonly isRunning: (node: NodeId) => boolean;
  readonly report: (finding: ClusterFinding) => void;
  /** Whether a node has crashed. A crash outranks a stall, so no stall is then awaited. */
  readonly hasCrashed: () => boolean;
  /** Whether each node must keep serving its clients, as in a store without a leader. */
  readonly checksEachNode?: boolean;
}

/** The reads or the writes of a run, since their last success or the last change of health. */
interface Stall {
  sinceNs: number;
  /** Whether an operation has succeeded since the last change of health. */
  hasSucceeded: boolean;
  readonly failures: Map<NodeId, number>;
}

/**
 * Detects a store that completes no read or no write although enough nodes are healthy: a majority
 * if the target elects a leader, and otherwise all nodes. It also detects a healthy node that lags
 * behind and applies nothing, one that ceases to serve its clients, and a running node that never responds again.
 *
 * A node is healthy if it responds to probes and no fault affects it. Time counts only while every
 * active fault leaves the other nodes connected and at full speed, and each change restarts it.
 */
export class LivenessChecker {
  readonly #options: LivenessCheckOptions;
  /** An operation class is listed after its first success. */
  readonly #stalls = new Map<'read' | 'write', Stall>();
  readonly #services: ReadonlyMap<'read' | 'write', NodeServiceTracker>;
  /** Whether all nodes are healthy and no fault is active. */
  #isCalm = false;
  readonly #servedNs = { read: 0, write: 0 };
  /** Nodes that lost their data and have not caught up. They may be unable to vote. */
  readonly #recovering = new Set<NodeId>();
  /** The healthy nodes; empty if they are too few. */
  #healthy: readonly NodeId[] = [];
  /** The applied index of each node that lags, and when that index last changed. */
  readonly #stuck = new Map<NodeId, { readonly index: number; readonly sinceNs: number }>();
  /** Since when each running node has not responded, while no fault was active. */
  readonly #silent = new Map<NodeId, number>();
  /** The highest commit index at the start of the current stall of writes. */
  #committedBefore = { sinceNs: -1, index: 0 };
  /** Until when the load is reduced for a store that commits entries while its writes fail. */
  #overloadedUntilNs = 0;
  /** `Stall.failures` stays empty if the commits restart the stall before each request times out. */
  #hasLastWriteFailed = false;
  readonly #turns = new KeyedSerialQueue();
  #situation = '';
  #situationSinceNs = 0;
  #isRelieving = false;
  #hasReported = false;

  constructor(options: LivenessCheckOptions) {
    this.#options = options;
    const roleOf = (node: NodeId) => options.observer.status(node)?.role;
    const names = options.checksEachNode === true ? (['read', 'write'] as const) : [];
    this.#services = new Map(names.map((name) => [name, new NodeServiceTracker(roleOf)]));
  }

  record(operation: FinishedOperation, isMutation: boolean): void {
    const { node, completion, invokedNs, completedNs } = operation;
    const name = classifyOperation(operation, isMutation);
    const isWrite = name === 'write';
    if (this.#isCalm && invokedNs >= this.#situationSinceNs)
      this.#services.get(name)?.record(operation);
    const stall = this.#stalls.get(name);
    if (isWrite) this.#hasLastWriteFailed = completion.type !== 'ok';
    if (completion.type === 'ok') {
      // An overloaded node may miss every probe, and still serve its clients.
      this.#silent.delete(node);
      this.#servedNs[name] = completedNs;
      if (isWrite) this.#overloadedUntilNs = 0;
      const current = stall ?? { sinceNs: 0, hasSucceeded: true, failures: new Map() };
      current.hasSucceeded = true;
      restart(current, completedNs);
      this.#stalls.set(name, current);
    } else if (stall !== undefined && invokedNs >= stall.sinceNs) {
      stall.failures.set(node, (stall.failures.get(node) ?? 0) + 1);
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !this.#hasReported) {
      this.#updateHealth();
      this.#updateStuckNodes();
      this.#updateSilentNodes();
      this.#excuseOverload();
      this.#updateRelief();
      this.#reportStall();
      const dueNs = this.#options.clock.now() + CHECK_INTERVAL_NS;
      await this.#options.clock.sleep(CHECK_INTERVAL_NS, signal);
      this.#discountOwnDelay(this.#options.clock.now() - dueNs);
    }
    this.#isRelieving = false;
  }

  /** Delays the next operation of a client while the store may be overloaded. Clients take turns. */
  async waitForTurn(signal: AbortSignal): Promise<void> {
    if (!this.#isRelieving) return;
    await this.#turns.run('turn', async () => {
      if (this.#isRelieving) await this.#options.clock.sleep(RELIEF.intervalNs, signal);
    });
  }

  /** Waits while a stall is under way, because a heal would hide its outcome. */
  async waitBeforeHeal(signal: AbortSignal): Promise<void> {
    const { observer, timeoutNs } = this.#options;
    const isOver = (): boolean => !this.#isStalledFor(SUSPECTED_STALL_SHARE * timeoutNs);
    // The failures that confirm a stall come later under a reduced load.
    await observer.waitUntil(isOver, (1 + RELIEF_SHARE) * timeoutNs, signal);
  }

  /** Waits until all nodes respond and reads and writes succeed after the last heal, or until a stall is reported. */
  async waitForRecovery(signal: AbortSignal): Promise<void> {
    const { clock, observer, timeoutNs, hasCrashed } = this.#options;
    const hasRecovered = (): boolean =>
      observer.voters.every(
        (node) => observer.status(node) !== undefined || observer.isLost(node),
      ) &&
      clock.now() - this.#situationSinceNs >= FINAL_QUIET_NS &&
      this.#stalls.values().every(({ hasSucceeded }) => hasSucceeded) &&
      this.#findRefusingNode(({ sinceNs }) => clock.now() - sinceNs >= FINAL_STALL_NS) ===
        undefined &&
      !this.#isStalledFor(Math.min(FINAL_STALL_NS, timeoutNs));
    // A node that is still starting restarts the time once more.
    await observer.waitUntil(
      () => this.#hasReported || hasCrashed() || hasRecovered(),
      timeoutNs + Math.max(timeoutNs, this.#options.startupNs),
      signal,
    );
  }

  /** Describes a node that has been refusing its clients, or applying nothing, for at least this long. */
  findSuspectNode(lengthNsMin: number): string | undefined {
    return this.#findLongRefusal(lengthNsMin) ?? this.#findStuckNode(lengthNsMin);
  }

  /** Lists the nodes that must each keep accepting writes. */
  listWriters(): readonly NodeId[] {
    return this.#services.get('write')?.listServingNodes() ?? [];
  }

  #findLongRefusal(lengthNsMin: number): string | undefined {
    return this.#findRefusingNode(
      ({ sinceNs, untilNs, isBeyondChance }) => isBeyondChance && untilNs - sinceNs >= lengthNsMin,
    );
  }

  #findRefusingNode(isSuch: (refusal: Refusal) => boolean): string | undefined {
    for (const [name, services] of this.#services) {
      const refusals = services.listRefusals().filter(({ node }) => this.#healthy.includes(node));
      // If no node serves, the stall of the whole store applies, which also considers an overload.
      const servedNs = this.#servedNs[name];
      const found = refusals.find((one) => 2 * servedNs > one.sinceNs + one.untilNs && isSuch(one));
      if (found === undefined) continue;
      return `${found.node} served no ${name} ${describeSpan(found.sinceNs, found.untilNs)}, although other nodes did, it responded to probes and no fault was active: ${found.error}`;
    }
    return undefined;
  }

  /** The time in which Gong sent no request and read no response says nothing about the store. */
  #discountOwnDelay(lateNs: number): void {
    if (lateNs <= OWN_DELAY_NS_MAX) return;
    const nowNs = this.#options.clock.now();
    for (const stall of this.#stalls.values())
      stall.sinceNs = Math.min(nowNs, stall.sinceNs + lateNs);
    for (const services of this.#services.values()) services.discount(lateNs);
    this.#silent.clear();
    this.#stuck.clear();
  }

  #updateRelief(): void {
    const { clock, timeoutNs } = this.#options;
    const countStalls = (share: number): number =>
      this.#listStalls(share * timeoutNs).length +
      (this.#findLongRefusal(share * timeoutNs) === undefined ? 0 : 1);
    const isDue = clock.now() < this.#overloadedUntilNs || countStalls(RELIEF.fromShare) > 0;
    this.#isRelieving = isDue && countStalls(RELIEF.toShare) === 0;
  }

  #isStalledFor(lengthNs: number): boolean {
    if (this.#hasReported || this.#options.hasCrashed()) return false;
    return this.#listStalls(lengthNs).length > 0 || this.#findStuckNode(lengthNs) !== undefined;
  }

  #excuseOverload(): void {
    const { observer, clock, faults, timeoutNs } = this.#options;
    const writes = this.#stalls.get('write');
    if (writes === undefined) return;
    const index = Math.max(...observer.voters.map((one) => observer.status(one)?.commitIndex ?? 0));
    if (this.#committedBefore.sinceNs !== writes.sinceNs)
      this.#committedBefore = { sinceNs: writes.sinceNs, index };
    if (index - this.#committedBefore.index < OVERLOAD_ENTRIES_MIN) return;
    if (this.#hasLastWriteFailed && faults.startedFaults.length === 0)
      this.#overloadedUntilNs = clock.now() + RELIEF_SHARE * timeoutNs;
    for (const stall of this.#stalls.values()) restart(stall, clock.now());
  }

  #updateHealth(): void {
    const { observer, clock } = this.#options;
    const { startedFaults: faults, membershipChangedNs } = this.#options.faults;
    const { nodes, voters, hasLeader, roles, lagging = [] } = observer.view();
    for (const node of this.#recovering) if (!lagging.includes(node)) this.#recovering.delete(node);
    const victims = faults.flatMap((fault) => fault.victims);
    for (const fault of faults) {
      if (fault.erasesState) for (const node of fault.victims) this.#recovering.add(node);
    }
    const unhealthy = voters.filter(
      (node) =>
        victims.includes(node) ||
        this.#recovering.has(node) ||
        observer.isDamaged(node) ||
        observer.status(node) === undefined,
    );
    const areEnough =
      hasLeader === true
        ? 2 * unhealthy.length < voters.length && leavesMajorityOfEachRole(unhealthy, roles)
        : unhealthy.length === 0;
    // The last report of the members before an outage may be outdated.
    const areVotersKnown =
      observer.membersRequestedNs >= membershipChangedNs &&
      (observer.members?.outgoing.length ?? 0) === 0;
    // If all nodes are up and connected, every set of voters has a quorum.
    const isUndisturbed =
      faults.every(({ onlyChangesMembers }) => onlyChangesMembers === true) &&
      nodes.every((node) => observer.status(node) !== undefined);
    const isExpectedToServe = areVotersKnown
      ? areEnough && faults.every(({ sparesOthers }) => sparesOthers)
      : areEnough && isUndisturbed;
    const healthy = voters.filter((node) => !unhealthy.includes(node));
    this.#healthy = isExpectedToServe ? selectServingNodes(healthy, roles) : [];
    // A node may rightly refuse its clients if it has been removed unnoticed.
    const mayBeRemoved = this.#services.size > 0 && !observer.knowsVotersSince(membershipChangedNs);
    const numbers = faults.map(({ fault }) => fault);
    const situation = JSON.stringify([this.#healthy, healthy, numbers, mayBeRemoved]);
    if (situation === this.#situation) return;
    this.#situation = situation;
    this.#isCalm = isExpectedToServe && faults.length === 0 && !mayBeRemoved;
    for (const services of this.#services.values()) services.beginPeriod();
    this.#situationSinceNs = clock.now();
    for (const stall of this.#stalls.values()) {
      stall.hasSucceeded = false;
      restart(stall, clock.now());
    }
    this.#stuck.clear();
  }

  #updateStuckNodes(): void {
    const { observer, clock, faults } = this.#options;
    // During a fault, the node that has the missing entries may be unreachable.
    const isComplete = observer.voters.every((node) => observer.status(node) !== undefined);
    const lagging = faults.startedFaults.length === 0 && isComplete ? observer.laggingVoters() : [];
    for (const node of observer.voters) {
      const { commitIndex, lastApplied: index = commitIndex } = observer.status(node) ?? {};
      if (index === undefined || !lagging.includes(node) || observer.isDamaged(node))
        this.#stuck.delete(node);
      else if (this.#stuck.get(node)?.index !== index)
        this.#stuck.set(node, { index, sinceNs: clock.now() });
    }
  }

  #updateSilentNodes(): void {
    const { observer, clock, faults, isRunning } = this.#options;
    // A removed member may rightly stop responding.
    const isQuiet =
      faults.startedFaults.length === 0 && observer.knowsVotersSince(faults.membershipChangedNs);
    for (const node of observer.voters) {
      const isSilent = isQuiet && isRunning(node) && observer.status(node) === undefined;
      if (!isSilent || observer.isDamaged(node)) this.#silent.delete(node);
      else if (!this.#silent.has(node)) this.#silent.set(node, clock.now());
    }
  }

  #findSilentNode(): string | undefined {
    const { clock, timeoutNs, startupNs, hasCrashed } = this.#options;
    const nowNs = clock.now();
    const found = [...this.#silent].find(
      ([, sinceNs]) => nowNs - sinceNs >= Math.max(timeoutNs, startupNs),
    );
    if (found === undefined || hasCrashed()) return undefined;
    return `${found[0]} responded to no probe ${describeSpan(found[1], nowNs)}, although its process was running and no fault was active`;
  }

  #findStuckNode(lengthNsMin: number): string | undefined {
    const nowNs = this.#options.clock.now();
    for (const [node, { index, sinceNs }] of this.#stuck) {
      if (nowNs - sinceNs < lengthNsMin) continue;
      return (
        `${node} applied nothing beyond index ${index} ${describeSpan(sinceNs, nowNs)}, although ` +
        'other nodes had committed more and no fault was active'
      );
    }
    return undefined;
  }

  #listStalls(lengthNsMin: number): readonly (readonly [string, Stall])[] {
    const nowNs = this.#options.clock.now();
    if (this.#healthy.length === 0) return [];
    return [...this.#stalls].filter(([, { sinceNs }]) => nowNs - sinceNs >= lengthNsMin);
  }

  #reportStall(): void {
    const { clock, timeoutNs, report } = this.#options;
    const [found] = this.#listStalls(timeoutNs).filter(([, { failures }]) =>
      this.#healthy.every((node) => (failures.get(node) ?? 0) >= FAILURES_PER_NODE_MIN),
    );
    const atNs = clock.now();
    const sentence =
      found === undefined
        ? (this.findSuspectNode(timeoutNs) ?? this.#findSilentNode())
        : `no ${found[0]} succeeded ${describeSpan(found[1].sinceNs, atNs)}, although ` +
          `${this.#healthy.join(', ')} were running and no fault affected them`;
    if (sentence === undefined) return;
    this.#hasReported = true;
    report({ check: 'no-progress', severity: 'stall', atNs, sentence, statuses: [] });
  }
}

function describeSpan(fromNs: number, untilNs: number): string {
  return `for ${formatDuration(untilNs - fromNs)} from ${formatTimeSinceStart(fromNs)}`;
}

function restart(stall: Stall, nowNs: number): void {
  stall.sinceNs = nowNs;
  if (stall.failures.size > 0) stall.failures.clear();
}

export type ClockStep = Extract<ClusterEvent, { readonly type: 'inject' }>;

/** A node that waits for a time on its wall clock stalls after a step back, or after the heal of a step forward. */
export function mentionClockStep(
  finding: ClusterFinding,
  step: ClockStep | undefined,
): ClusterFinding {
  if (step === undefined || finding.check !== 'no-progress') return finding;
  const fault = `${step.kind}:${step.shape} stepped the wall clock of ${step.victims.join(', ')} at ${formatTimeSinceStart(step.time)}`;
  return { ...finding, sentence: `${finding.sentence}; however, ${fault}` };
}
