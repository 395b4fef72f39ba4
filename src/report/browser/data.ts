import type { Chart, VerdictSeverity } from './chart-data.ts';

/**
 * The JSON data that `report.html` embeds. Strings are already formatted, and the page inserts them
 * only as text. Times are nanoseconds since the start of the run.
 */
export interface PageData {
  readonly title: string;
  /** The verdict headline, such as `NOT LINEARIZABLE`. */
  readonly headline: string;
  readonly tone: VerdictSeverity;
  readonly explanation: string;
  /** For a run in progress: the link that turns automatic reloading on or off. */
  readonly following?: { readonly text: string; readonly href: string };
  /** The warning of a planted bug. */
  readonly warning?: string;
  readonly figures: readonly KeyFigure[];
  /** Lines that describe the run's setup. */
  readonly facts: readonly string[];
  /** The first diagnosis is the subject of the headline and of the first timeline. */
  readonly diagnoses: readonly DiagnosisBox[];
  readonly verdictSection?: VerdictSection;
  /** The escaped markup of the sequence diagram around a violation of Maelstrom nodes. */
  readonly messagesSvg?: string;
  readonly violations: readonly ViolationTimelineData[];
  readonly violationsLeftOut: number;
  /** Sanity checks, thresholds, crashes and other results. */
  readonly findings: readonly FindingBox[];
  readonly charts: ChartData | null;
  /** Null if staleness was not measured. */
  readonly staleReads: StaleReadsSectionData | null;
  readonly tables: readonly Table[];
  readonly settings: readonly SettingsTableRow[];
  readonly commands: readonly SuggestedCommand[];
  readonly files: readonly string[];
}

export interface SideBySideData {
  readonly title: string;
  readonly runs: readonly SideBySideRun[];
  /** A table with one column per run. */
  readonly figures: Table;
  /** The settings that differ between the runs. */
  readonly settings: Table;
}

export interface SideBySideRun extends Pick<PageData, 'headline' | 'tone' | 'warning' | 'facts'> {
  readonly name: string;
  readonly href: string;
  /** Times count from the run's first operation. */
  readonly charts: ChartData | null;
}

/** Each tone also has a symbol, for readers who cannot distinguish the colours. */
export const SEVERITY_SYMBOLS: Readonly<Record<VerdictSeverity, string>> = {
  good: '✓',
  bad: '✕',
  doubt: '?',
};

/** One tile, such as `620` with the label `ok/s`. */
export interface KeyFigure {
  readonly label: string;
  readonly value: string;
  readonly note?: string;
}

export interface DiagnosisBox {
  readonly title: string;
  readonly summary: string;
  readonly tone: VerdictSeverity;
  readonly counts: string;
  /** Null if the summary contains it. */
  readonly explanation: string | null;
  /** The cells of each operation, and its line in `history.jsonl`. */
  readonly operations: readonly { readonly cells: readonly string[]; readonly line: number }[];
  /** The facts that the summary does not state. */
  readonly facts: readonly string[];
  readonly faults: readonly { readonly number: number; readonly text: string }[];
  readonly typicalCause: string | null;
  /** What the faults and the other keys of the run suggest. */
  readonly circumstances?: string;
}

export interface FindingBox {
  readonly title: string;
  readonly tone: VerdictSeverity;
  readonly lines: readonly string[];
}

export interface Table {
  readonly title: string;
  readonly header: readonly string[];
  /** The first cell of each row is its label, and the others are numbers. */
  readonly rows: readonly (readonly string[])[];
  readonly note?: string;
}

export interface StaleReadsSectionData {
  /** A summary such as `380 of 1673 reads were stale, 22.7 %: by up to 1.52 s`. */
  readonly headline: string;
  /** One row for all nodes, then one per node; null if no read was stale. */
  readonly table: Table | null;
  /** The consistency properties of the whole history, one per line. */
  readonly properties: readonly string[];
  readonly worst: readonly string[];
  /** The probability of a stale read against the time since the write; null without points. */
  readonly chart: Chart | null;
}

export interface SettingsTableRow {
  readonly name: string;
  readonly value: string;
  /** The default value; undefined if it equals `value` or is unknown. */
  readonly defaultValue?: string;
}

export interface SuggestedCommand {
  readonly about: string;
  readonly command: string;
}

export interface ChartFaultBand {
  /** The fault's number, from 1. */
  readonly number: number;
  readonly name: string;
  readonly victims: readonly string[];
  readonly startNs: number;
  readonly healNs: number;
  readonly evidence: string;
  /** The CSS colours for the light and dark themes. */
  readonly light: string;
  readonly dark: string;
}

export const OPERATION_OUTCOMES = ['ok', 'fail', 'info'] as const;

/** A threshold that a chart draws as a horizontal line. */
export interface ThresholdLine {
  readonly chart: 'latency' | 'throughput' | 'staleness';
  /** In nanoseconds, or in operations per second. */
  readonly limit: number;
  readonly text: string;
  readonly kept: boolean;
}

export interface ChartData {
  readonly startNs: number;
  readonly endNs: number;
  readonly functions: readonly string[];
  readonly faults: readonly ChartFaultBand[];
  /** The individual operations; null if there are too many. */
  readonly points: LatencyPoints | null;
  /** Operation counts by time and latency; null if `points` is set. */
  readonly density: LatencyDensityGrid | null;
  readonly throughput: ThroughputSeries;
  /** Null if the run has no statistics. */
  readonly quantiles: LatencyQuantileSeries | null;
  /** Null if no read was stale or staleness was not measured. */
  readonly staleReads: StaleReadPoints | null;
  readonly lanes: readonly NodeRoleTimeline[];
  /** Absent if no link proxy forwarded anything. */
  readonly traffic?: LinkTrafficSeries;
  readonly unavailable: readonly OutageInterval[];
  readonly thresholds: readonly ThresholdLine[];
  /** A selection of the lines in the logs of the nodes, in the order of their times. */
  readonly logLines?: readonly NodeLogLine[];
  /** The number of log lines that `logLines` omits. */
  readonly logLinesLeftOut?: number;
  /** The time of the violation that the first diagnosis shows. */
  readonly violationNs?: number | undefined;
}

/** The traffic of each link, in intervals from the start of the run. */
export interface LinkTrafficSeries {
  readonly widthNs: number;
  readonly links: readonly { readonly name: string; readonly bytesPerSecond: readonly number[] }[];
  readonly linksLeftOut: number;
}

export interface NodeLogLine {
  readonly node: string;
  readonly timeNs: number;
  /** True if the line has no timestamp, and `timeNs` is the time at which Gong noticed the line. */
  readonly isEstimated?: true;
  readonly text: string;
}

/** Parallel arrays with one entry per operation. `kind` is `3 * function + outcome`. */
export interface LatencyPoints {
  /** The completion time, in microseconds. */
  readonly timeUs: readonly number[];
  readonly latencyUs: readonly number[];
  readonly kind: readonly number[];
  /** The line of the invocation in `history.jsonl`. */
  readonly line: readonly number[];
}

/** Parallel arrays with one entry per stale read. */
export interface StaleReadPoints {
  /** The invocation time, in microseconds. */
  readonly timeUs: readonly number[];
  /** The time since the first proof that the returned value was overwritten. */
  readonly lateUs: readonly number[];
  /** The node that served the read, as an index into `nodes`. */
  readonly node: readonly number[];
  /** The line of the invocation in `history.jsonl`. */
  readonly line: readonly number[];
  readonly nodes: readonly string[];
  readonly leftOut: number;
}

/** Parallel arrays with one entry per non-empty bucket of time, latency and kind. */
export interface LatencyDensityGrid {
  readonly widthNs: number;
  /** The number of rows per factor of ten in latency. Row 0 starts at one microsecond. */
  readonly rowsPerDecade: number;
  readonly time: readonly number[];
  readonly row: readonly number[];
  readonly kind: readonly number[];
  readonly count: readonly number[];
}

export interface ThroughputSeries {
  readonly widthNs: number;
  /** The index of the first interval, counted from the start of the run. */
  readonly first: number;
  /** The number of completed operations per interval, by outcome. */
  readonly counts: Readonly<Record<(typeof OPERATION_OUTCOMES)[number], readonly number[]>>;
}

/** Latency quantiles of successful operations over time; null for intervals without any. */
export interface LatencyQuantileSeries {
  readonly timeNs: readonly number[];
  readonly p50Ns: readonly (number | null)[];
  readonly p99Ns: readonly (number | null)[];
}

/** The role and term that a node reported over time. */
export interface NodeRoleTimeline {
  readonly node: string;
  readonly intervals: readonly RoleInterval[];
  /** The times at which the node was first seen with a new pid. */
  readonly restartsNs: readonly number[];
}

export interface RoleInterval {
  readonly startNs: number;
  readonly endNs: number;
  /** A role such as `leader` or `follower`, or `silent` if the node did not respond. */
  readonly role: string;
  readonly term: number | null;
}

export interface OutageInterval {
  readonly startNs: number;
  readonly endNs: number;
  readonly explanation: string;
}

/** The operations around the example of a diagnosis, or around the first violation of a key. */
export interface ViolationTimelineData {
  /** The title of the diagnosis, or the key. */
  readonly label: string;
  /** Null if the page states it above the timeline. */
  readonly explanation: string | null;
  /** The state before, the changes, the impossible result and the possible ones. */
  readonly rows: readonly TimelineExplanationRow[];
  /** Further details from the checker, one per line. */
  readonly notes: readonly string[];
  readonly operations: readonly TimelineOperation[];
  /** The states of the longest legal order, to which operations refer by index. Empty in older results. */
  readonly states: readonly TimelineState[];
  /** The faults that were active around the violation. `begin` and `end` are history positions. */
  readonly faults: readonly {
    readonly name: string;
    /** A short label such as `fault 3`. */
    readonly shortName: string;
    readonly victims: readonly string[];
    readonly begin: number;
    readonly end: number | null;
    readonly beginNs: number;
    readonly endNs: number | null;
  }[];
}

export interface TimelineExplanationRow {
  /** Empty if the row continues the previous one. */
  readonly label: string;
  /** The `begin` of the row's operation. */
  readonly begin?: number;
  readonly text: string;
  readonly note?: string;
}

export interface TimelineState {
  readonly text: string;
  /** For a large state, its difference from the state before it. */
  readonly change?: string;
}

/** The timelines of a page other than the report of a run. */
export interface EmbeddedTimelineData {
  readonly violations: readonly ViolationTimelineData[];
  readonly nodes: TimelineNodes;
}

/** The roles and the log lines that a timeline shows below its operations. */
export type TimelineNodes = Pick<ChartData, 'lanes' | 'logLines' | 'logLinesLeftOut'>;

export interface TimelineOperation {
  /** The line of the invocation in `history.jsonl`, from 1; negative for a synthetic operation. */
  readonly line: number;
  /** The lane, such as `client 4`. A client changes its process id after an unknown outcome. */
  readonly client: string;
  readonly process: number | null;
  readonly text: string;
  /** The node that received the request, and the node that served it if different. */
  readonly node: string;
  readonly outcome: (typeof OPERATION_OUTCOMES)[number];
  /** The history positions of the invocation and of the completion, if there is one. */
  readonly begin: number;
  readonly end: number | null;
  readonly beginNs: number | null;
  readonly endNs: number | null;
  /** True if the operation is part of the proof of the violation. */
  readonly isProof: boolean;
  /** True if the operation is in the counterexample but the proof does not need its result. */
  readonly isWeak: boolean;
  /** The operation observes the violation. */
  readonly isCulprit?: true;
  /** The explanation lists the operation as a change, even if the order does not contain it. */
  readonly isExplained?: true;
  /** The position among the drawn operations of the longest legal order, from 1. */
  readonly place?: number;
  /** The effect at `place`, or else directly after the order. Absent if the check has not tried it. */
  readonly step?: TimelineStep;
}

export interface TimelineStep {
  /** An index into `states`. */
  readonly before: number;
  /** Absent if the operation is rejected, or leaves the state as it is. */
  readonly after?: number;
  /** Why the operation cannot come next. */
  readonly rejection?: string;
  /** No legal order gets past this operation. */
  readonly endsOrder?: true;
  /** The operation completed after the violation, so the order disregards its result. */
  readonly isResultIgnored?: true;
}

/** The evidence of a check. It is the only markup in the data and is already escaped. */
export interface VerdictSection {
  readonly id: string;
  readonly title: string;
  readonly html: string;
}
