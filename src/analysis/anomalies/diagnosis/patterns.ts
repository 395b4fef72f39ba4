import { type Columns, Cursor, type Operation } from '../../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../../checker/internal.ts';
import type { AnomalyKind } from '../../../contracts/anomaly.ts';
import type { InjectedFault } from '../../../contracts/evidence.ts';
import { countValuesBelow } from '../../../lib/binary-search.ts';
import { SECOND } from '../../../lib/duration.ts';
import type { DiagnosisName } from '../../../results/diagnosis.ts';
import { isRead } from '../relaxation.ts';
import {
  type ClusterTimeline,
  didRestart,
  isSuccessor,
  type Leadership,
  listRestartedNodes,
  type ServedOperation,
  serverOf,
} from './cluster-timeline.ts';
import { OLD_WRITE_CAUSES, SINGLE_NODE_CAUSES, STORAGE_SITE_CAUSE } from './catalog.ts';
import { findDivergedObserver } from './divergence.ts';
import {
  stateAcknowledgement,
  stateDivergence,
  stateFollowedLeader,
  stateJoin,
  stateRestart,
  stateRole,
  stateSuccession,
  stateWriteAge,
} from './facts.ts';

/** A write that was acknowledged this shortly before a fault may not have been replicated yet. */
const UNREPLICATED_NS = 2 * SECOND;
/** After this long, an election or a restart no longer explains a stale read. */
const CATCH_UP_NS = 10 * SECOND;
const STATED_RESTARTS_MAX = 2;

const READ_PATTERN_BY_ROLE = new Map<unknown, DiagnosisName>([
  ['follower', 'follower-read'],
  ['candidate', 'candidate-read'],
  ['pre-candidate', 'candidate-read'],
]);

/** One violation, with the operations that a classification rule found to be involved. */
export interface ObservedViolation {
  readonly kind: AnomalyKind;
  readonly observer: Operation;
  /** The operation whose effect the observer missed. */
  readonly missed?: Operation | undefined;
  /** Replaces `missed`: the lost writes, or a superset if it is unknown which of them are lost. */
  readonly lost?: readonly Operation[];
  /** The write of the value that the observer saw instead. */
  readonly source?: Operation | undefined;
  /** The last operation that observed `missed`, or another write that was lost with it. */
  readonly seenBy?: Operation | undefined;
  /** All operations that observed `missed`, if the rule knows them. */
  readonly observers?: readonly Operation[] | undefined;
  /** True if no operation after the observer shows whether `missed` survived. */
  readonly isSurvivalUnknown?: boolean;
  /** For a lost write, the first operation after `seenBy` that missed the write. */
  readonly firstMiss?: Operation | undefined;
  /** A write that began after `missed` had completed, and that the observer did see. */
  readonly overtakenBy?: Operation | undefined;
  /** One of `others` that the store reported as failed. */
  readonly failedWrite?: Operation | undefined;
  /**
   * Present if only the condition of a compare-and-set shows the value, which proves nothing about a
   * store that ignores conditions. Returns the writes whose value the condition should have met.
   */
  readonly findLastWrites?: (() => readonly Operation[]) | undefined;
  /** Further operations of the proof. */
  readonly others?: readonly (Operation | undefined)[];
  /** The pattern, if the history alone proves it. */
  readonly name?: DiagnosisName | undefined;
}

export interface PatternMatch {
  readonly name: DiagnosisName;
  /** Only one violation of each pattern is reported, so the facts are formatted on demand. */
  readonly facts: () => readonly string[];
  /** True if the facts only describe the circumstances, and do not support the name. */
  readonly isContext?: boolean;
  /** Replaces the typical cause of the pattern, which does not fit the evidence. */
  readonly typicalCause?: string;
}

type MissedWrite = ObservedViolation & { readonly missed: Operation };

/** Matches violations with the roles and restarts of the nodes. */
export class PatternMatcher {
  readonly cluster: ClusterTimeline;
  readonly #hasWeakReads: boolean;
  readonly #columns: Columns | undefined;
  #firstWrites: ReadonlyMap<Leadership, Operation> | undefined;

  /** @param columns - the history; undefined if it cannot be read */
  constructor(cluster: ClusterTimeline, hasWeakReads: boolean, columns: Columns | undefined) {
    this.cluster = cluster;
    this.#hasWeakReads = hasWeakReads;
    this.#columns = columns;
  }

  /** Returns the operation of the history with this id, unless the operation failed. */
  findOperation(id: number | undefined): Operation | undefined {
    if (this.#columns === undefined || id === undefined) return undefined;
    const row = countValuesBelow(this.#columns.invoke.subarray(0, this.#columns.size), id);
    const cursor = new Cursor(this.#columns).at(row);
    return row < this.#columns.size && cursor.id === id ? cursor.copy() : undefined;
  }

  match(violation: ObservedViolation): PatternMatch {
    const { name, observer, missed, others = [] } = violation;
    const match = name === undefined && missed && this.#matchMissedWrite({ ...violation, missed });
    const own = name ?? matchIgnoredCondition(violation.kind, observer, missed ? [missed] : []);
    return match || this.withoutPattern([observer, missed, ...others], own);
  }

  /** States the restarts between the operations, and the roles of their servers. */
  withoutPattern(
    operations: readonly (ServedOperation | undefined)[],
    name: DiagnosisName = 'undiagnosed',
  ): PatternMatch {
    const facts = (): readonly string[] => {
      const completed = operations.flatMap((one) => (one && one.returnTime < Infinity ? one : []));
      const times = completed.map(({ returnTime }) => returnTime);
      const restarts = this.cluster
        .faultsBetween(Math.min(...times), Math.max(...times))
        .filter((fault) => listRestartedNodes(fault).length > 0);
      const probes = completed.map((one) => this.cluster.probeOfServer(one));
      const distinct = new Map(
        probes.map((one) => [`${one?.node} ${one?.role} ${one?.term}`, one]),
      );
      return [
        ...restarts.slice(-STATED_RESTARTS_MAX).map(stateRestart),
        ...[...distinct.values()].flatMap(stateRole),
      ];
    };
    const typicalCause = this.cluster.hasOneNode ? SINGLE_NODE_CAUSES[name] : undefined;
    return { name, facts, isContext: true, ...(typicalCause && { typicalCause }) };
  }

  /** Matches a read that is known to be stale by the role of its server. */
  matchStaleReader(read: ServedOperation, missed?: Operation): PatternMatch | undefined {
    const probe = this.cluster.probeOfServer(read);
    const name = READ_PATTERN_BY_ROLE.get(probe?.role);
    if (name !== undefined) return { name, facts: () => stateRole(probe) };
    const successor =
      probe?.leadership && this.cluster.successorOf(probe.leadership, read.returnTime);
    if (probe === undefined || successor === undefined) return undefined;
    // A successor that no probe has shown yet counts only if it may have acknowledged the write.
    const isElected =
      successor.firstNs <= read.returnTime ||
      (successor.previousProbeNs <= read.returnTime &&
        missed !== undefined &&
        this.cluster.leadershipOf(missed) === successor);
    if (!isElected) return undefined;
    const { after } = this.cluster.probesAround(probe.node, read.returnTime);
    const next = after?.leadership === probe.leadership ? undefined : after;
    return {
      name: 'deposed-leader-read',
      facts: () => [stateSuccession(probe, successor), ...stateRole(next)],
    };
  }

  #matchMissedWrite(violation: MissedWrite): PatternMatch | undefined {
    const { kind, observer, missed, overtakenBy, seenBy } = violation;
    const isUpdate = kind === 'lost-update';
    const split =
      this.#matchSecondLeader(missed) ?? (isUpdate ? this.#matchSecondLeader(observer) : undefined);
    if (split !== undefined) return split;
    if (kind === 'lost-write')
      return this.#matchDivergence(violation) ?? this.#matchLoss(violation);
    const byRole = isUpdate ? undefined : this.matchStaleReader(observer, missed);
    if (byRole?.name === 'deposed-leader-read') return byRole;
    const divergence = this.#matchDivergence(violation);
    if (divergence !== undefined) return divergence;
    const isAcknowledged = missed.returnTime < observer.invokeTime && !isRead(missed);
    const promotion =
      isAcknowledged && byRole?.name === 'candidate-read' && this.#findPromotion(missed, observer);
    if (promotion)
      return {
        name: kind === 'stale-read' ? 'new-leader-read' : 'missing-after-failover',
        facts: promotion,
      };
    // A lagging follower explains a weak read, whatever happened to the other nodes.
    const isLag = kind === 'stale-read' || (this.#hasWeakReads && byRole !== undefined);
    // An event does not explain a write that an operation observed after the event.
    const start =
      seenBy !== undefined && seenBy.return < observer.invoke && this.#isFromLeader(seenBy)
        ? seenBy
        : missed;
    const [restart] = this.listRestartsOfState(start, observer);
    const failover = this.#findFailover(start, observer);
    if (!isLag && isAcknowledged && restart)
      return this.#explainRestart('missing-after-restart', missed, restart);
    if (!isLag && isAcknowledged && failover)
      return this.#explainFailover('missing-after-failover', { missed, observer }, failover);
    // If a write that is still in flight is applied again, its old value returns on every node.
    const mayBeRepeated =
      !this.#hasWeakReads &&
      (violation.source?.return ?? 0) > Math.min(missed.return, observer.invoke);
    if (isUpdate || mayBeRepeated) return undefined;
    if (overtakenBy !== undefined) return this.withoutPattern([observer, missed], 'skipped-write');
    // A write that no operation observed may be lost, and the role of the reader is then irrelevant.
    if (!isLag && seenBy === undefined) return undefined;
    const behind = this.#matchNodeBehind(missed, observer);
    if (behind !== undefined || byRole !== undefined) return behind ?? byRole;
    const probe = this.cluster.probeOfServer(observer);
    if (kind !== 'stale-read' || probe?.leadership === undefined) return undefined;
    // A node may have served a weak read shortly before it became leader.
    if (this.#hasWeakReads && probe.leadership.firstNs > observer.returnTime) return undefined;
    const isNew = observer.invokeTime - probe.leadership.firstNs < CATCH_UP_NS;
    if (failover !== undefined && isNew) {
      // Only the last writes of the old leader are in doubt, and only until the first commit.
      const isInDoubt =
        !this.#hasLeaderWritten(observer) && !this.#findLateFailover({ missed, observer });
      return isInDoubt || this.#hasWeakReads
        ? { name: 'new-leader-read', facts: failover }
        : undefined;
    }
    const isSameLeader = this.cluster.leadershipOf(missed) === probe.leadership;
    return isSameLeader ? { name: 'leader-read', facts: () => stateRole(probe) } : undefined;
  }

  /** A store that permits stale reads may return different values without a divergence. */
  #matchDivergence(violation: MissedWrite): PatternMatch | undefined {
    const { kind, observer: read, missed: write, seenBy, observers } = violation;
    if (this.#hasWeakReads || this.cluster.hasOneNode) return undefined;
    const isLasting = kind === 'lost-write';
    const other = findDivergedObserver(this.cluster, {
      read,
      write,
      observers: observers ?? (isLasting && seenBy !== undefined ? [seenBy] : []),
      isLasting,
      hasLeaderWritten: this.#hasLeaderWritten(read),
    });
    if (other === undefined) return undefined;
    const roles = (): readonly string[] =>
      [read, other].flatMap((one) => stateRole(this.cluster.probeOfServer(one)));
    return {
      name: 'replicas-diverged',
      facts: () => [stateDivergence(write, read, other), ...roles()],
    };
  }

  /** Whether a leader served the read, and had acknowledged a write before. */
  #hasLeaderWritten(read: Operation): boolean {
    const leadership = this.cluster.probeOfServer(read)?.leadership;
    const first = leadership && this.#findFirstWrites().get(leadership);
    return first !== undefined && first.returnTime < read.invokeTime;
  }

  /** Returns the first fault on the leader that acknowledged a write, if the write was old by then. */
  #findLateFailover({
    missed,
    observer,
  }: Pick<MissedWrite, 'missed' | 'observer'>): InjectedFault | undefined {
    const leader = this.cluster.leadershipOf(missed)?.node;
    const fault = this.cluster
      .faultsBetween(missed.returnTime, observer.returnTime)
      .find(({ victims }) => victims.some((node) => node === leader));
    return fault && isOldAt(missed, fault) ? fault : undefined;
  }

  #explainFailover(
    name: DiagnosisName,
    operations: Pick<MissedWrite, 'missed' | 'observer'>,
    facts: PatternMatch['facts'],
  ): PatternMatch {
    const fault = this.#findLateFailover(operations);
    if (fault === undefined) return { name, facts };
    const typicalCause = OLD_WRITE_CAUSES.failover;
    return {
      name,
      facts: () => [...facts(), stateWriteAge(operations.missed, fault)],
      typicalCause,
    };
  }

  #explainRestart(name: DiagnosisName, missed: Operation, fault: InjectedFault): PatternMatch {
    // A crash between two file operations may damage the files of a store that syncs every write.
    const wasAtSite =
      fault.disks?.some((one) => one.type === 'storage' && one.hit !== undefined) === true;
    if (wasAtSite && !fault.effects.includes('may-lose-unsynced-data'))
      return { name, facts: () => [stateRestart(fault)], typicalCause: STORAGE_SITE_CAUSE };
    if (!isOldAt(missed, fault)) return { name, facts: () => [stateRestart(fault)] };
    const facts = (): readonly string[] => [stateRestart(fault), stateWriteAge(missed, fault)];
    return { name, facts, typicalCause: OLD_WRITE_CAUSES.restart };
  }

  /** Matches a write that a leader accepted after its successor had acknowledged another write. */
  #matchSecondLeader(write: Operation): PatternMatch | undefined {
    const own = this.#findConfirmedLeadership(write);
    const successor = own && this.cluster.successorOf(own, write.invokeTime);
    const rival = successor && this.#findFirstWrites().get(successor);
    if (!successor || !rival || rival.returnTime > write.invokeTime) return undefined;
    const { after } = this.cluster.probesAround(serverOf(write), write.returnTime);
    const facts = (): readonly string[] => [
      ...(after === undefined ? [] : [stateSuccession(after, successor)]),
      `${stateAcknowledgement(rival)}, and ${stateAcknowledgement(write)}`,
    ];
    return { name: 'two-leaders', facts };
  }

  /** Returns the leadership that the server of an acknowledged write reported before and after it. */
  #findConfirmedLeadership(write: Operation): Leadership | undefined {
    if (write.outcome !== 'ok' || !write.applied || isRead(write)) return undefined;
    const { leadership } = this.cluster.probesAround(serverOf(write), write.returnTime).after ?? {};
    return leadership && leadership.firstNs <= write.invokeTime ? leadership : undefined;
  }

  #findFirstWrites(): ReadonlyMap<Leadership, Operation> {
    if (this.#firstWrites !== undefined) return this.#firstWrites;
    const writes = new Map<Leadership, Operation>();
    if (this.#columns === undefined) return writes;
    const cursor = new Cursor(this.#columns);
    for (let row = 0; row < this.#columns.size; row++) {
      const leadership = this.#findConfirmedLeadership(cursor.at(row));
      if (leadership !== undefined && !writes.has(leadership))
        writes.set(leadership, cursor.copy());
    }
    return (this.#firstWrites = writes);
  }

  /**
   * Attributes a lost write to a restart or a failover only if the write disappeared at that time:
   * an operation had observed the write, or the write was acknowledged just before the fault.
   */
  #matchLoss({ missed, seenBy, firstMiss, observer }: MissedWrite): PatternMatch | undefined {
    const isRecent = this.cluster
      .faultsBetween(missed.returnTime, missed.returnTime + UNREPLICATED_NS)
      .some(({ victims }) =>
        victims.some(
          (node) => node === this.cluster.leadershipOf(missed)?.node || node === serverOf(missed),
        ),
      );
    if (seenBy === undefined && !isRecent) return undefined;
    // A lagging replica misses a write before the failover that loses the write.
    const end = isRecent && this.#hasWeakReads ? observer : (firstMiss ?? observer);
    const start =
      seenBy !== undefined && (!isRecent || this.#isFromLeader(seenBy)) ? seenBy : missed;
    const [restart] = this.listRestartsOfState(start, end);
    if (restart !== undefined) return this.#explainRestart('lost-in-restart', missed, restart);
    const failover = this.#findFailover(start, end);
    return (
      failover && this.#explainFailover('lost-in-failover', { missed, observer: end }, failover)
    );
  }

  /** Whether a leader served the operation. A follower may still follow a deposed leader. */
  #isFromLeader(operation: Operation): boolean {
    return this.cluster.probeOfServer(operation)?.leadership !== undefined;
  }

  /** Lists the restarts of most nodes, or of the node that leads afterwards, between two operations. */
  listRestartsOfState(earlier: Operation, later: Operation): readonly InjectedFault[] {
    const leader = this.cluster.leadershipOf(later)?.node;
    return this.cluster
      .faultsBetween(earlier.returnTime, later.returnTime)
      .filter(({ healedNs }) => healedNs <= later.returnTime)
      .filter((each) => this.cluster.didRestartMajority(each) || didRestart(each, leader));
  }

  #findFailover(earlier: Operation, later: Operation): PatternMatch['facts'] | undefined {
    const [before, after] = [earlier, later].map((one) => this.cluster.leadershipOf(one));
    const successor = before && this.cluster.successorOf(before, later.returnTime);
    if (!before || !after || !successor || (after !== successor && !isSuccessor(before, after)))
      return undefined;
    const { before: last } = this.cluster.probesAround(before.node, before.lastNs + 1);
    const probe = this.cluster.probeOfServer(later);
    const role = probe?.leadership === successor ? undefined : probe;
    return last && (() => [stateSuccession(last, successor), ...stateRole(role)]);
  }

  /** A promoted node may still report the role of candidate when other nodes already follow it. */
  #findPromotion(earlier: Operation, later: Operation): PatternMatch['facts'] | undefined {
    const [from, to] = [this.cluster.leadershipOf(earlier)?.node, serverOf(later)];
    if (from === undefined || to === undefined || from === to) return undefined;
    const probe = this.cluster.findChangeOfLeader(from, earlier.returnTime, to, later.returnTime);
    const { before } = this.cluster.probesAround(from, earlier.returnTime);
    return probe && (() => [[...stateRole(before), stateFollowedLeader(probe)].join(', and ')]);
  }

  /** Matches a read from a node that restarted or joined after the missed write had begun. */
  #matchNodeBehind(missed: Operation, read: Operation): PatternMatch | undefined {
    const node = this.cluster.findServer(read);
    const role = (): readonly string[] => stateRole(this.cluster.probeOfServer(read));
    for (const fault of this.cluster
      .faultsBetween(Math.max(missed.invokeTime, read.invokeTime - CATCH_UP_NS), read.returnTime)
      .toReversed()) {
      const joined = fault.members?.joined.find((each) => each.node === node);
      if (joined !== undefined)
        return { name: 'new-node-read', facts: () => [stateJoin(joined.node, fault), ...role()] };
      if (fault.healedNs <= read.returnTime && didRestart(fault, node))
        return { name: 'restarted-node-read', facts: () => [stateRestart(fault), ...role()] };
    }
    return undefined;
  }
}

/** Matches an applied compare-and-set that needed an absent key, or the value that a delete had removed. */
export function matchIgnoredCondition(
  kind: AnomalyKind,
  { f, applied, input }: Pick<Operation, 'f' | 'applied' | 'input'>,
  missed: readonly Pick<Operation, 'f'>[],
): DiagnosisName | undefined {
  if (kind !== 'lost-update' || f !== 'cas' || !applied) return undefined;
  const isCreate = asArrayOrEmpty(input)[0] === null;
  return isCreate || missed.some((one) => one.f === 'delete') ? 'condition-ignored' : undefined;
}

/** Whether the store had had ample time to replicate and store the write when the fault began. */
function isOldAt(write: Operation, fault: InjectedFault): boolean {
  return fault.startedNs - write.returnTime > UNREPLICATED_NS;
}
