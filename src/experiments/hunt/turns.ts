import { type Turn, TURN_TOPICS, type TurnRecord, type TurnTopic } from './turn-record.ts';

export type TurnKey = readonly [topic: TurnTopic, name: string];

export interface PerformedTurn {
  readonly key: TurnKey;
  /** See `Turn.testedAt`. */
  readonly isTested: boolean;
}

/** A turn of a trial that has not ended. */
export interface TakenTurn {
  readonly id: string;
  readonly sequence: number;
}

const identify = ([topic, name]: TurnKey): string => `${topic} ${name}`;

/** Counts the turns of a hunt and of the earlier hunts that it continues. A turn counts from the moment it is planned. */
export class Turns {
  readonly #earlier: ReadonlyMap<string, Turn>;
  readonly #settled: Map<string, Turn>;
  /** The position of each subject's last turn among the ended ones of this hunt. */
  readonly #sequences = new Map<string, number>();
  readonly #pending = new Set<TakenTurn>();
  readonly #offset: number;
  #sequence = 0;
  #lastMs = 0;

  /** @param offset - the share of the due subjects that other hunts take first, from 0 to below 1 */
  constructor(earlier: Pick<TurnRecord, TurnTopic>, offset = 0) {
    this.#earlier = new Map(
      TURN_TOPICS.flatMap((topic) =>
        Object.entries(earlier[topic]).map(([name, turn]) => [identify([topic, name]), turn]),
      ),
    );
    this.#settled = new Map(this.#earlier);
    this.#offset = offset;
  }

  count(key: TurnKey): number {
    return (this.#settled.get(identify(key))?.count ?? 0) + this.#listPending(key).length;
  }

  isPending(key: TurnKey): boolean {
    return this.#listPending(key).length > 0;
  }

  /** Sorts subjects by the time that they have waited, longest first. Those without any turn keep their order. */
  order<Subject>(subjects: readonly Subject[], keyOf: (subject: Subject) => TurnKey): Subject[] {
    const earlierMs = (one: Subject): number =>
      Date.parse(this.#earlier.get(identify(keyOf(one)))?.lastAt ?? '') || 0;
    const sequence = (one: Subject): number =>
      this.#listPending(keyOf(one)).at(-1)?.sequence ??
      this.#sequences.get(identify(keyOf(one))) ??
      0;
    const due = subjects.toSorted((a, b) => earlierMs(a) - earlierMs(b));
    const start = Math.floor(this.#offset * due.length);
    return [...due.slice(start), ...due.slice(0, start)].toSorted(
      (a, b) => sequence(a) - sequence(b),
    );
  }

  take(keys: readonly TurnKey[]): readonly TakenTurn[] {
    const taken = keys.map((key) => ({ id: identify(key), sequence: ++this.#sequence }));
    for (const one of taken) this.#pending.add(one);
    return taken;
  }

  /** Replaces the planned turns of a trial with those that it has performed. The others are due again. */
  settle(taken: readonly TakenTurn[], performed: readonly PerformedTurn[], nowMs: number): void {
    for (const one of taken) this.#pending.delete(one);
    for (const { key, isTested } of performed) {
      const id = identify(key);
      const sequence = taken.findLast((one) => one.id === id)?.sequence ?? ++this.#sequence;
      this.#sequences.set(id, Math.max(sequence, this.#sequences.get(id) ?? 0));
      // Distinct times keep the order of the turns for the next hunt.
      this.#lastMs = Math.max(nowMs, this.#lastMs + 1);
      const lastAt = new Date(this.#lastMs).toISOString();
      const { count = 0, testedAt } = this.#settled.get(id) ?? {};
      this.#settled.set(id, { count: count + 1, lastAt, testedAt: isTested ? lastAt : testedAt });
    }
  }

  /** Omits the turns of the trials that have not ended. */
  toRecord(): Pick<TurnRecord, TurnTopic> {
    const select = (topic: TurnTopic): TurnRecord[TurnTopic] =>
      Object.fromEntries(
        this.#settled
          .entries()
          .filter(([id]) => id.startsWith(`${topic} `))
          .map(([id, turn]) => [id.slice(topic.length + 1), turn]),
      );
    return {
      trials: select('trials'),
      scenarios: select('scenarios'),
      faults: select('faults'),
      workloads: select('workloads'),
      variants: select('variants'),
    };
  }

  #listPending(key: TurnKey): readonly TakenTurn[] {
    const id = identify(key);
    return [...this.#pending].filter((one) => one.id === id);
  }
}
