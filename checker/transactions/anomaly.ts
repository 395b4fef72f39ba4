import { includes, type Level, LEVELS } from './levels.ts';

/** Something that a history shows and that some isolation levels forbid. */
export interface Anomaly {
  /** As Adya and Elle call it, such as `G1a` or `G-single-realtime`. */
  readonly name: string;
  /** The everyday name of this example, such as `write skew`. */
  readonly knownAs?: string | undefined;
  /** The weakest levels that forbid it. All levels that include one of them do, too. */
  readonly refutes: readonly Level[];
  /** Rows of the transactions that took part. Sentences call them T1, T2 and so on. */
  readonly transactions: readonly number[];
  /** What happened: one sentence for each described edge of a cycle, otherwise one. */
  readonly sentences: readonly string[];
  /** Why writes cannot have had another order, or what an unknown outcome means for the anomaly. */
  readonly reasons?: readonly string[];
  /** Present for cycles: what `verifyCycle` replays. */
  readonly cycle?: readonly Step[];
  /** How many there are of this name; one is told. Absent for cycles. */
  readonly count?: number;
}

/** The evidence for an anomaly that is not a cycle. */
export type Example = Pick<Anomaly, 'transactions' | 'sentences' | 'reasons'>;

/** Whether a level forbids an anomaly. */
export function refutes(anomaly: Anomaly, level: Level): boolean {
  return anomaly.refutes.some((weakest) => includes(level, weakest));
}

/** The place of the weakest level that an anomaly breaks: the lower, the worse. */
export function rankOf(anomaly: Pick<Anomaly, 'refutes'>): number {
  return LEVELS.findIndex((level) => anomaly.refutes.includes(level));
}

/** Sorts the best example first: it breaks the weakest level, has an everyday name, and is short. */
export function byWorth(a: Anomaly, b: Anomaly): number {
  const byName = Number(a.knownAs === undefined) - Number(b.knownAs === undefined);
  return rankOf(a) - rankOf(b) || byName || lengthOf(a) - lengthOf(b);
}

function lengthOf({ sentences, reasons = [] }: Anomaly): number {
  return sentences.length + 2 * reasons.length;
}

/** One edge of a cycle: `from` comes before `to`. */
export type Step =
  | (Pair &
      Ordered & {
        readonly type: 'write-write';
        readonly key: number;
        /** What `from` appended, and what `to` appended later. */
        readonly before: number;
        readonly after: number;
      })
  | (Pair & {
      readonly type: 'write-read';
      readonly key: number;
      /** What `from` appended, and `to` read. */
      readonly before: number;
    })
  | (Pair &
      Ordered & {
        readonly type: 'read-write';
        readonly key: number;
        /** For registers: what `from` read, unless that was nil. */
        readonly before?: number | undefined;
        /** What `to` appended, and `from` did not see. */
        readonly after: number;
      })
  | (Pair & { readonly type: 'session' })
  | (Pair & { readonly type: 'real-time' });

/** An edge that depends on the order of two writes. */
interface Ordered {
  /** Where no read shows the order: the cycle that `after` would close if it were written first. */
  readonly otherwise?: readonly Step[] | undefined;
}

/** Rows of two transactions. */
interface Pair {
  readonly from: number;
  readonly to: number;
}
