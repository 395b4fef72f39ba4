import { getOrCreate } from '../../lib/get-or-create.ts';
import { type ClusterEvent, readClusterLog } from '../../results/cluster-log.ts';
import type { LinkTrafficSeries, NodeRoleTimeline } from '../browser/data.ts';
import { LinkTrafficBuilder } from './link-traffic.ts';

/** The maximum number of role changes per node. An election loop would otherwise fill the page. */
const ROLE_CHANGES_MAX = 1_000;

/** The sizes that a node's log had at its probes, in ascending order. */
export interface LogGrowth {
  readonly bytes: number[];
  readonly timesNs: number[];
}

export interface ClusterScanResult {
  readonly lanes: readonly NodeRoleTimeline[];
  readonly traffic: LinkTrafficSeries | undefined;
  readonly logGrowth: ReadonlyMap<string, LogGrowth>;
  /** Infinity if the run had no final reads. */
  readonly finalReadsNs: number;
  /** The time of the last event. */
  readonly endNs: number;
}

class RoleTimelineBuilder {
  readonly #intervals: { startNs: number; endNs: number; role: string; term: number | null }[] = [];
  readonly #restartsNs: number[] = [];
  #pid: number | null = null;
  #isFull = false;

  recordStatus(event: Extract<ClusterEvent, { readonly type: 'status' | 'unreachable' }>): void {
    const { time } = event;
    const isSilent = event.type === 'unreachable';
    const role = isSilent ? 'silent' : (event.role ?? 'running');
    // A store without terms reports term 0.
    const term = isSilent || event.term === 0 ? null : event.term;
    if (!isSilent && event.pid !== null) {
      if (this.#pid !== null && this.#pid !== event.pid) this.#restartsNs.push(time);
      this.#pid = event.pid;
    }
    if (this.#isFull) return;
    const last = this.#intervals.at(-1);
    if (last !== undefined) last.endNs = time;
    if (last?.role === role && last.term === term) return;
    if (this.#intervals.length < ROLE_CHANGES_MAX) {
      this.#intervals.push({ startNs: time, endNs: time, role, term });
    } else {
      this.#isFull = true;
    }
  }

  toTimeline(node: string): NodeRoleTimeline {
    const restartsNs = this.#restartsNs.slice(0, ROLE_CHANGES_MAX);
    return { node, intervals: this.#intervals, restartsNs };
  }
}

/** Collects what the page needs from `cluster.jsonl`. A corrupt log is read as far as possible. */
export async function readClusterLogForPage(path: string): Promise<ClusterScanResult> {
  const builders = new Map<string, RoleTimelineBuilder>();
  const logGrowth = new Map<string, LogGrowth>();
  const traffic = new LinkTrafficBuilder();
  let [finalReadsNs, endNs] = [Infinity, 0];
  try {
    for await (const event of readClusterLog(path)) {
      endNs = Math.max(endNs, event.time);
      if (event.type === 'stage' && event.stage === 'final-reads') finalReadsNs = event.time;
      if (event.type === 'traffic') traffic.add(event);
      if (event.type !== 'status' && event.type !== 'unreachable') continue;
      getOrCreate(builders, event.node, () => new RoleTimelineBuilder()).recordStatus(event);
      if (event.logBytes === undefined) continue;
      const growth = getOrCreate(logGrowth, event.node, () => ({ bytes: [], timesNs: [] }));
      growth.bytes.push(event.logBytes);
      growth.timesNs.push(event.time);
    }
  } catch {
    // `readRunRecord` already reports a missing or corrupt log.
  }
  const lanes = [...builders]
    .map(([node, builder]) => builder.toTimeline(node))
    .toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true }));
  return { lanes, traffic: traffic.toSeries(), logGrowth, finalReadsNs, endNs };
}
