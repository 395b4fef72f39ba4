import type { StaleRead, StalenessMeasurements } from './measure.ts';
import { servingNodeOf } from './serving-node.ts';
import type { StaleShareCurve } from './time-since-write.ts';

export type StaleReadAge = Pick<StaleRead, 'read' | 'lateNs' | 'versionsBehind'>;

export interface NodeStalenessRow {
  /** Null in the row for all nodes. */
  readonly node: string | null;
  /** The number of measured reads. */
  readonly reads: number;
  readonly stale: number;
  /** Staleness quantiles of all measured reads; fresh reads count as 0. Null if untimed. */
  readonly p50Ns: number | null;
  readonly p99Ns: number | null;
  readonly maxNs: number | null;
  /** Quantiles of the number of versions that a read was behind. They need no timestamps. */
  readonly versionsP50: number;
  readonly versionsP99: number;
  readonly versionsMax: number;
  /** The invocation time of the stalest read; null if no read was stale. */
  readonly worstAtNs: number | null;
}

/** Returns the total row, then one row per node. Reads without a node count only in the total. */
export function buildStaleRows(
  staleness: Pick<StalenessMeasurements, 'readsByNode' | 'hasTimes'> & {
    readonly stale: readonly StaleReadAge[];
  },
): readonly NodeStalenessRow[] {
  const { readsByNode, stale, hasTimes } = staleness;
  const all = readsByNode.values().reduce((sum, reads) => sum + reads, 0);
  const byNode = Map.groupBy(stale, ({ read }) => servingNodeOf(read));
  const nodes = [...readsByNode.keys()].filter((node) => node !== null).toSorted(compareNodeNames);
  return [
    makeStalenessRow(null, all, stale, hasTimes),
    ...nodes.map((node) =>
      makeStalenessRow(node, readsByNode.get(node) ?? 0, byNode.get(node) ?? [], hasTimes),
    ),
  ];
}

/** Returns the curve of all nodes, then one per node. A history without timestamps has none. */
export function buildStaleCurves({
  timeSinceWrite,
}: StalenessMeasurements): readonly StaleShareCurve[] {
  return Array.from(timeSinceWrite, ([node, histogram]) => ({
    node,
    bins: histogram.bins(),
  })).toSorted((a, b) => compareNodeNames(a.node ?? '', b.node ?? ''));
}

/** Orders node names naturally, so that n2 precedes n10. */
export function compareNodeNames(a: string, b: string): number {
  return a.length === b.length ? (a < b ? -1 : 1) : a.length - b.length;
}

function makeStalenessRow(
  node: string | null,
  reads: number,
  stale: readonly StaleReadAge[],
  hasTimes: boolean,
): NodeStalenessRow {
  const late = new Float64Array(stale.length);
  const behind = new Float64Array(stale.length);
  let isTimed = hasTimes;
  let worst: StaleReadAge | undefined;
  for (const [at, each] of stale.entries()) {
    late[at] = each.lateNs ?? 0;
    behind[at] = each.versionsBehind;
    isTimed &&= each.lateNs !== null;
    if (worst === undefined || (each.lateNs ?? 0) > (worst.lateNs ?? 0)) worst = each;
  }
  late.sort();
  behind.sort();
  // Quantiles are over all reads; fresh reads sort first, as 0.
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
