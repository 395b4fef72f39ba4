import type { Anomaly } from './anomaly.ts';
import type { UnknownReason } from './findings.ts';
import type { ByLevel, Level } from './levels.ts';

/** The isolation levels that a transaction history satisfies, and its anomalies. */
export interface TransactionVerdict {
  /**
   * Whether the history satisfies each level, or undefined if the level is undecided. The optional
   * levels are present only if one of them is `wanted`.
   */
  readonly levels: ByLevel<boolean | undefined>;
  /** The reason for each undecided level. Absent if all levels are decided. */
  readonly unknownReasons?: Readonly<Partial<Record<Level, UnknownReason>>>;
  /** The satisfied levels that no other satisfied level implies. */
  readonly strongest: readonly Level[];
  /** One example of each kind of anomaly found, the most severe first. */
  readonly anomalies: readonly Anomaly[];
  /**
   * Present with `allow`, unless another forbidden anomaly was found: the names of the other
   * forbidden anomalies that are not proved absent.
   */
  readonly unproven?: readonly string[];
  /** The numbers of transactions that committed, have an unknown outcome, and aborted. */
  readonly committed: number;
  readonly crashed: number;
  readonly aborted: number;
}
