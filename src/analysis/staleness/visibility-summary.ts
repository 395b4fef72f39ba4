import { compareNodeNames } from './rows.ts';
import { findStoppedAgeNs } from './stopped-nodes.ts';
import type { NodeObservations, WriteVisibility } from './visibility.ts';

/** `proxy` stands for an endpoint with replicas behind it. */
export type ReplicationRole = 'primary' | 'replica' | 'proxy';

/** A quantile is null if no write was measured, or if it falls on a write that never became visible. */
export interface VisibilityQuantiles {
  readonly p50Ns: number | null;
  readonly p99Ns: number | null;
  readonly maxNs: number | null;
}

/** The times to visibility on one node. See `visibility.ts`. */
export interface NodeVisibility extends VisibilityQuantiles {
  /** Null if the history names no node. */
  readonly node: string | null;
  /** Null if the role is unknown or has changed. */
  readonly role: ReplicationRole | null;
  /** The number of acknowledged writes in the quantiles, including those that never became visible. */
  readonly writes: number;
  /** The number of those writes that a read has missed. */
  readonly missed: number;
  /** The number of writes that a node which is behind still missed at the end. */
  readonly neverVisible: number;
  /** The number of further writes whose keys the node did not read soon enough. */
  readonly unobserved: number;
  /** For 99 % of the writes, the true time is at most this much shorter. */
  readonly resolutionNs: number | null;
  /** The same quantiles, measured to the last read that missed each write. */
  readonly atLeast: VisibilityQuantiles;
  /** The limits that the reads prove for all writes, including the unobserved ones; null if there is none. */
  readonly atMost: VisibilityQuantiles;
}

/** A node whose reads at the end of the history give no upper limit on its staleness. */
export interface NodeBehind {
  readonly node: string | null;
  /** The age of its stalest read at the end; null without timestamps. */
  readonly ageNs: number | null;
  /** How long the run waited for the node after the last write; null if it did not wait. */
  readonly waitedNs: number | null;
}

/** The nodes that were still behind when a run had waited for this long. */
interface CatchUpResult {
  readonly behind: readonly string[];
  readonly waitedNs: number;
}

/** The result of a run's own wait takes precedence over the evidence in the history. */
export function listNodesBehind(
  nodes: readonly NodeObservations[],
  {
    hasTimes,
    catchUp,
  }: { readonly hasTimes: boolean; readonly catchUp: CatchUpResult | undefined },
): readonly NodeBehind[] {
  return sortByName(nodes).flatMap((one) => {
    const pendingAgeNs = one.episodes.reduce(
      (max, { isPending, lastMissNs, confirmedNs }) =>
        Math.max(max, isPending ? lastMissNs - confirmedNs : 0),
      0,
    );
    const isListed = catchUp?.behind.includes(one.node ?? '') === true;
    const ageNs =
      catchUp === undefined ? findStoppedAgeNs(one) : isListed ? pendingAgeNs : undefined;
    if (ageNs === undefined) return [];
    return { node: one.node, ageNs: hasTimes ? ageNs : null, waitedNs: catchUp?.waitedNs ?? null };
  });
}

export interface VisibilityContext {
  readonly behind: readonly NodeBehind[];
  readonly roles: ReadonlyMap<string, ReplicationRole> | undefined;
}

/** @param isIncluded - selects writes by the time of their acknowledgment */
export function summarizeVisibility(
  nodes: readonly NodeObservations[],
  { behind, roles }: VisibilityContext,
  isIncluded: (acknowledgedNs: number) => boolean = () => true,
): readonly NodeVisibility[] {
  const endNs = Math.max(...nodes.map(({ operationsNs }) => operationsNs.at(-1) ?? -Infinity));
  return sortByName(nodes).map(({ node, writes: all }) => {
    const writes = all.filter(({ acknowledgedNs }) => isIncluded(acknowledgedNs));
    const isBehind = behind.some((one) => one.node === node);
    const measured = listMeasuredWrites(writes, isBehind);
    const widths = measured.flatMap(({ leastNs, mostNs }) =>
      mostNs === Infinity ? [] : mostNs - leastNs,
    );
    const least = summarizeTimes(measured.map(({ leastNs }) => leastNs));
    // A miss proves its lower bound even if no read followed.
    const leastMaxNs = writes.reduce((max, { leastNs }) => Math.max(max, leastNs), 0);
    const most = summarizeTimes(measured.map(({ mostNs }) => mostNs));
    // A history may end while its last writes are on their way, for no longer than is usual.
    const provenNs = writes.flatMap(({ acknowledgedNs, mostNs, isPending }) => {
      if (mostNs < Infinity && !isPending) return mostNs;
      return endNs - acknowledgedNs < (most.maxNs ?? -Infinity) ? [] : Infinity;
    });
    return {
      node,
      role: roles?.get(node ?? '') ?? null,
      writes: measured.length,
      missed: measured.filter(({ leastNs }) => leastNs > 0).length,
      neverVisible: measured.length - widths.length,
      unobserved: writes.length - measured.length,
      ...most,
      maxNs: most.maxNs === null ? null : Math.max(most.maxNs, leastMaxNs),
      resolutionNs: summarizeTimes(widths).p99Ns,
      atLeast: { ...least, maxNs: writes.length === 0 ? null : leastMaxNs },
      atMost: summarizeTimes(provenNs),
    };
  });
}

/** A node without a figure counts as the slowest. */
export function findSlowestNode(
  nodes: readonly NodeVisibility[],
  statistic: 'p50' | 'p99' | 'max',
): NodeVisibility | undefined {
  const timeOf = (one: NodeVisibility): number => one[`${statistic}Ns`] ?? Number.MAX_VALUE;
  return nodes.toSorted((a, b) => timeOf(b) - timeOf(a))[0];
}

/** The upper bound of a write that never became visible is Infinity. */
export function listMeasuredWrites(
  writes: readonly WriteVisibility[],
  isBehind: boolean,
): readonly { readonly leastNs: number; readonly mostNs: number }[] {
  return writes.flatMap(({ leastNs, mostNs, isObserved, isPending }) => {
    if (isBehind && isPending) return { leastNs, mostNs: Infinity };
    return isObserved ? { leastNs, mostNs } : [];
  });
}

export function summarizeTimes(timesNs: readonly number[]): VisibilityQuantiles {
  const sorted = Float64Array.from(timesNs).sort();
  const quantile = (share: number): number | null => {
    const ns = sorted[Math.ceil(share * sorted.length) - 1] ?? Infinity;
    return ns === Infinity ? null : ns;
  };
  return { p50Ns: quantile(0.5), p99Ns: quantile(0.99), maxNs: quantile(1) };
}

export function sortByName(nodes: readonly NodeObservations[]): readonly NodeObservations[] {
  return nodes.toSorted((a, b) => compareNodeNames(a.node ?? '', b.node ?? ''));
}
