import { violatesLevel, type Step } from './anomaly.ts';
import type { Level } from './levels.ts';

export type UnassessedAnomaly = Omit<ReportedAnomaly, 'isAllowed' | 'isTolerated'>;

/** An edge of a cycle, for diagrams. It leads to the `from` of the next edge. */
export interface ReportedEdge {
  /** An index into `transactions`: 0 is T1. */
  readonly from: number;
  readonly type: Step['type'];
  /** The key of the dependency, or null for a session or real-time edge. */
  readonly key: string | null;
}

/** One example of a kind of anomaly. */
export interface ReportedAnomaly {
  /** The name used by Adya and Elle, such as `G1a`, `G-single` or `lost-update`. */
  readonly name: string;
  /** The common name of this example, such as `read skew`, `write skew` or `long fork`. */
  readonly knownAs: string | null;
  /** The weakest levels that forbid the anomaly. */
  readonly breaks: readonly Level[];
  /** Whether the requested level allows the anomaly, or `allow` tolerates it. */
  readonly isAllowed: boolean;
  /** Present if the requested level forbids the anomaly, and `allow` tolerates it. */
  readonly isTolerated?: true;
  /** Present if the history may have this tolerated anomaly instead. */
  readonly toleratedAs?: string;
  /** The location and operations of the transactions that the explanation calls T1, T2 …. */
  readonly transactions: readonly string[];
  /** The 1-based invocation line of each of `transactions`. Absent in older stored verdicts. */
  readonly lines: readonly number[];
  /** The explanation, one statement per entry. */
  readonly sentences: readonly string[];
  /** Justifications of the order of writes, and notes on transactions with unknown outcomes. */
  readonly reasons: readonly string[];
  /** One edge per entry of `sentences`. Empty if the anomaly is not a cycle. */
  readonly edges: readonly ReportedEdge[];
  /** The number of edges omitted from the middle of `edges` and `sentences` of a long cycle. */
  readonly omittedEdges?: number;
  /** The number of anomalies of this name. Null for cycles, where only a shortest is reported. */
  readonly count: number | null;
}

/** Marks the anomalies that a level allows or `allow` tolerates, and sorts the violations first. */
export function assessAnomalies(
  anomalies: readonly UnassessedAnomaly[],
  level: Level,
  allow: readonly string[] = [],
): readonly ReportedAnomaly[] {
  const rankOf = ({ isAllowed, isTolerated }: ReportedAnomaly): number =>
    isTolerated === true ? 1 : 2 * Number(isAllowed);
  return anomalies
    .map((anomaly): ReportedAnomaly => {
      if (!violatesLevel({ refutes: anomaly.breaks }, level))
        return { ...anomaly, isAllowed: true };
      return allow.includes(anomaly.toleratedAs ?? anomaly.name)
        ? { ...anomaly, isAllowed: true, isTolerated: true }
        : { ...anomaly, isAllowed: false };
    })
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}
