import { listMeasuredWrites, type NodeBehind, sortByName } from './visibility-summary.ts';
import type { NodeObservations } from './visibility.ts';

const TIME_BUCKETS = 240;
const DISTRIBUTION_POINTS = 100;
/** A bucket spans several reads of a node, or its curve would be mostly gaps. */
const OPERATIONS_PER_BUCKET_MIN = 10;

/** The data of the charts of one node. Its size does not depend on the history. */
export interface LagCurves {
  readonly node: string | null;
  /** The greatest age of a read in each interval in which the node responded. */
  readonly lag: readonly (readonly [atNs: number, ageNs: number])[];
  /** The share of the writes that were visible after each time. */
  readonly visible: readonly (readonly [afterNs: number, share: number])[];
}

export function buildLagCurves(
  nodes: readonly NodeObservations[],
  behind: readonly NodeBehind[],
): readonly LagCurves[] {
  return sortByName(nodes).map((one) => ({
    node: one.node,
    lag: buildLagCurve(one),
    visible: buildDistribution(
      one,
      behind.some(({ node }) => node === one.node),
    ),
  }));
}

function buildLagCurve({
  operationsNs,
  staleReadsNs,
  staleAgesNs,
}: NodeObservations): LagCurves['lag'] {
  const [firstNs = 0, lastNs = 0] = [operationsNs[0], operationsNs.at(-1)];
  const buckets = Math.min(
    TIME_BUCKETS,
    Math.ceil(operationsNs.length / OPERATIONS_PER_BUCKET_MIN),
  );
  const bucketOf = (ns: number): number =>
    Math.floor((buckets * (ns - firstNs)) / (lastNs - firstNs + 1));
  const points = new Map<number, readonly [number, number]>();
  for (const ns of operationsNs) if (!points.has(bucketOf(ns))) points.set(bucketOf(ns), [ns, 0]);
  for (const [i, ns] of staleReadsNs.entries()) {
    const ageNs = staleAgesNs[i] ?? 0;
    if (ageNs > (points.get(bucketOf(ns))?.[1] ?? 0)) points.set(bucketOf(ns), [ns, ageNs]);
  }
  return [...points.values()];
}

function buildDistribution({ writes }: NodeObservations, isBehind: boolean): LagCurves['visible'] {
  const sorted = Float64Array.from(
    listMeasuredWrites(writes, isBehind),
    ({ mostNs }) => mostNs,
  ).sort();
  const visible = sorted.filter((ns) => ns < Infinity);
  const step = Math.ceil(visible.length / DISTRIBUTION_POINTS);
  const points = [...visible].flatMap((ns, i) =>
    i % step === 0 || i === visible.length - 1 ? [[ns, (i + 1) / sorted.length] as const] : [],
  );
  return points[0] === undefined ? [] : [[points[0][0], 0], ...points];
}
