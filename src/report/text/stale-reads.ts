import { formatDuration, formatInstant, SECOND } from '../../lib/duration.ts';
import { shortened } from '../markdown.ts';
import type { Smallest } from '../../analysis/staleness/delta.ts';
import { GUARANTEES, type Guarantee, type Undecided } from '../../analysis/staleness/guarantees.ts';
import { stillPossible } from '../../analysis/staleness/promises.ts';
import type { ReportedStaleRead, StalenessReport } from '../../analysis/staleness/report.ts';
import type { StaleRow } from '../../analysis/staleness/rows.ts';

/** How stale the reads of a history were, for people. */
export interface StaleReadsText {
  /** `380 of 1673 reads (--read-mode stale) were stale, 22.7 %: by up to 1.52 s`. */
  readonly headline: string;
  readonly header: readonly string[];
  /** All nodes, then each. */
  readonly rows: readonly (readonly string[])[];
  /** What holds for the whole history, a sentence each. */
  readonly sentences: readonly string[];
  /** The latest reads, the worst first. */
  readonly worst: readonly string[];
}

const WORST_MAX = 5;
const DAY = 86_400 * SECOND;

const NAMES: Readonly<Record<Guarantee, string>> = {
  readYourWrites: 'read your writes',
  monotonicReads: 'monotonic reads',
  monotonicWrites: 'monotonic writes',
  writesFollowReads: 'writes follow reads',
};

const UNMEASURED = {
  repeated: 'their value was written more than once, so nobody knows which write they saw',
  'unknown-beginning': 'their value may be from before the history',
  'depends-on-state': 'what was written to their key depends on what was there (append)',
} as const;

const UNDECIDED: Readonly<Record<Undecided, string>> = {
  'no-version-order': 'no order of the writes explains the history',
  'unknown-initial-value': 'it depends on the unknown initial value',
  'search-limit': 'the search for an order of the writes reached its limit',
};

const CORRUPT = {
  'never-written': 'nobody wrote',
  'written-later': 'was written only later',
  'write-failed': 'only a failed operation had written',
} as const;

export function describeStaleReads(report: StalenessReport): StaleReadsText {
  const { rows, stale, corrupt, unmeasured } = report;
  const isMeasured = (rows[0]?.reads ?? 0) > 0 || corrupt.length > 0;
  const worst = stale.toSorted(
    (a, b) => (b.lateNs ?? b.versionsBehind) - (a.lateNs ?? a.versionsBehind),
  );
  const [first] = corrupt;
  return {
    headline: headlineOf(report),
    header: ['node', 'reads', 'stale', 'late p50', 'p99', 'max', 'versions', 'worst at'],
    rows: isMeasured ? rows.map(cells) : [],
    sentences: [
      ...(first === undefined
        ? []
        : [
            `CORRUPT: ${count(corrupt.length, 'read')} returned what was never there, which is not staleness; the first ` +
              `${shown(first.value)}, which ${CORRUPT[first.why]} (line ${first.line})`,
          ]),
      ...unmeasured.map(
        ({ why, reads }) => `${count(reads, 'read')} not measured: ${UNMEASURED[why]}`,
      ),
      ...(isMeasured || unmeasured.length > 0 || hasAnomalies(report) ? describeWhole(report) : []),
    ],
    worst: worst.slice(0, WORST_MAX).map(describeRead),
  };
}

/** Whether the history deviates from a single copy in any way, so that a report needs the details. */
export function hasAnomalies({ k }: StalenessReport): boolean {
  return k.value !== 1;
}

/** What the history as a whole says. */
function describeWhole(report: StalenessReport): readonly string[] {
  return [
    describeDelta(report.delta),
    describeK(report.k),
    ...GUARANTEES.map((each) => describeGuarantee(report, each)),
    describePossible(report),
  ];
}

function headlineOf({ rows, readMode }: StalenessReport): string {
  const [all] = rows;
  const mode = readMode === null ? '' : ` (--read-mode ${readMode})`;
  if (all === undefined || all.reads === 0) return `no read could be measured${mode}`;
  const of = `of ${count(all.reads, 'read')}${mode}`;
  if (all.stale === 0) return `none ${of} was stale`;
  const late = all.maxNs === null ? '' : `${lateness(all.maxNs)} and `;
  return (
    `${all.stale} ${of} ${all.stale === 1 ? 'was' : 'were'} stale, ${share(all)}: ` +
    `by up to ${late}${count(all.versionsMax, 'version')}`
  );
}

function cells(row: StaleRow): readonly string[] {
  const { node, reads, stale, p50Ns, p99Ns, maxNs, versionsMax, worstAtNs } = row;
  return [
    node ?? 'all',
    String(reads),
    stale === 0 ? '0' : share(row),
    ...[p50Ns, p99Ns, maxNs].map((ns) => (ns === null ? '-' : lateness(ns))),
    String(versionsMax),
    worstAtNs === null ? '-' : formatInstant(worstAtNs),
  ];
}

/** Formats a delay: `0` without a unit, and long ones in days. */
export function lateness(ns: number): string {
  if (ns >= 2 * DAY) return `${(ns / DAY).toFixed(ns < 100 * DAY ? 1 : 0)} days`;
  return ns === 0 ? '0' : formatDuration(ns);
}

/** Never 0.0 % of something. */
export function share({ stale, reads }: Pick<StaleRow, 'stale' | 'reads'>): string {
  if (stale === 0) return '0 %';
  const percent = (100 * stale) / reads;
  return `${percent < 0.1 ? '<0.1' : percent.toFixed(1)} %`;
}

function describeDelta(delta: Smallest | null): string {
  if (delta === null) return 'Δ-atomic for no Δ that is known: the history has no times';
  if (delta.value === null)
    return 'Δ-atomic for no Δ: writes were lost or reordered, or a value was found that was never there';
  if (delta.value === 0) {
    return delta.isExact
      ? 'Δ = 0: linearizable, as if there were one copy'
      : 'Δ is 0 or more: not every operation could be taken into account';
  }
  if (!delta.isExact) return `Δ is at least ${lateness(delta.value)}: a lower bound`;
  return `Δ = ${lateness(delta.value)}: were all reads asked for so much earlier, the history would be linearizable`;
}

function describeK({ value, isExact }: Smallest): string {
  if (value === null) return 'k-atomic for no k';
  return isExact
    ? `k = ${value}: each read returned ${value === 1 ? 'the newest version' : `one of the ${value} newest versions`}`
    : `k is at least ${value}: a lower bound`;
}

function describeGuarantee({ guarantees }: StalenessReport, name: Guarantee): string {
  const { tested, broken, undecided } = guarantees[name];
  if (undecided !== null) return `${NAMES[name]}: not decided: ${UNDECIDED[undecided]}`;
  if (broken > 0) return `${NAMES[name]}: BROKEN by ${broken} of ${count(tested, 'operation')}`;
  return tested === 0
    ? `${NAMES[name]}: no operation could have shown that it is broken`
    : `${NAMES[name]}: kept by ${count(tested, 'operation')}`;
}

function describePossible(report: StalenessReport): string {
  const possible = stillPossible(report);
  if (possible.type === 'linearizable') return 'it may promise linearizability';
  if (possible.type === 'nothing') return 'it may promise none of this: it lost or made up values';
  const { guarantees } = possible;
  return guarantees.length === 0
    ? 'it may promise no more than that a value which is read had been written'
    : `it may still promise ${guarantees.map((each) => NAMES[each]).join(', ')}`;
}

function describeRead(read: ReportedStaleRead): string {
  const { line, key, process, atNs, node, role, term, faults, value, newerValue } = read;
  const state = [role, term === null ? null : `term ${term}`].filter((word) => word !== null);
  const where =
    node === null ? '' : ` on ${node}${state.length === 0 ? '' : ` (${state.join(', ')})`}`;
  const late = read.lateNs === null ? '' : `${lateness(read.lateNs)} late, `;
  const during = faults.length === 0 ? '' : `, during ${faults.join(', ')}`;
  return (
    `line ${line}: read${key === null ? '' : ` of ${shortened(key, 40)}`} by process ${process}${where}` +
    `${atNs === null ? '' : ` at ${formatInstant(atNs)}`} returned ${shown(value)}, overwritten by ${shown(newerValue)}: ` +
    `${late}${count(read.versionsBehind, 'version')} behind${during}`
  );
}

function shown(value: StalenessReport['stale'][number]['value']): string {
  if (value === null) return 'null (absent)';
  const text = JSON.stringify(value);
  return shortened(text, 40);
}

function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}
