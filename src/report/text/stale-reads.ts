import { plural } from '../../lib/text.ts';
import { formatDuration, formatTimeSinceStart, SECOND } from '../../lib/duration.ts';
import { truncate } from '../markdown.ts';
import type { ExactValueOrLowerBound } from '../../analysis/staleness/delta.ts';
import {
  READ_GUARANTEES,
  type ReadGuarantee,
  SESSION_GUARANTEES,
  type Guarantee,
  type UndecidedGuaranteeReason,
} from '../../analysis/staleness/guarantees.ts';
import { findUnrefutedConsistency } from '../../analysis/staleness/unrefuted-consistency.ts';
import {
  countUnmeasuredReads,
  formatMissingWrites,
  type ReportedMissingWrites,
  type ReportedStaleRead,
  type StalenessReport,
  type StalenessSummary,
} from '../../analysis/staleness/report.ts';
import type { NodeStalenessRow } from '../../analysis/staleness/rows.ts';

export interface StaleReadsText {
  /** A summary such as `380 of 1673 reads were stale, 22.7 %: by up to 1.52 s`. */
  readonly headline: string;
  readonly header: readonly string[];
  /** One row for all nodes, then one per node. */
  readonly rows: readonly (readonly string[])[];
  /** The consistency properties of the whole history, one per line. */
  readonly properties: readonly string[];
  /** The stalest reads, worst first. */
  readonly worst: readonly string[];
}

const WORST_READS_SHOWN_MAX = 5;
const DAY_NS = 86_400 * SECOND;

const GUARANTEE_NAMES: Readonly<Record<Guarantee, string>> = {
  readYourWrites: 'read your writes',
  monotonicReads: 'monotonic reads',
  monotonicWrites: 'monotonic writes',
  writesFollowReads: 'writes follow reads',
};

const UNMEASURED_REASON_TEXTS = {
  repeated: 'the value read was written more than once, so its write is ambiguous',
  'unknown-beginning': 'the value read may have been written before the history began',
  'depends-on-state': 'writes to the key depend on the previous value (append)',
} as const;

const UNDECIDED_REASON_TEXTS: Readonly<Record<UndecidedGuaranteeReason, string>> = {
  'no-version-order': 'no write order explains the history',
  'unknown-initial-value': 'the result depends on the unknown initial value',
  'search-limit': 'the search for a write order reached its limit',
};

const CORRUPT_READ_REASONS = {
  'never-written': 'was never written',
  'written-later': 'was written only later',
  'write-failed': 'was written only by a failed operation',
} as const;

/** @param isCounted - if false, the headline states only the share of the stale reads */
export function formatStalenessReport(
  report: StalenessReport,
  { isCounted = true }: { readonly isCounted?: boolean } = {},
): StaleReadsText {
  const { rows, stale, corrupt, unmeasured } = report;
  const isMeasured = (rows[0]?.reads ?? 0) > 0 || corrupt.length > 0;
  return {
    ...formatStalenessSummary(report, isCounted),
    ...(!isMeasured && { rows: [] }),
    properties: [
      ...report.missingWrites.map(describeMissingWrites),
      ...corrupt
        .slice(0, 1)
        .map(
          ({ value, why, line }) =>
            `CORRUPT: ${plural(corrupt.length, 'read')} returned a value that was never ` +
            `stored, which is not staleness; the first returned ${formatValue(value)}, which ` +
            `${CORRUPT_READ_REASONS[why]} (line ${line})`,
        ),
      ...unmeasured.map(
        ({ why, reads }) =>
          `${plural(reads, 'read')} not measured: ${UNMEASURED_REASON_TEXTS[why]}`,
      ),
      ...(isMeasured || unmeasured.length > 0 || deviatesFromSingleCopy(report)
        ? describeWeakGuarantees(report)
        : []),
    ],
    worst: stale
      .listWorst(WORST_READS_SHOWN_MAX)
      .map((read) => describeStaleRead(read, report.model)),
  };
}

export type StalenessTable = Pick<StaleReadsText, 'headline' | 'header' | 'rows'>;

export function formatStalenessSummary(
  summary: StalenessSummary,
  isCounted = true,
): StalenessTable {
  return {
    headline: [formatStaleReadSummary(summary, isCounted), ...listCaveats(summary)].join('; '),
    header: ['node', 'reads', 'stale', 'late p50', 'p99', 'max', 'versions', 'worst at'],
    rows: summary.rows.map(formatNodeRow),
  };
}

/** Lists the evidence that the history is worse than its measured reads suggest. */
export function listCaveats(summary: StalenessSummary): readonly string[] {
  const { rows, missingWrites, delta } = summary;
  if (missingWrites.length > 0) return [formatMissingWrites(missingWrites)];
  if (delta?.value === null) return ['no staleness explains the history'];
  if (delta?.value === 0 && delta.isExact) return [];
  const unmeasured = countUnmeasuredReads(summary);
  const worst = formatStaleness(delta?.value ?? 0);
  const isWorse = delta !== null && worst !== formatStaleness(rows[0]?.maxNs ?? 0);
  return [
    ...(unmeasured > 0 ? [`${plural(unmeasured, 'read')} not measured`] : []),
    ...(isWorse ? [`Δ ${delta.isExact ? '=' : '≥'} ${worst}`] : []),
  ];
}

const MISSING_WRITE_TEXTS = {
  lost: ['LOST', 'that the store had acknowledged, which is not staleness'],
  'rolled-back': ['ROLLED BACK', 'that earlier reads had returned, which is not staleness'],
  'possibly-lost': ['POSSIBLY LOST', 'and were not repeated often enough to rule out staleness'],
} as const;

function describeMissingWrites(missing: ReportedMissingWrites): string {
  const { kind, writes, writeLine, finalReadLine } = missing;
  const [label, clause] = MISSING_WRITE_TEXTS[kind];
  return (
    `${label}: the final reads miss ${plural(writes, 'write')} ${clause}; ` +
    `the read in line ${finalReadLine} misses the write in line ${writeLine}`
  );
}

/** Returns true if the history deviates from single-copy behaviour in any way. */
export function deviatesFromSingleCopy({ k }: StalenessReport): boolean {
  return k.value !== 1;
}

/** Describes the Δ-atomicity, k-atomicity and session guarantees of the whole history. */
function describeWeakGuarantees(report: StalenessReport): readonly string[] {
  return [
    describeDeltaAtomicity(report.delta),
    describeKAtomicity(report.k),
    ...SESSION_GUARANTEES.map((each) => describeSessionGuarantee(report, each)),
    describeUnrefutedGuarantees(report),
  ];
}

function formatStaleReadSummary({ rows, readMode }: StalenessSummary, isCounted: boolean): string {
  const [all] = rows;
  const mode = readMode === null ? '' : ` (--read-mode ${readMode})`;
  if (all === undefined || all.reads === 0) return `no read could be measured${mode}`;
  const of = `of ${plural(all.reads, 'read')}${mode}`;
  if (all.stale === 0) return `none ${of} was stale`;
  const late = all.maxNs === null ? '' : `${formatStaleness(all.maxNs)} and `;
  const share = formatStaleShare(all);
  const amount = isCounted
    ? `${all.stale} ${of} ${all.stale === 1 ? 'was' : 'were'} stale, ${share}`
    : `${share} ${of} were stale`;
  return `${amount}: by up to ${late}${plural(all.versionsMax, 'version')}`;
}

function formatNodeRow(row: NodeStalenessRow): readonly string[] {
  const { node, reads, stale, p50Ns, p99Ns, maxNs, versionsMax, worstAtNs } = row;
  return [
    node ?? 'all',
    String(reads),
    stale === 0 ? '0' : formatStaleShare(row),
    ...[p50Ns, p99Ns, maxNs].map((ns) => (ns === null ? '-' : formatStaleness(ns))),
    String(versionsMax),
    worstAtNs === null ? '-' : formatTimeSinceStart(worstAtNs),
  ];
}

/** Formats a staleness: `0` without a unit, and long durations in days. */
export function formatStaleness(ns: number): string {
  if (ns >= 2 * DAY_NS) return `${(ns / DAY_NS).toFixed(ns < 100 * DAY_NS ? 1 : 0)} days`;
  return ns === 0 ? '0' : formatDuration(ns);
}

/** Formats the share of stale reads. A nonzero share is never rounded to 0.0 %. */
export function formatStaleShare({ stale, reads }: { stale: number; reads: number }): string {
  if (stale === 0) return '0 %';
  const percent = (100 * stale) / reads;
  return `${percent < 0.1 ? '<0.1' : percent.toFixed(1)} %`;
}

function describeDeltaAtomicity(delta: ExactValueOrLowerBound | null): string {
  if (delta === null) return 'Δ-atomicity: unknown, because the history has no timestamps';
  if (delta.value === null)
    return (
      'Δ-atomicity: violated for every Δ, because writes were lost or reordered, or a read ' +
      'returned a value that was never stored'
    );
  if (delta.value === 0) {
    return delta.isExact
      ? 'Δ-atomicity: Δ = 0, so the history is linearizable'
      : 'Δ-atomicity: Δ ≥ 0; some operations could not be analyzed';
  }
  if (!delta.isExact) return `Δ-atomicity: Δ ≥ ${formatStaleness(delta.value)} (lower bound)`;
  return `Δ-atomicity: reads were at most ${formatStaleness(delta.value)} stale`;
}

function describeKAtomicity({ value, isExact }: ExactValueOrLowerBound): string {
  if (value === null) return 'k-atomicity: violated for every k';
  return isExact
    ? `k-atomicity: k = ${value}, each read returned ` +
        (value === 1 ? 'the newest version' : `one of the ${value} newest versions`)
    : `k-atomicity: k ≥ ${value} (lower bound)`;
}

function describeSessionGuarantee({ guarantees }: StalenessReport, name: Guarantee): string {
  const { tested, broken, undecided } = guarantees[name];
  const label = GUARANTEE_NAMES[name];
  if (undecided !== null)
    return `${label}: undecided, because ${UNDECIDED_REASON_TEXTS[undecided]}`;
  if (broken > 0) return `${label}: VIOLATED by ${broken} of ${plural(tested, 'operation')}`;
  if (tested === 0) return `${label}: not exercised, because no client put it at risk`;
  return `${label}: satisfied by ${plural(tested, 'operation')}`;
}

const TESTED_READS: Readonly<Record<ReadGuarantee, string>> = {
  readYourWrites: 'the reads that followed a write',
  monotonicReads: 'the reads that followed a read',
};

/** Names the read mode, on which every figure depends. A plain history file has none. */
export function describeReadMode({
  readMode,
}: Pick<StalenessReport, 'readMode'>): readonly string[] {
  return readMode === null ? [] : [`read mode: ${readMode}`];
}

/** Describes the two guarantees that an application notices, with shares instead of counts. */
export function describeReadGuarantees(report: StalenessReport): readonly string[] {
  return READ_GUARANTEES.map((name) => {
    const { tested, broken } = report.guarantees[name];
    if (broken === 0) return describeSessionGuarantee(report, name);
    const share = broken === tested ? '100 %' : formatStaleShare({ stale: broken, reads: tested });
    return `${GUARANTEE_NAMES[name]}: VIOLATED in ${share} of ${TESTED_READS[name]}`;
  });
}

function describeUnrefutedGuarantees(report: StalenessReport): string {
  const possible = findUnrefutedConsistency(report);
  if (possible.type === 'linearizable') return 'the history is consistent with linearizability';
  if (possible.type === 'nothing')
    return 'no bound on staleness holds: the store lost, reordered or invented values';
  const guarantees = possible.guarantees.filter((each) => report.guarantees[each].tested > 0);
  return guarantees.length === 0
    ? 'the history satisfies only the weakest guarantee: every value read had been written'
    : `the history is still consistent with ${guarantees.map((each) => GUARANTEE_NAMES[each]).join(', ')}`;
}

function describeStaleRead(read: ReportedStaleRead, model: string): string {
  const { line, key, process, atNs, node, role, term, faults, value, newerValue } = read;
  const state = [role, term === null ? null : `term ${term}`].filter((word) => word !== null);
  const where =
    node === null ? '' : ` on ${node}${state.length === 0 ? '' : ` (${state.join(', ')})`}`;
  const late = read.lateNs === null ? '' : `${formatStaleness(read.lateNs)} stale, `;
  const during = faults.length === 0 ? '' : `, during ${faults.join(', ')}`;
  return (
    `line ${line}: read${key === null ? '' : ` of ${truncate(key, 40)}`} by process ${process}${where}` +
    `${atNs === null ? '' : ` at ${formatTimeSinceStart(atNs)}`} returned ${formatValue(value)}, ${model === 'set' ? 'without' : 'overwritten by'} ${formatValue(newerValue)}: ` +
    `${late}${plural(read.versionsBehind, 'version')} behind${during}`
  );
}

function formatValue(value: ReportedStaleRead['value']): string {
  return value === null ? 'null (absent)' : truncate(JSON.stringify(value), 40);
}
