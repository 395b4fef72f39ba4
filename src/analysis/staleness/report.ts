import type { Json } from '../../../checker/index.ts';
import { plural } from '../../lib/text.ts';
import type { PossiblyStaleReads } from './consistency.ts';
import type { ExactValueOrLowerBound } from './delta.ts';
import type { Guarantee, GuaranteeResult } from './guarantees.ts';
import type { UnmeasuredReadCount } from './measure.ts';
import type { NodeStalenessRow } from './rows.ts';
import type { StaleShareCurve } from './time-since-write.ts';
import type { CorruptReadReason } from './versions.ts';
import { formatDuration } from '../../lib/duration.ts';
import type { StaleReadList } from './stale-read-list.ts';
import type { LagCurves } from './lag-curves.ts';
import type { UnservedNode } from './unserved-nodes.ts';
import type { NodeBehind, NodeVisibility } from './visibility-summary.ts';

export type { NodeVisibility };

/** The schema version of the output of `gong stale --json`. */
export const STALENESS_SCHEMA = 1;

/**
 * A read and the node that served it. Times are nanoseconds since the run began, or null if absent.
 */
export interface ReportedRead {
  /** The 1-based line of the invocation in the history file. */
  readonly line: number;
  readonly key: string | null;
  readonly process: string;
  readonly atNs: number | null;
  /** The node that served the read if known, otherwise the node that received the request. */
  readonly node: string | null;
  /** The node's last reported role before the read; null if its status was never polled. */
  readonly role: string | null;
  readonly term: number | null;
  readonly readMode: string | null;
  /** The faults active during the read, such as `partition:leader-minority`. */
  readonly faults: readonly string[];
  readonly value: Json;
}

export interface ReportedStaleRead extends ReportedRead {
  /** The time since the first proof that the value was overwritten; null without timestamps. */
  readonly lateNs: number | null;
  /** A lower bound on the number of newer versions when the read began. */
  readonly versionsBehind: number;
  readonly newerValue: Json;
  /** The lines of the overwriting mutation and of the operation that proves the overwrite. */
  readonly newerLine: number;
  readonly proofLine: number;
  /** The session guarantees that the read violated. */
  readonly broke: readonly Guarantee[];
}

export interface ReportedCorruptRead extends ReportedRead {
  readonly why: CorruptReadReason;
}

/** The writes of one kind that the final reads miss, with the history lines of one example. */
export interface ReportedMissingWrites {
  /** A lost write was acknowledged, and a rolled-back write was only read. */
  readonly kind: 'lost' | 'rolled-back' | 'possibly-lost';
  readonly writes: number;
  readonly writeLine: number;
  readonly finalReadLine: number;
}

/** The part of a report that `stats.json` stores. Its size does not depend on the history. */
export type StalenessSummary = Pick<
  StalenessReport,
  'readMode' | 'rows' | 'unmeasured' | 'missingWrites' | 'delta'
> &
  // Earlier releases did not store these fields.
  Partial<Pick<StalenessReport, 'visibility' | 'behind' | 'unserved'>>;

export function summarizeStaleness(report: StalenessReport): StalenessSummary {
  const { readMode, rows, unmeasured, missingWrites, delta, visibility, behind, unserved } = report;
  return { readMode, rows, unmeasured, missingWrites, delta, visibility, behind, unserved };
}

const MISSING_WRITE_NOUNS = {
  lost: 'lost write',
  'rolled-back': 'rolled-back write',
  'possibly-lost': 'possibly lost write',
} as const;

/** Formats the counts as `2 lost writes, 1 rolled-back write`. */
export function formatMissingWrites(missing: readonly ReportedMissingWrites[]): string {
  return missing.map(({ kind, writes }) => plural(writes, MISSING_WRITE_NOUNS[kind])).join(', ');
}

export function describeNodeBehind({ node, ageNs, waitedNs }: NodeBehind): string {
  const name = node ?? 'the store';
  if (waitedNs !== null)
    return `${name} never caught up: writes were not visible after ${formatDuration(waitedNs)}`;
  const age = ageNs === null ? '' : `, and was ${formatDuration(ageNs)} behind at the end`;
  return `${name} stopped advancing${age}, so the history proves no upper limit`;
}

export function countUnmeasuredReads({ unmeasured }: StalenessSummary): number {
  return unmeasured.reduce((sum, { reads }) => sum + reads, 0);
}

export interface ChartedFault {
  readonly kind: string;
  readonly victims: readonly string[];
  readonly startTime: number;
  readonly healTime: number | null;
}

export interface StalenessReport {
  readonly schema: typeof STALENESS_SCHEMA;
  readonly model: string;
  readonly readMode: string | null;
  /** One row for all nodes together, followed by one row per node. */
  readonly rows: readonly NodeStalenessRow[];
  /** The reads by the time since the write: one curve for all nodes, followed by one per node. */
  readonly timeSinceWrite: readonly StaleShareCurve[];
  /** One entry for each node; none without timestamps. */
  readonly visibility: readonly NodeVisibility[];
  readonly behind: readonly NodeBehind[];
  /** The nodes that should serve reads, and served none. */
  readonly unserved: readonly UnservedNode[];
  /** The data of the page's charts; empty without timestamps. */
  readonly charts: {
    readonly nodes: readonly LagCurves[];
    readonly faults: readonly ChartedFault[];
  };
  readonly unmeasured: readonly UnmeasuredReadCount[];
  readonly stale: StaleReadList<ReportedStaleRead>;
  readonly corrupt: readonly ReportedCorruptRead[];
  readonly missingWrites: readonly ReportedMissingWrites[];
  readonly possiblyStale: PossiblyStaleReads;
  /** From `findConflictingReads`. */
  readonly conflictAgesNs: readonly number[];
  /** Δ in nanoseconds; null if the history is not linearizable and has no timestamps. */
  readonly delta: ExactValueOrLowerBound | null;
  readonly k: ExactValueOrLowerBound;
  readonly guarantees: Readonly<Record<Guarantee, GuaranteeResult>>;
}
