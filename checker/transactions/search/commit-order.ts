import { KeySorter } from '../sort-by-key.ts';
import { HEAVY_STEP_COST, type Task, type WorkMeter } from '../task.ts';
import type { WriteOrderProblem } from './problem.ts';
import type { TopologicalSchedule } from './schedule.ts';

export const NO_WRITE = -1;

/** Keeps the writes of each key in the order of their commits in a schedule, as linked lists. */
export class CommitOrderedWrites {
  /** The neighbours of each write, or NO_WRITE. */
  readonly previous: Int32Array;
  readonly next: Int32Array;
  readonly #problem: WriteOrderProblem;
  readonly #schedule: TopologicalSchedule;
  readonly #meter: WorkMeter;
  /** The writes of each transaction, as a linked list that starts with its last key. */
  readonly #lastOfWriter: Int32Array;
  readonly #earlierOfWriter: Int32Array;

  constructor(problem: WriteOrderProblem, schedule: TopologicalSchedule, meter: WorkMeter) {
    const { length } = problem.writes.writer;
    this.#problem = problem;
    this.#schedule = schedule;
    this.#meter = meter;
    this.previous = new Int32Array(length);
    this.next = new Int32Array(length);
    this.#lastOfWriter = new Int32Array(problem.edges.transactions);
    this.#earlierOfWriter = new Int32Array(length);
  }

  /** Sorts the keys with several writes, and visits their writes in order. */
  *build(visit: (write: number) => void): Task {
    const { edges, groups } = this.#problem;
    const meter = this.#meter;
    yield* meter.forEachRange(edges.transactions, 1, (first, end) =>
      this.#lastOfWriter.fill(NO_WRITE, first, end),
    );
    let lengthMax = 0;
    for (let key = 0; key < groups.count; key++)
      lengthMax = Math.max(lengthMax, groups.lengthOf(key));
    const sorter = new KeySorter(lengthMax);
    for (let key = 0; key < groups.count; key++) {
      if (meter.chargeSteps(1)) yield;
      const length = groups.lengthOf(key);
      if (length < 2) continue;
      this.#loadGroup(key, sorter);
      yield* sorter.sort(length, meter);
      this.#linkGroup(sorter.items, length);
      yield* meter.forEach(length, HEAVY_STEP_COST, (at) => visit(sorter.items[at] as number));
    }
  }

  commitPositionOf(write: number): number {
    return this.#schedule.commitPositionOf(this.#problem.writes.writer[write] as number);
  }

  /** Returns the writes of a transaction, by key. */
  listWritesOf(transaction: number): readonly number[] {
    const writes: number[] = [];
    let write = this.#lastOfWriter[transaction] as number;
    for (; write !== NO_WRITE; write = this.#earlierOfWriter[write] as number) writes.push(write);
    return writes.reverse();
  }

  /** Restores the order after the commit of a write has moved to an earlier position. */
  moveEarlier(write: number): void {
    const { previous, next } = this;
    const commit = this.commitPositionOf(write);
    let before = previous[write] as number;
    let after = next[write] as number;
    this.#link(before, after);
    for (; before !== NO_WRITE && this.commitPositionOf(before) >= commit; this.#meter.steps++) {
      after = before;
      before = previous[before] as number;
    }
    this.#link(before, write);
    this.#link(write, after);
  }

  #loadGroup(key: number, { items, keys }: KeySorter): void {
    const { groups } = this.#problem;
    const first = groups.begin[key] as number;
    for (let i = 0, length = groups.lengthOf(key); i < length; i++) {
      const write = groups.items[first + i] as number;
      items[i] = write;
      keys[i] = this.commitPositionOf(write);
    }
  }

  #linkGroup(sorted: Int32Array, length: number): void {
    let before = NO_WRITE;
    for (let i = 0; i < length; i++) {
      const write = sorted[i] as number;
      const writer = this.#problem.writes.writer[write] as number;
      this.#earlierOfWriter[write] = this.#lastOfWriter[writer] as number;
      this.#lastOfWriter[writer] = write;
      this.#link(before, write);
      before = write;
    }
    this.#link(before, NO_WRITE);
  }

  #link(before: number, after: number): void {
    if (before !== NO_WRITE) this.next[before] = after;
    if (after !== NO_WRITE) this.previous[after] = before;
  }
}
