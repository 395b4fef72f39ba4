import type { InjectedFault } from '../../../contracts/evidence.ts';
import type { NodeId } from '../../../contracts/names.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { type NodeRole, parseRoleName } from '../../../lib/roles.ts';
import type { AuditRecord } from '../../../results/audit.ts';
import {
  drawLogUniform,
  type FaultPredicate,
  FIRST_TRIAL_FAULT_NS,
  isKill,
  isPause,
  type ScheduleLimits,
  type TrialFault,
} from '../schedules.ts';
import type { InstalledSnapshot } from '../../../results/cluster-log.ts';
import { type DrawableFault, isPartition } from '../../../plan/faults/drawable-faults.ts';

/** The shortest duration of a fault that then waits for its goal. */
const GOAL_FAULT_NS = 100 * MILLISECOND;
/** Without a leader, no failover may ever show, so a fault lasts at least this many failover times. */
const LEADERLESS_FAULT_FAILOVERS = 1.2;
/** A fault of this length shows whether the loss of a node blocks any key. It is extended if it does. */
const PROBING_FAULT_NS = 400 * MILLISECOND;
export const ASSUMED_WRITES_PER_SECOND = 300;
/** The clients need this long to work normally again, however fast the election is. */
const RECOVERY_NS_MIN = 500 * MILLISECOND;
/** The delay of all links starts before the first fault, and has a lane of its own. */
const DELAY_LEAD_NS = 300 * MILLISECOND;
const DELAY_LANE = 9;
/** On loopback, few requests are in flight when a fault starts. This delay multiplies their number. */
const WIDENING_DELAY_NS = 5 * MILLISECOND;
/** With this delay, most clients are in the middle of a commit, whose steps lie far apart. */
const COMMIT_DELAY_NS = 40 * MILLISECOND;
const SINGLE_NODE_SERVICE_NS = 1_000 * MILLISECOND;

/** The faults that the scenarios of a cluster can use. */
export interface ScenarioMeans {
  readonly faults: readonly DrawableFault[];
  /** The kind of fault that delays links; undefined if it is unavailable. */
  readonly delayKind: string | undefined;
  readonly hasLeader: boolean;
  /** Whether no other node can ever replace the primary. */
  readonly hasFixedPrimary: boolean;
  readonly nodes: number;
  /** The nodes that hold data, and that another node could replace. */
  readonly replaceableNodes: readonly NodeId[];
  /** The nodes to which the clients connect. */
  readonly servingNodes: readonly NodeId[];
  /** Without `hasLeader`: whether the loss of a node has been followed by a failover. Undefined until a trial has shown that. */
  readonly failsOver?: boolean | undefined;
  /** Whether any two of `faults` may be active at once. */
  readonly mayOverlap: boolean;
  /** False in a running cluster, which gets no long outages. */
  readonly startsNodes: boolean;
  /** The roles at which a fault on one node may aim. The servers of a service are not among them. */
  readonly roles: readonly NodeRole[];
  /** Whether the store has roles, and no leader that the clients could ask. */
  readonly isTiered: boolean;
  /** The roles on which the other nodes depend; see `listBackendRoles`. */
  readonly backends: readonly string[];
  /** Whether the nodes are the instances of a service, which may fail to start without their servers. */
  readonly isService: boolean;
  /** See `SnapshotTraits.retainedWrites`. */
  readonly retainedWrites?: number | undefined;
  /** The time to live plus the tolerance, if a workload checks the timing of leases. */
  readonly leaseNs?: number | undefined;
}

export interface ScenarioContext extends ScenarioMeans {
  /** The limits of a search, whose `endNs` is the most time that a scenario should take. */
  readonly limits: ScheduleLimits;
  /** The measured failover time, or else an estimate. */
  readonly failoverNs: number;
  /** The time from the start of the nodes until they served; 0 before the first trial has ended. */
  readonly startupNs: number;
  /** The writes per second that the store has shown; undefined before the first trial has ended. */
  readonly writesPerSecond: number | undefined;
  /** The highest probability of noise, if the store has served too little under the default. */
  readonly noiseMax: number | undefined;
  /** The number of earlier turns of the scenario. The first turn has the classic form. */
  readonly turn: number;
}

export interface FinishedScenario {
  /** The scenario's own faults that showed their evidence. */
  readonly faults: readonly InjectedFault[];
  readonly audit: AuditRecord | undefined;
  readonly snapshots: readonly InstalledSnapshot[];
}

/** A named schedule that exposes one well-known class of bugs. */
export interface HuntScenario {
  readonly name: string;
  /** `writes` is a closed loop of mostly writes. An `open` loop keeps sending to every node. */
  readonly load: 'any' | 'writes' | 'open';
  /** Whether only an audit shows the damage that the scenario may cause. */
  readonly needsAudit?: true;
  /** Whether the scenario leaves the store in a state that would hide the bugs of later ones. */
  readonly isLast?: true;
  /** Whether the goal includes a snapshot that a node has installed. */
  readonly needsSnapshot?: true;
  /** Whether the operations of the store could hide the bugs that the scenario exposes. */
  readonly runsAlone?: true;
  /** Whether the clients must wait for longer than each fault lasts, and so receive late responses. */
  readonly isPatient?: true;
  /** Whether the turns are short, and a trial has as many as fit. */
  readonly isRepeated?: true;
  /** Whether one turn takes all the time of its trial. */
  readonly fillsTrial?: true;
  /** Returns what the scenario lacks in this cluster, such as `partitions`. */
  findMissingMeans(means: ScenarioMeans): string | undefined;
  draw(schedule: ScenarioSchedule): readonly TrialFault[];
  /** Whether the trial brought about the situation that the scenario is meant to test. */
  hasReachedGoal(run: FinishedScenario): boolean;
}

export type FaultChoice = Pick<TrialFault, 'kind' | 'shape' | 'recovery' | 'victims'>;
export type FaultDetails = Partial<Omit<TrialFault, 'kind' | 'shape' | 'durationNs'>>;

/** Returns a fault of the first kind that has one of the shapes, which are in order of preference. */
export function findFault(
  { faults, hasLeader, nodes, roles }: ScenarioMeans,
  kinds: readonly FaultPredicate[],
  ...shapes: readonly string[]
): FaultChoice | undefined {
  const candidates = kinds.flatMap((isKind) =>
    shapes.flatMap((shape) => {
      // A hunt draws `follower` and roles only by name, but a store that survives `one` survives them too.
      const isImplied =
        (shape === 'follower' && hasLeader && nodes >= 3) ||
        roles.some(({ name }) => name === parseRoleName(shape));
      const found = faults.find(
        (one) => isKind(one) && (one.shape === shape || (isImplied && one.shape === 'one')),
      );
      return found === undefined ? [] : { kind: found.kind, shape };
    }),
  );
  return candidates[0];
}

/** Returns what a cluster lacks to go on without one node. */
export function findMissingIsolation(means: ScenarioMeans, shape: string): string | undefined {
  if (means.nodes < 3) return 'three nodes';
  const fault = findFault(means, [isPartition, isKill, isPause], shape, 'one');
  return fault === undefined ? 'a partition, kill or pause of one node' : undefined;
}

/** Returns what a cluster lacks to replace a leader. */
export function findMissingFailover(means: ScenarioMeans): string | undefined {
  const missing = findMissingIsolation(means, 'leader');
  const neverFailsOver = means.hasFixedPrimary || means.failsOver === false;
  return missing ?? (neverFailsOver ? 'a store that fails over' : undefined);
}

/** Returns what a cluster lacks to cut off a leader while its predecessor is still cut off. */
export function findMissingLeaderCuts(means: ScenarioMeans): string | undefined {
  if (means.nodes < 3) return 'three nodes';
  if (!means.hasLeader) return 'a target that reports its leader';
  if (findFault(means, [isPartition], 'leader') === undefined) return 'a partition of the leader';
  return means.mayOverlap ? undefined : 'overlapping faults';
}

/** Whether a leader was cut off while another one was. */
export function hasCutOffTwoLeaders({ faults }: FinishedScenario): boolean {
  const cuts = faults.filter(({ leader }) => leader !== null);
  return cuts.some((first) =>
    cuts.some(
      ({ leader, startedNs }) =>
        leader !== first.leader && first.startedNs < startedNs && startedNs < first.healedNs,
    ),
  );
}

/** Builds the schedule of a scenario. Unless a fault names a lane, it follows the previous one. */
export class ScenarioSchedule {
  readonly context: ScenarioContext;
  readonly random: SeededRandomGenerator;
  /** The planned start of the next fault. */
  atNs: number = FIRST_TRIAL_FAULT_NS;
  readonly #faults: TrialFault[] = [];
  /** The expected sum of the times by which faults wait for their goals. */
  #extensionNs = 0;

  constructor(context: ScenarioContext, random: SeededRandomGenerator) {
    this.context = context;
    this.random = random;
  }

  get isVariation(): boolean {
    return this.context.turn > 0;
  }

  get faults(): readonly TrialFault[] {
    return this.#faults.toSorted((a, b) => a.atNs - b.atNs);
  }

  /** The time at which the last fault and the recovery from it will probably have ended. */
  get expectedEndNs(): number {
    return this.atNs + this.#extensionNs;
  }

  /** Whether a further fault fits. The first one always does. */
  hasTime(lengthNsMax: number = Infinity): boolean {
    const endNs = Math.min(lengthNsMax, this.context.limits.endNs);
    return this.#faults.length === 0 || this.expectedEndNs < endNs;
  }

  /** Draws a log-uniform time between two multiples of the failover time. */
  drawFailovers(min: number, max: number): number {
    return drawLogUniform({ min, max }, this.random) * this.context.failoverNs;
  }

  /** Returns `classic` in the first turn of the scenario, and else a random element of the list. */
  vary<T>(classic: T, ...others: readonly T[]): T {
    return this.isVariation ? this.random.pick([classic, ...others]) : classic;
  }

  find(kinds: readonly FaultPredicate[], ...shapes: readonly string[]): FaultChoice | undefined {
    return findFault(this.context, kinds, ...shapes);
  }

  /** Adds a fault that starts now and may overlap any other, unless it names a lane. */
  addAlongside(fault: FaultChoice | undefined, durationNs: number, details?: FaultDetails): void {
    if (fault === undefined) return;
    const {
      atNs = this.atNs,
      waitNs = 4 * this.context.failoverNs,
      delayNs,
      afterNs,
      provocationNs,
    } = details ?? {};
    this.#faults.push({
      ...fault,
      ...details,
      atNs: roundToMilliseconds(atNs),
      durationNs: roundToMilliseconds(durationNs),
      waitNs: roundToMilliseconds(waitNs),
      ...(delayNs !== undefined && { delayNs: roundToMilliseconds(delayNs) }),
      ...(afterNs !== undefined && { afterNs: roundToMilliseconds(afterNs) }),
      ...(provocationNs !== undefined && { provocationNs: roundToMilliseconds(provocationNs) }),
      seed: details?.seed ?? String(this.random.integer(0, 999_999)),
    });
  }

  /** Adds a fault that starts when the previous one has healed. */
  add(fault: FaultChoice | undefined, durationNs: number, details?: FaultDetails): void {
    this.addAlongside(fault, durationNs, { lane: 0, ...details });
    if (fault !== undefined) this.atNs += durationNs;
  }

  /** Adds a fault that waits up to `waitNs` for the store to acknowledge a write again. */
  addAfterWrite(fault: FaultChoice | undefined, durationNs: number, waitNs: number): void {
    // The clients of a single node need time between its outages.
    const afterNs = this.context.nodes === 1 ? SINGLE_NODE_SERVICE_NS : 0;
    this.add(fault, durationNs, { on: 'write', waitNs, ...(afterNs > 0 && { afterNs }) });
    this.#extensionNs += afterNs;
  }

  /** Adds a fault that lasts until its goal, and the time to recover from it. */
  addUntilGoal(fault: FaultChoice | undefined, details: FaultDetails): void {
    if (fault === undefined) return;
    const { failoverNs, writesPerSecond = ASSUMED_WRITES_PER_SECOND, hasLeader } = this.context;
    const { untilFailover = false, untilWrites = 0 } = details;
    const includesFailover = untilFailover && !hasLeader && this.context.failsOver === true;
    this.add(
      fault,
      includesFailover
        ? LEADERLESS_FAULT_FAILOVERS * failoverNs
        : hasLeader
          ? GOAL_FAULT_NS
          : PROBING_FAULT_NS,
      details,
    );
    this.#extensionNs +=
      (untilFailover && !includesFailover ? failoverNs : 0) + (1e9 * untilWrites) / writesPerSecond;
    this.atNs += Math.max(RECOVERY_NS_MIN, failoverNs / 2);
  }

  /** Accounts for the time that the last fault will probably wait beyond its duration. */
  expectExtension(ns: number): void {
    this.#extensionNs += ns;
  }

  /** Delays all links a little until now, so that each fault meets many requests in flight. */
  widenRoundTrips(): void {
    this.delayAllLinks(WIDENING_DELAY_NS / this.context.failoverNs);
  }

  /** Like `widenRoundTrips`, but for a few crashes, each of which must interrupt many commits. */
  prolongCommits(): void {
    this.delayAllLinks(this.vary(COMMIT_DELAY_NS, WIDENING_DELAY_NS) / this.context.failoverNs);
  }

  /** Delays all links by a share of the failover time, from `fromNs` until now. */
  delayAllLinks(share: number, fromNs: number = FIRST_TRIAL_FAULT_NS): void {
    const { delayKind: kind, failoverNs } = this.context;
    if (kind === undefined || share === 0) return;
    const atNs = fromNs - DELAY_LEAD_NS;
    const details = { atNs, lane: DELAY_LANE, delayNs: share * failoverNs };
    this.addAlongside({ kind, shape: 'all' }, this.atNs + this.#extensionNs - atNs, details);
  }
}

function roundToMilliseconds(ns: number): number {
  return Math.max(1, Math.round(ns / MILLISECOND)) * MILLISECOND;
}
