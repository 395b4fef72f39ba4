import type { Clock } from '../contracts/clock.ts';
import type { LinkControl } from '../contracts/cluster.ts';
import type { Link, NodeId } from '../contracts/names.ts';
import { MILLISECOND } from '../lib/duration.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';

const INTERVAL_NS_MIN = 250 * MILLISECOND;
/** Each link costs a request to its proxy, so a large cluster is sampled less often. */
const INTERVAL_NS_PER_LINK = 12.5 * MILLISECOND;

export interface LinkTrafficContext {
  readonly clock: Clock;
  readonly nodes: readonly NodeId[];
  readonly links: Pick<LinkControl, 'traffic'>;
  readonly record: (event: ClusterEvent) => void;
}

/** Remembers when each link last forwarded bytes, so that faults can avoid idle links. */
export class LinkActivity {
  readonly #usedNs = new Map<string, number>();

  observe(event: ClusterEvent): void {
    if (event.type !== 'traffic') return;
    for (const { from, to } of event.links) this.#usedNs.set(`${from}->${to}`, event.time);
  }

  lastTrafficNs({ from, to }: Link): number | undefined {
    return this.#usedNs.get(`${from}->${to}`);
  }
}

/** Records the bytes that each link forwards, until `signal` aborts. */
export async function recordLinkTraffic(
  { clock, nodes, links, record }: LinkTrafficContext,
  signal: AbortSignal,
): Promise<void> {
  const all = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  const intervalNs = Math.max(INTERVAL_NS_MIN, all.length * INTERVAL_NS_PER_LINK);
  let before = { time: clock.now(), totals: all.map(() => 0) };
  while (!signal.aborted) {
    await clock.sleep(intervalNs, signal);
    // A missing sample must not fail the run, and the next sample includes its bytes.
    const totals = await Promise.all(
      all.map(async (link) => (await links.traffic(link)).forwardedBytes),
    ).catch(() => undefined);
    if (totals === undefined) continue;
    const time = clock.now();
    const used = all
      .map((link, i) => ({ ...link, bytes: (totals[i] ?? 0) - (before.totals[i] ?? 0) }))
      .filter(({ bytes }) => bytes > 0);
    if (used.length > 0) record({ time, type: 'traffic', sinceNs: before.time, links: used });
    before = { time, totals };
  }
}
