import type { Json } from '../../../checker/index.ts';
import type { Smallest } from './delta.ts';
import type { Guarantee, GuaranteeResult } from './guarantees.ts';
import type { UnmeasuredReads } from './measure.ts';
import type { StaleRow } from './rows.ts';
import type { Corruption } from './versions.ts';

/** Version of the document that `gong stale --json` prints. */
export const STALENESS_SCHEMA = 1;

/** One read, with where it was answered. Times are nanoseconds since the run began; null: the history has none. */
export interface ReportedRead {
  /** Of the file: where its invocation stands, from 1. */
  readonly line: number;
  readonly key: string | null;
  readonly process: string;
  readonly atNs: number | null;
  /** The node that served it, or else the one that was asked. */
  readonly node: string | null;
  /** What that node had last said of itself; null where nobody had asked it. */
  readonly role: string | null;
  readonly term: number | null;
  readonly readMode: string | null;
  /** In force while the read was under way: `partition:leader-minority`. */
  readonly faults: readonly string[];
  readonly value: Json;
}

export interface ReportedStaleRead extends ReportedRead {
  /** From the first proof that its value was overwritten; null: the history has no times. */
  readonly lateNs: number | null;
  /** At least so many newer versions were there. */
  readonly versionsBehind: number;
  readonly newerValue: Json;
  /** Where the mutation stands that had overwritten the value, and the operation that proves it. */
  readonly newerLine: number;
  readonly proofLine: number;
  /** Guarantees to its own process that it broke. */
  readonly broke: readonly Guarantee[];
}

export interface ReportedCorruptRead extends ReportedRead {
  readonly why: Corruption;
}

/** How stale the reads of one history were. */
export interface StalenessReport {
  readonly schema: typeof STALENESS_SCHEMA;
  readonly model: string;
  readonly readMode: string | null;
  /** All nodes together, then each. */
  readonly rows: readonly StaleRow[];
  readonly unmeasured: readonly UnmeasuredReads[];
  /** In the order in which they began. */
  readonly stale: readonly ReportedStaleRead[];
  readonly corrupt: readonly ReportedCorruptRead[];
  /** Nanoseconds; null: not linearizable, and without times nobody can say more. */
  readonly delta: Smallest | null;
  readonly k: Smallest;
  readonly guarantees: Readonly<Record<Guarantee, GuaranteeResult>>;
}
