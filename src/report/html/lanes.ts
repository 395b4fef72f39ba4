import { existsSync } from 'node:fs';
import type { Lane, RoleInterval } from '../browser/data.ts';
import { type ClusterEvent, readClusterLog } from '../../results/cluster-log.ts';

/** The maximum number of role changes per node. An election loop would otherwise fill the page. */
const INTERVALS_MAX = 1_000;

class NodeLane {
  readonly #intervals: { startNs: number; endNs: number; role: string; term: number | null }[] = [];
  readonly #restartsNs: number[] = [];
  #pid: number | null = null;
  #isFull = false;

  add(event: Extract<ClusterEvent, { readonly type: 'status' | 'unreachable' }>): void {
    const { time } = event;
    const isSilent = event.type === 'unreachable';
    const role = isSilent ? 'silent' : (event.role ?? 'running');
    const term = isSilent ? null : event.term;
    if (!isSilent && event.pid !== null) {
      if (this.#pid !== null && this.#pid !== event.pid) this.#restartsNs.push(time);
      this.#pid = event.pid;
    }
    if (this.#isFull) return;
    const last = this.#intervals.at(-1);
    if (last !== undefined) last.endNs = time;
    if (last?.role === role && last.term === term) return;
    if (this.#intervals.length < INTERVALS_MAX) {
      this.#intervals.push({ startNs: time, endNs: time, role, term });
    } else {
      this.#isFull = true;
    }
  }

  lane(node: string): Lane {
    const intervals: readonly RoleInterval[] = this.#intervals;
    return { node, intervals, restartsNs: this.#restartsNs.slice(0, INTERVALS_MAX) };
  }
}

/** Reads the role and term of each node over time. A corrupt log is read as far as possible. */
export async function readLanes(path: string): Promise<readonly Lane[]> {
  const lanes = new Map<string, NodeLane>();
  if (!existsSync(path)) return [];
  try {
    for await (const event of readClusterLog(path)) {
      if (event.type !== 'status' && event.type !== 'unreachable') continue;
      const lane = lanes.get(event.node) ?? new NodeLane();
      lanes.set(event.node, lane);
      lane.add(event);
    }
  } catch {
    // `readRunRecord` already reports the corrupt log.
  }
  return [...lanes]
    .map(([node, lane]) => lane.lane(node))
    .toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true }));
}
