import type { Operation } from '../../../checker/index.ts';
import { WEAKNESS_CONDITIONS, type WeaknessCondition } from '../../contracts/anomaly.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import type { ClusterTimeline, Leadership } from './diagnosis/cluster-timeline.ts';
import { STEP_DOWN_GRACE_NS } from './leader-kills.ts';

export type Interval = readonly [fromNs: number, toNs: number];
type Timed = Pick<Operation, 'invokeTime' | 'returnTime'>;

/** The relation of a violation to the events that an excuse may require. */
export interface ViolationTiming {
  /** The events that did not occur between the operations of the violation. */
  readonly unmetConditions?: readonly WeaknessCondition[] | undefined;
  /** The number of faults that began before the violation was evident. By default, all did. */
  readonly precedingFaults?: number | undefined;
}

/** Shows when the events occurred that a documented weakness may need, as far as the probes saw them. */
export class ConditionTimeline {
  readonly #intervals: Readonly<Record<WeaknessCondition, readonly Interval[]>>;
  readonly #injectionsNs: readonly number[];
  /** The times in which a fault was active, or a node was down or did not follow the leader, by their starts. */
  readonly disturbances: readonly Interval[];

  constructor(events: readonly ClusterEvent[], cluster: ClusterTimeline) {
    const loadNs = events.find((one) => one.type === 'stage' && one.stage === 'run')?.time ?? 0;
    const underLoad = (intervals: readonly Interval[]): readonly Interval[] =>
      intervals.filter(([, endedNs]) => endedNs >= loadNs);
    const restarts = listFaults(events.filter((one) => one.type !== 'inject' || mayRestart(one)));
    const outages = listOutages(events);
    // Without a follower, the probes may show a proxy or no roles, and any fault may hide a change.
    const showsRoles = events.some((one) => one.type === 'status' && one.role === 'follower');
    const unseen =
      showsRoles && cluster.leaderships.length > 0 ? [] : [...listFaults(events), ...outages];
    this.#intervals = {
      'leader-change': underLoad([
        ...listLeaderChanges(cluster),
        ...listUnconfirmedPrimaries(events),
        ...unseen,
      ]),
      restart: underLoad([...outages, ...restarts]),
      eviction: underLoad(listEvictions(events)),
    };
    this.#injectionsNs = events.flatMap((one) => (one.type === 'inject' ? one.time : []));
    this.disturbances = [
      ...listFaults(events),
      // A node that never returns serves nothing.
      ...outages.filter(([, toNs]) => toNs < Infinity),
      ...this.#intervals['leader-change'],
      ...underLoad(listStrayFollowers(events)),
    ].toSorted(([a], [b]) => a - b);
  }

  listEvents(condition: WeaknessCondition): readonly Interval[] {
    return this.#intervals[condition];
  }

  /** Returns the timing of a violation that the operations prove without any later operation. */
  findTiming(operations: readonly Timed[]): ViolationTiming {
    if (operations.length === 0) return {};
    const endNs = operations.reduce((max, { returnTime }) => Math.max(max, returnTime), -Infinity);
    return {
      unmetConditions: this.listUnmet(operations),
      precedingFaults: countValuesBelow(this.#injectionsNs, endNs),
    };
  }

  /** Returns the conditions that did not occur from the first of the operations to the last, or without operations in the whole run. */
  listUnmet(operations: readonly Timed[]): readonly WeaknessCondition[] {
    let [fromNs, toNs] = operations.length === 0 ? [-Infinity, Infinity] : [Infinity, -Infinity];
    for (const { invokeTime, returnTime } of operations) {
      fromNs = Math.min(fromNs, invokeTime);
      toNs = Math.max(toNs, returnTime < Infinity ? returnTime : invokeTime);
    }
    return this.listUnmetBetween(fromNs, toNs);
  }

  listUnmetBetween(fromNs: number, toNs: number): readonly WeaknessCondition[] {
    return WEAKNESS_CONDITIONS.filter(
      (condition) =>
        !this.#intervals[condition].some(
          ([beganNs, endedNs]) => beganNs <= toNs && endedNs + STEP_DOWN_GRACE_NS >= fromNs,
        ),
    );
  }
}

/** Lists the times in which a follower still followed a node that had ceased to lead. */
function listStrayFollowers(events: readonly ClusterEvent[]): readonly Interval[] {
  const last = new Map<string, { readonly time: number; readonly role: string | null }>();
  return events.flatMap((one) => {
    if (one.type !== 'status') return [];
    const before = last.get(one.node) ?? one;
    last.set(one.node, one);
    const isStray = one.role === 'follower' && last.get(one.leader ?? '')?.role === 'follower';
    return isStray ? [[before.time, one.time] as const] : [];
  });
}

function mayRestart({ effects }: Extract<ClusterEvent, { type: 'inject' }>): boolean {
  return effects.includes('may-restart-node');
}

export function listFaults(events: readonly ClusterEvent[]): readonly Interval[] {
  const healedNs = new Map(
    events.flatMap((one) =>
      one.type === 'fault' && one.outcome === 'injected' ? [[one.fault, one.healedNs]] : [],
    ),
  );
  return events.flatMap((one) =>
    one.type === 'inject' ? [[one.time, healedNs.get(one.fault) ?? Infinity] as const] : [],
  );
}

/**
 * A change lasts until only one node reports that it leads: a deposed leader misses the writes that
 * its successor accepts long after the election.
 */
function listLeaderChanges(cluster: ClusterTimeline): readonly Interval[] {
  const findNextProbe = ({ node, lastNs }: Leadership) =>
    cluster.probesAround(node, lastNs + 1).after;
  const changes: Interval[] = [];
  let previous: Leadership | undefined;
  let othersEndNs = -Infinity;
  for (const leadership of cluster.leaderships) {
    const { node, term, firstNs, lastNs, previousProbeNs } = leadership;
    const next = findNextProbe(leadership);
    const endNs = next?.time ?? Infinity;
    // A primary that restarts without an election remains the same leader.
    // The primaries of several shards all lead from their first probe, and replace no one.
    const isInitial = term === null && previousProbeNs === -Infinity;
    if (previous !== undefined && !isInitial && (previous.node !== node || previous.term !== term))
      changes.push([previousProbeNs, Math.max(firstNs, Math.min(othersEndNs, endNs))]);
    // The successor may be a node that Gong does not probe.
    if (next !== undefined && next.leadership === undefined) changes.push([lastNs, endNs]);
    othersEndNs = Math.max(othersEndNs, endNs);
    previous = leadership;
  }
  return changes;
}

/** A store without terms promotes a candidate, which accepts writes before it is confirmed as the leader. */
function listUnconfirmedPrimaries(events: readonly ClusterEvent[]): readonly Interval[] {
  const lastProbeNs = new Map<string, number>();
  return events.flatMap((one) => {
    if (one.type !== 'status') return [];
    const beforeNs = lastProbeNs.get(one.node) ?? one.time;
    lastProbeNs.set(one.node, one.time);
    return one.role === 'candidate' && (one.term ?? 0) === 0 ? [[beforeNs, one.time] as const] : [];
  });
}

/** Lists the times between two responses of a node in which it evicted keys. A restart resets the count. */
function listEvictions(events: readonly ClusterEvent[]): readonly Interval[] {
  const last = new Map<string, { readonly time: number; readonly evictedKeys?: number }>();
  return events.flatMap((one) => {
    if (one.type !== 'status') return [];
    const before = last.get(one.node) ?? one;
    last.set(one.node, one);
    return before.evictedKeys === one.evictedKeys ? [] : [[before.time, one.time] as const];
  });
}

/** Lists the times between two responses of a node in which it was unreachable, or changed its pid. */
function listOutages(events: readonly ClusterEvent[]): readonly Interval[] {
  const outages: Interval[] = [];
  const nodes = new Map<string, { time: number; pid: number | null; isUnreachable: boolean }>();
  for (const event of events) {
    if (event.type !== 'status' && event.type !== 'unreachable') continue;
    const last = nodes.get(event.node);
    if (event.type === 'unreachable') {
      if (last !== undefined) last.isUnreachable = true;
      continue;
    }
    const { time, pid } = event;
    if (last !== undefined && (last.isUnreachable || last.pid !== pid))
      outages.push([last.time, time]);
    nodes.set(event.node, { time, pid, isUnreachable: false });
  }
  const down = [...nodes.values()].filter(({ isUnreachable }) => isUnreachable);
  return [...outages, ...down.map(({ time }) => [time, Infinity] as const)];
}
