import type { StaleRead, Staleness } from './measure.ts';

/** How stale the reads of one node were, or those of all. Times are nanoseconds. */
export interface StaleRow {
  /** Null: all nodes together. */
  readonly node: string | null;
  /** Reads that were measured. */
  readonly reads: number;
  readonly stale: number;
  /** Quantiles of all reads that were measured: one that is not stale counts as 0. Null: there are no times. */
  readonly p50Ns: number | null;
  readonly p99Ns: number | null;
  readonly maxNs: number | null;
  /** The same quantiles of how many versions a read was behind. They need no times. */
  readonly versionsP50: number;
  readonly versionsP99: number;
  readonly versionsMax: number;
  /** When the latest one began; null where none was stale. */
  readonly worstAtNs: number | null;
}

/** All nodes together first, then each by its name. Reads that name no node are in the first row alone. */
export function staleRows({ readsByNode, stale, hasTimes }: Staleness): readonly StaleRow[] {
  const all = readsByNode.values().reduce((sum, reads) => sum + reads, 0);
  const byNode = Map.groupBy(stale, ({ read }) => nodeOf(read));
  const nodes = [...readsByNode.keys()].filter((node) => node !== null).toSorted(byName);
  return [
    rowOf(null, all, stale, hasTimes),
    ...nodes.map((node) =>
      rowOf(node, readsByNode.get(node) ?? 0, byNode.get(node) ?? [], hasTimes),
    ),
  ];
}

/** The node that served a read, or else the one that was asked. */
export function nodeOf({ servedBy, node }: StaleRead['read']): string | null {
  return servedBy ?? node ?? null;
}

/** n2 before n10. */
function byName(a: string, b: string): number {
  return a.length === b.length ? (a < b ? -1 : 1) : a.length - b.length;
}

function rowOf(
  node: string | null,
  reads: number,
  stale: readonly StaleRead[],
  hasTimes: boolean,
): StaleRow {
  const late = new Float64Array(stale.length);
  const behind = new Float64Array(stale.length);
  let isTimed = hasTimes;
  let worst: StaleRead | undefined;
  for (const [at, each] of stale.entries()) {
    late[at] = each.lateNs ?? 0;
    behind[at] = each.versionsBehind;
    isTimed &&= each.lateNs !== null;
    if (worst === undefined || (each.lateNs ?? 0) > (worst.lateNs ?? 0)) worst = each;
  }
  late.sort();
  behind.sort();
  // The smallest value that this share of all reads does not exceed. Fresh reads come first, as 0.
  const quantile = (sorted: Float64Array, share: number): number =>
    sorted[Math.ceil(share * reads) - 1 - (reads - sorted.length)] ?? 0;
  return {
    node,
    reads,
    stale: stale.length,
    p50Ns: isTimed ? quantile(late, 0.5) : null,
    p99Ns: isTimed ? quantile(late, 0.99) : null,
    maxNs: isTimed ? quantile(late, 1) : null,
    versionsP50: quantile(behind, 0.5),
    versionsP99: quantile(behind, 0.99),
    versionsMax: quantile(behind, 1),
    worstAtNs: isTimed && worst !== undefined ? worst.read.invokeTime : null,
  };
}
