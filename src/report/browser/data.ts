/**
 * What `report.html` shows, as it is embedded in the page: plain JSON. Texts are ready for people; the page puts
 * them in as text and nothing else. Times are nanoseconds since the run began.
 */
export interface PageData {
  readonly title: string;
  /** `NOT LINEARIZABLE`. */
  readonly headline: string;
  readonly tone: Tone;
  /** The verdict in one sentence. */
  readonly sentence: string;
  /** Of a run that goes on: this page is made anew again and again, until somebody follows the link. */
  readonly following?: { readonly text: string; readonly href: string };
  /** What ran, where and when. */
  readonly facts: readonly string[];
  /** What a person asks of a run that failed; empty when nothing did. */
  readonly answers: readonly Answer[];
  /** Of a run with transactions. The only markup here: Gong has escaped all text in it. */
  readonly isolationHtml?: string;
  readonly violations: readonly Violation[];
  /** Failed keys that are not among the violations. */
  readonly violationsLeftOut: number;
  /** Gates, thresholds, crashes and what else there is to say. */
  readonly findings: readonly Finding[];
  readonly charts: Charts | null;
  /** Null where nothing was measured. */
  readonly staleReads: StaleReads | null;
  readonly tables: readonly Table[];
  readonly settings: readonly Setting[];
  readonly commands: readonly Command[];
  readonly files: readonly string[];
}

/** What the same page shows of several runs. */
export interface SideBySide {
  readonly title: string;
  readonly runs: readonly SideRun[];
  /** A column for each run. */
  readonly figures: Table;
  /** Only what differs. */
  readonly settings: Table;
}

export interface SideRun {
  readonly name: string;
  /** Where its own report is. */
  readonly href: string;
  readonly headline: string;
  readonly tone: Tone;
  readonly facts: readonly string[];
  /** Times count from its first operation. */
  readonly charts: Charts | null;
}

export type Tone = 'good' | 'bad' | 'doubt';

export interface Answer {
  readonly question: string;
  readonly answer: readonly string[];
  /** Where in the page more of it is: `#violations`. */
  readonly more?: { readonly text: string; readonly href: string };
  readonly command?: string;
}

export interface Finding {
  readonly title: string;
  readonly tone: Tone;
  readonly lines: readonly string[];
}

export interface Table {
  readonly title: string;
  readonly header: readonly string[];
  /** The first cell names the row; the others are numbers. */
  readonly rows: readonly (readonly string[])[];
  readonly note?: string;
}

/** How stale the reads of the whole history were. */
export interface StaleReads {
  /** `380 of 1673 reads were stale, 22.7 %: by up to 1.52 s`. */
  readonly headline: string;
  /** All nodes, then each; null when no read was stale. */
  readonly table: Table | null;
  /** What follows from the whole history, a sentence each. */
  readonly sentences: readonly string[];
  /** The latest reads, the worst first. */
  readonly worst: readonly string[];
}

export interface Setting {
  readonly name: string;
  readonly value: string;
  /** What it would have been; undefined where it is just that, or nobody knows. */
  readonly usual?: string;
}

export interface Command {
  readonly about: string;
  readonly command: string;
}

/** A fault that came. */
export interface PageFault {
  /** From 1, as everywhere for people. */
  readonly number: number;
  readonly name: string;
  readonly victims: readonly string[];
  readonly startNs: number;
  readonly healNs: number;
  /** What was seen of it. */
  readonly evidence: string;
  /** CSS colours. */
  readonly light: string;
  readonly dark: string;
}

export const OUTCOMES = ['ok', 'fail', 'info'] as const;

/** Everything on the time axis of the run. */
export interface Charts {
  readonly startNs: number;
  readonly endNs: number;
  readonly functions: readonly string[];
  readonly nodes: readonly string[];
  readonly faults: readonly PageFault[];
  /** Each operation alone; null where there are too many. */
  readonly points: Points | null;
  /** How many operations took how long, and when; null where each is a point. */
  readonly density: Density | null;
  readonly throughput: Throughput;
  /** Null where nothing was measured. */
  readonly quantiles: Quantiles | null;
  /** Null where none was stale, or nothing was measured. */
  readonly staleReads: StalePoints | null;
  readonly lanes: readonly Lane[];
  readonly unavailable: readonly Unavailable[];
}

/** Columns of the same length. The kind of an operation is `3 * function + outcome`. */
export interface Points {
  /** When it completed, in microseconds. */
  readonly timeUs: readonly number[];
  readonly latencyUs: readonly number[];
  readonly kind: readonly number[];
  /** Of `history.jsonl`, where it was invoked. */
  readonly line: readonly number[];
}

/** Reads that returned old values. Columns of the same length. */
export interface StalePoints {
  /** When each was asked for, in microseconds. */
  readonly timeUs: readonly number[];
  /** Since the first proof that its value was overwritten. */
  readonly lateUs: readonly number[];
  /** Who answered: a number in `nodes` below. */
  readonly node: readonly number[];
  /** Of `history.jsonl`, where it was invoked. */
  readonly line: readonly number[];
  readonly nodes: readonly string[];
  /** Further ones that are not drawn; they were less late. */
  readonly leftOut: number;
}

/** Columns of the same length: a cell for each stretch of time, latency and kind that has operations. */
export interface Density {
  readonly widthNs: number;
  /** Rows of a factor of ten in latency; row 0 begins at one microsecond. */
  readonly rowsPerDecade: number;
  readonly time: readonly number[];
  readonly row: readonly number[];
  readonly kind: readonly number[];
  readonly count: readonly number[];
}

export interface Throughput {
  readonly widthNs: number;
  /** The first stretch begins so many widths after the run. */
  readonly first: number;
  /** Completed in each stretch, by outcome. */
  readonly counts: Readonly<Record<(typeof OUTCOMES)[number], readonly number[]>>;
}

/** Latency of the ok operations over time; null where there were none. */
export interface Quantiles {
  readonly timeNs: readonly number[];
  readonly p50Ns: readonly (number | null)[];
  readonly p99Ns: readonly (number | null)[];
}

/** What a node said of itself over time. */
export interface Lane {
  readonly node: string;
  readonly stretches: readonly LaneStretch[];
  /** When it was seen to run as another process than before. */
  readonly restartsNs: readonly number[];
}

export interface LaneStretch {
  readonly startNs: number;
  readonly endNs: number;
  /** `leader`, `follower`, `candidate`, …; `silent` when it did not answer. */
  readonly role: string;
  readonly term: number | null;
}

export interface Unavailable {
  readonly startNs: number;
  readonly endNs: number;
  readonly sentence: string;
}

/** A key that failed, with what happened around it. */
export interface Violation {
  readonly key: string;
  readonly sentence: string;
  /** What else the checker says: one line each. */
  readonly notes: readonly string[];
  /** By invocation. */
  readonly operations: readonly PageOperation[];
  /** The end of the longest legal order that was found, by their lines. */
  readonly order: readonly number[];
  /** Line of the operation that no order can hold. */
  readonly culprit: number;
  /** Faults that were in force around it; `begin` and `end` are positions like those of operations. */
  readonly faults: readonly {
    readonly name: string;
    /** For labels, such as `fault 3`. */
    readonly shortName: string;
    readonly victims: readonly string[];
    readonly begin: number;
    readonly end: number | null;
  }[];
}

export interface PageOperation {
  /** Of its invocation in `history.jsonl`, from 1; negative for what Gong summed up. */
  readonly line: number;
  /** `process 4`. */
  readonly client: string;
  readonly text: string;
  /** Who was asked, and who answered. */
  readonly node: string;
  readonly outcome: (typeof OUTCOMES)[number];
  /** Positions in the history of its invocation and of its `ok`, `fail` or `info`; null: there is none. */
  readonly begin: number;
  readonly end: number | null;
  readonly beginNs: number | null;
  readonly endNs: number | null;
  /** One of the few that prove the violation. */
  readonly isProof: boolean;
  /** Part of the counterexample, though the proof does not need its result. */
  readonly isWeak: boolean;
}
