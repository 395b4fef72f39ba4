import { includes, type Level } from './levels.ts';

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
  /** What happened: one sentence for each edge of a cycle, otherwise one. */
  readonly sentences: readonly string[];
  /** For registers: why the writes in the cycle cannot have had another order. */
  readonly reasons?: readonly string[];
  /** Present for cycles: what `verifyCycle` replays. */
  readonly cycle?: readonly Step[];
  /** How many there are of this name; one is told. Absent for cycles. */
  readonly count?: number;
}

/** Whether a level forbids an anomaly. */
export function refutes(anomaly: Anomaly, level: Level): boolean {
  return anomaly.refutes.some((weakest) => includes(level, weakest));
}

/** One edge of a cycle: `from` comes before `to`. */
export type Step =
  | (Pair & {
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
  | (Pair & {
      readonly type: 'read-write';
      readonly key: number;
      /** What `to` appended, and `from` did not see. */
      readonly after: number;
    })
  | (Pair & { readonly type: 'session' })
  | (Pair & { readonly type: 'real-time' });

/** Rows of two transactions. */
interface Pair {
  readonly from: number;
  readonly to: number;
}

/** Keeps one anomaly of each name, and counts the others. */
export class Anomalies {
  readonly #found = new Map<string, { first: Anomaly; count: number }>();

  /** @param tell - is only asked for the first of a name */
  add(name: string, tell: () => Omit<Anomaly, 'name' | 'count'>): void {
    const known = this.#found.get(name);
    if (known === undefined) this.#found.set(name, { first: { name, ...tell() }, count: 1 });
    else known.count++;
  }

  get all(): readonly Anomaly[] {
    return [...this.#found.values()].map(({ first, count }) => ({ ...first, count }));
  }
}
