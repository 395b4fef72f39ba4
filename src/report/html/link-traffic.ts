import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import type { LinkTrafficSeries } from '../browser/data.ts';

const INTERVALS_MAX = 600;
const CHARTED_LINKS_MAX = 42;

/** Collects the traffic of the links in equal intervals, which widen as the run gets longer. */
export class LinkTrafficBuilder {
  readonly #bytesByLink = new Map<string, Float64Array>();
  #widthNs = 125 * MILLISECOND;

  add({ sinceNs, time, links }: Extract<ClusterEvent, { readonly type: 'traffic' }>): void {
    if (!(sinceNs >= 0 && time > sinceNs && Number.isFinite(time))) return;
    while (time > INTERVALS_MAX * this.#widthNs) this.#widen();
    const widthNs = this.#widthNs;
    for (const { from, to, bytes } of links) {
      const sums = getOrCreate(
        this.#bytesByLink,
        `${from}→${to}`,
        () => new Float64Array(INTERVALS_MAX),
      );
      for (let i = Math.floor(sinceNs / widthNs); i * widthNs < time; i++) {
        const overlapNs = Math.min(time, (i + 1) * widthNs) - Math.max(sinceNs, i * widthNs);
        sums[i] = (sums[i] ?? 0) + (bytes * overlapNs) / (time - sinceNs);
      }
    }
  }

  /** Returns the busiest links in the order of their names; undefined without traffic. */
  toSeries(): LinkTrafficSeries | undefined {
    if (this.#bytesByLink.size === 0) return undefined;
    const total = (sums: Float64Array): number => sums.reduce((a, b) => a + b, 0);
    const links = [...this.#bytesByLink]
      .toSorted(([, a], [, b]) => total(b) - total(a))
      .slice(0, CHARTED_LINKS_MAX)
      .toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
      .map(([name, sums]) => {
        const used = sums.subarray(0, sums.findLastIndex((bytes) => bytes > 0) + 1);
        const toRate = (bytes: number): number => Math.ceil((bytes * SECOND) / this.#widthNs);
        return { name, bytesPerSecond: Array.from(used, toRate) };
      });
    return { widthNs: this.#widthNs, links, linksLeftOut: this.#bytesByLink.size - links.length };
  }

  #widen(): void {
    this.#widthNs *= 2;
    for (const sums of this.#bytesByLink.values())
      for (let i = 0; i < sums.length; i++) sums[i] = (sums[2 * i] ?? 0) + (sums[2 * i + 1] ?? 0);
  }
}
