import { impliesLevel, type Level, LEVELS } from './levels.ts';

/** A phenomenon in a history that some isolation levels forbid. */
export interface Anomaly {
  /** The name used by Adya and Elle, such as `G1a` or `G-single-realtime`. */
  readonly name: string;
  /** The common name of this example, such as `write skew`. */
  readonly knownAs?: string | undefined;
  /** The weakest levels that forbid the anomaly. Every stronger level forbids it too. */
  readonly refutes: readonly Level[];
  /** The rows of the transactions involved, which explanations call T1, T2 and so on. */
  readonly transactions: readonly number[];
  /** The explanation: one line per described edge of a cycle, otherwise a single line. */
  readonly sentences: readonly string[];
  /** Justifications of the order of writes, and notes on transactions with unknown outcomes. */
  readonly reasons?: readonly string[];
  /** The edges of a cycle, which `verifyCycle` replays. Absent for other anomalies. */
  readonly cycle?: readonly Step[];
  /** The number of anomalies of this name, of which one is reported. Absent for cycles. */
  readonly count?: number;
  /** Present if a read of the cycle missed a visible write. A check of all levels reports this. */
  readonly missedWrite?: MissedWriteClass | undefined;
  /** Present if the history may have this tolerated anomaly instead. */
  readonly toleratedAs?: string;
}

/** The class of a cycle that a level with a `Visibility` forbids. */
export interface MissedWriteClass {
  readonly name: string;
  /** The weakest such level. */
  readonly level: Level;
  /** The rule that the read violates. */
  readonly reason: string;
}

/** The evidence for an anomaly that is not a cycle. */
export type NonCycleAnomalyEvidence = Pick<Anomaly, 'transactions' | 'sentences' | 'reasons'>;

/** Returns true if the level forbids the anomaly. */
export function violatesLevel(anomaly: Pick<Anomaly, 'refutes'>, level: Level): boolean {
  return anomaly.refutes.some((weakest) => impliesLevel(level, weakest));
}

/** Returns the index of the weakest level that an anomaly violates. Lower is more severe. */
export function severityRank(anomaly: Pick<Anomaly, 'refutes'>): number {
  return LEVELS.findIndex((level) => anomaly.refutes.includes(level));
}

/** Orders anomaly examples by severity, then by having a common name, then by brevity. */
export function compareAnomalyExamples(a: Anomaly, b: Anomaly): number {
  const byName = Number(a.knownAs === undefined) - Number(b.knownAs === undefined);
  return severityRank(a) - severityRank(b) || byName || explanationLength(a) - explanationLength(b);
}

function explanationLength({ sentences, reasons = [] }: Anomaly): number {
  return sentences.length + 2 * reasons.length;
}

/** An edge of a dependency cycle: transaction `from` must precede transaction `to`. */
export type Step =
  | (TransactionPair &
      WriteOrderEvidence & {
        readonly type: 'write-write';
        readonly key: number;
        /** The value that `from` wrote, and the value that `to` wrote later. */
        readonly before: number;
        readonly after: number;
      })
  | (TransactionPair & {
      readonly type: 'write-read';
      readonly key: number;
      /** The value that `from` wrote and `to` read. */
      readonly before: number;
    })
  | (TransactionPair &
      WriteOrderEvidence & {
        readonly type: 'read-write';
        readonly key: number;
        /** For registers: the value that `from` read, unless it was nil. */
        readonly before?: number | undefined;
        /** The value that `to` wrote and `from` did not see. */
        readonly after: number;
        /** True if this read comes after the read of the preceding edge, a write-read edge. */
        readonly followsRead?: boolean;
      })
  | (TransactionPair & { readonly type: 'session' })
  | (TransactionPair & { readonly type: 'real-time' });

/** An edge that depends on the order of two writes. */
interface WriteOrderEvidence {
  /** If no read reveals the order: the cycle that would arise if `after` were written first. */
  readonly otherwise?: readonly Step[] | undefined;
}

/** The rows of two transactions. */
interface TransactionPair {
  readonly from: number;
  readonly to: number;
}
