import type { InjectedFault } from '../../../contracts/evidence.ts';
import { countValuesBelow } from '../../../lib/binary-search.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import { listRestartedProcesses } from '../../../results/restarts.ts';

/** The probes reveal a new role within this time, unless the node does not respond to them. */
const PROBE_DELAY_NS = 500 * MILLISECOND;

/** The response of a node to a status probe. */
export interface Probe {
  readonly node: string;
  readonly time: number;
  readonly role: string | null;
  /** Null if the store has no terms. */
  readonly term: number | null;
  /** The leader that the node follows, by the name that the store uses. */
  readonly leader: string | null;
  readonly leadership: Leadership | undefined;
  readonly commitIndex: number | null;
  readonly lastApplied: number | null;
}

/** The consecutive probes in which one process reported the role of leader with one term. */
export interface Leadership {
  readonly node: string;
  readonly term: number | null;
  readonly firstNs: number;
  lastNs: number;
  /** The time of the node's probe before `firstNs`; -Infinity if there is none. */
  readonly previousProbeNs: number;
}

export interface ServedOperation {
  readonly node?: string | null | undefined;
  readonly servedBy?: string | null | undefined;
  readonly isRedirected?: boolean;
  readonly invokeTime: number;
  /** Infinity if the outcome is unknown. */
  readonly returnTime: number;
}

export function serverOf({ node, servedBy, isRedirected }: ServedOperation): string | undefined {
  return servedBy ?? (isRedirected === true ? undefined : node) ?? undefined;
}

/** Whether `later` replaced `earlier`. Nodes that all lead from the start replace no one. */
export function isSuccessor(earlier: Leadership, later: Leadership): boolean {
  if (earlier.node === later.node) return false;
  if (earlier.term !== null && later.term !== null && earlier.term !== later.term)
    return later.term > earlier.term;
  return later.previousProbeNs >= earlier.firstNs;
}

/** Answers what the probes and the faults of a run show about a node at the time of an operation. */
export class ClusterTimeline {
  readonly #probesByNode = new Map<string, { times: number[]; probes: Probe[] }>();
  readonly #leaderships: Leadership[] = [];
  readonly #leadershipTimes: readonly number[];
  readonly #successors = new Map<Leadership, readonly Leadership[]>();
  readonly #faults: readonly InjectedFault[];
  readonly #faultTimes: readonly number[];
  readonly #faultNsMax: number;

  readonly #isForwarding: boolean;

  /** @param isForwarding - whether a node that does not lead only forwards its requests to the leader */
  constructor(events: readonly ClusterEvent[], isForwarding = false) {
    this.#isForwarding = isForwarding;
    // A run that fails while saving writes its faults twice.
    const faults = new Map<number, InjectedFault>();
    for (const event of events) {
      if (event.type === 'fault' && event.outcome === 'injected') faults.set(event.fault, event);
    }
    this.#faults = [...faults.values()].toSorted((a, b) => a.startedNs - b.startedNs);
    this.#faultTimes = this.#faults.map(({ startedNs }) => startedNs);
    this.#faultNsMax = this.#faults.reduce((max, f) => Math.max(max, f.healedNs - f.startedNs), 0);
    for (const event of events) if (event.type === 'status') this.#recordProbe(event);
    this.#leadershipTimes = this.#leaderships.map(({ firstNs }) => firstNs);
  }

  #recordProbe(event: Extract<ClusterEvent, { readonly type: 'status' }>): void {
    const { node, time, role, leader, commitIndex, lastApplied } = event;
    // A store without terms reports term 0.
    const term = event.term === 0 ? null : event.term;
    const own = getOrCreate(this.#probesByNode, node, () => ({ times: [], probes: [] }));
    const previous = own.probes.at(-1);
    const isContinued =
      role === 'leader' && previous?.term === term && !this.wasRestarted(node, previous.time, time);
    let leadership = isContinued ? previous.leadership : undefined;
    if (role === 'leader' && leadership === undefined) {
      const previousProbeNs = previous?.time ?? -Infinity;
      leadership = { node, term, firstNs: time, lastNs: time, previousProbeNs };
      this.#leaderships.push(leadership);
    }
    if (leadership !== undefined) leadership.lastNs = time;
    own.times.push(time);
    own.probes.push({ node, time, role, term, leader, leadership, commitIndex, lastApplied });
  }

  /** Whether only one node has responded to the probes. */
  get hasOneNode(): boolean {
    return this.#probesByNode.size === 1;
  }

  /** All leaderships, in the order of their first probes. */
  get leaderships(): readonly Leadership[] {
    return this.#leaderships;
  }

  wasRestarted(node: string, fromNs: number, toNs: number): boolean {
    return this.faultsBetween(fromNs, toNs).some(
      (fault) => fault.healedNs <= toNs && didRestart(fault, node),
    );
  }

  /** Returns the node's last probe before `timeNs`, and the next one. */
  probesAround(
    node: string | undefined,
    timeNs: number,
  ): Record<'before' | 'after', Probe | undefined> {
    const own = node === undefined ? undefined : this.#probesByNode.get(node);
    const count = countValuesBelow(own?.times ?? [], timeNs);
    return { before: own?.probes[count - 1], after: own?.probes[count] };
  }

  /** Returns the node that served an operation, which need not be the one that received it. */
  findServer(operation: ServedOperation): string | undefined {
    const { servedBy, returnTime } = operation;
    if (!this.#isForwarding || typeof servedBy === 'string') return serverOf(operation);
    return this.#findLeadership(this.#probeAt(serverOf(operation), returnTime), returnTime)?.node;
  }

  /** Returns the probe that best describes the server of a completed operation. */
  probeOfServer(operation: ServedOperation): Probe | undefined {
    const probe = this.#probeAt(this.findServer(operation), operation.returnTime);
    const isInferred = this.#isForwarding && typeof operation.servedBy !== 'string';
    return isInferred && probe?.leadership === undefined ? undefined : probe;
  }

  /** The probes on both sides of the time count, unless a restart lies between, and a leader's probe wins. */
  #probeAt(node: string | undefined, returnTime: number): Probe | undefined {
    if (returnTime === Infinity) return undefined;
    const { before, after } = this.probesAround(node, returnTime);
    const earlier =
      before && !this.wasRestarted(before.node, before.time, returnTime) ? before : undefined;
    const later = after && after.time - returnTime <= PROBE_DELAY_NS ? after : undefined;
    if (later?.leadership !== undefined) return later;
    const isUnchanged = earlier?.role === later?.role && earlier?.term === later?.term;
    return earlier?.leadership !== undefined || isUnchanged ? earlier : (later ?? earlier);
  }

  /**
   * Returns the newest leadership under which an operation may have completed. A follower's
   * operation belongs to the leader of the follower's term.
   */
  leadershipOf(operation: ServedOperation): Leadership | undefined {
    const { returnTime } = operation;
    return this.#findLeadership(this.#probeAt(serverOf(operation), returnTime), returnTime);
  }

  #findLeadership(probe: Probe | undefined, timeNs: number): Leadership | undefined {
    if (probe === undefined || probe.leadership !== undefined) return probe?.leadership;
    const count = countValuesBelow(this.#leadershipTimes, timeNs + PROBE_DELAY_NS);
    for (let i = count - 1; i >= 0; i--) {
      const leadership = this.#leaderships[i];
      if ((leadership?.term ?? 0) <= (probe.term ?? Infinity)) return leadership;
    }
    return undefined;
  }

  /** Returns the first leadership that replaced `leadership`, if a probe showed it by `timeNs`. */
  successorOf(leadership: Leadership, timeNs: number): Leadership | undefined {
    const [successor] = getOrCreate(this.#successors, leadership, () =>
      this.#leaderships.filter(
        (each) => each.firstNs > leadership.firstNs && isSuccessor(leadership, each),
      ),
    );
    return successor && successor.firstNs <= timeNs + PROBE_DELAY_NS ? successor : undefined;
  }

  /** Finds a node that followed `from` at the earlier time, and `to` around the later time. */
  findChangeOfLeader(
    from: string,
    earlierNs: number,
    to: string,
    laterNs: number,
  ): Probe | undefined {
    return [...this.#probesByNode.keys()]
      .filter((node) => this.probesAround(node, earlierNs).before?.leader === from)
      .flatMap((node) => Object.values(this.probesAround(node, laterNs)))
      .find((probe) => probe?.leader === to && probe.time <= laterNs + PROBE_DELAY_NS);
  }

  /** Returns the faults that were active at some time in the interval, in order. */
  faultsBetween(fromNs: number, toNs: number): readonly InjectedFault[] {
    const first = countValuesBelow(this.#faultTimes, fromNs - this.#faultNsMax);
    return this.#faults
      .slice(first, countValuesBelow(this.#faultTimes, toNs))
      .filter(({ healedNs }) => healedNs >= fromNs);
  }

  /** Whether the fault restarted most of the nodes that respond to probes. */
  didRestartMajority(fault: InjectedFault): boolean {
    return 2 * listRestartedNodes(fault).length > (fault.voters?.length ?? this.#probesByNode.size);
  }
}

export function listRestartedNodes(fault: InjectedFault): readonly string[] {
  return listRestartedProcesses(fault).map(({ node }) => node);
}

export function didRestart(fault: InjectedFault, node: string | undefined): boolean {
  return listRestartedNodes(fault).some((each) => each === node);
}
