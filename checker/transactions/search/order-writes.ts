import { defined } from '../../assert.ts';
import type { Level } from '../levels.ts';
import type { Budget } from './budget.ts';
import type { Claim, Cycle, Problem, Write } from './problem.ts';
import { Schedule } from './schedule.ts';

export type Ordered =
  | { readonly type: 'found'; readonly schedule: Schedule }
  /** Each cycle rests on no guess, so each proves that there is no order. */
  | { readonly type: 'refuted'; readonly cycles: readonly Cycle[] }
  | { readonly type: 'unknown' };

/** After the first proof the search goes on a little, since others may be shorter. */
const PROOFS_MAX = 200;
const STEPS_AFTER_PROOF = 2_000_000;

/**
 * Looks for an order of the writes to each key with which the history keeps a level. The problem is
 * NP-complete (Papadimitriou 1979), but real histories are close to the order of their completions.
 *
 * The search starts from that order and repairs it. Where two neighbouring writes are not separated,
 * it claims an order for them: the only one that closes no cycle, or else a guess. When both close a
 * cycle, it reverses the newest guess that the cycles rest on, and keeps all unrelated guesses
 * (Ginsberg 1993, Dynamic backtracking).
 *
 * `found` only counts when the known edges have no cycle that the level forbids.
 */
export function orderWrites(problem: Problem, level: Level, budget: Budget): Ordered {
  return new Search(problem, level, budget).run();
}

/** A write in the list of its key, which is sorted by commit. */
interface Entry {
  readonly write: Write;
  readonly list: Entry[];
  at: number;
  /** It waits to be compared with the entry before it. */
  isWaiting: boolean;
}

class Search {
  readonly #problem: Problem;
  readonly #budget: Budget;
  readonly #schedule: Schedule;
  /** By transaction. */
  readonly #entries: (Entry[] | undefined)[];
  readonly #waiting: Entry[];
  /** By the number of a guess: the guess, then the claims that rest on it. */
  readonly #resting = new Map<number, Set<Claim>>();
  readonly #proofs: Cycle[] = [];
  /** Writes for which a proof was found. The search leaves them alone. */
  readonly #hopeless = new Set<Write>();
  #guesses = 0;

  constructor(problem: Problem, level: Level, budget: Budget) {
    this.#problem = problem;
    this.#budget = budget;
    const schedule = new Schedule(problem, level, budget);
    this.#schedule = schedule;
    this.#entries = Array.from({ length: problem.edges.transactions });
    const byCommit = (a: Write, b: Write): number =>
      schedule.commitOf(a.writer) - schedule.commitOf(b.writer);
    const waiting: Entry[] = [];
    for (const group of problem.groups) {
      const list: Entry[] = [];
      for (const write of group.toSorted(byCommit)) {
        const entry = { write, list, at: list.length, isWaiting: false };
        list.push(entry);
        (this.#entries[write.writer] ??= []).push(entry);
        entry.isWaiting = this.#obstacleOf(entry) !== undefined;
        if (entry.isWaiting) waiting.push(entry);
      }
    }
    this.#waiting = waiting.toSorted((a, b) => byCommit(b.write, a.write));
  }

  run(): Ordered {
    const waiting = this.#waiting;
    while (waiting.length > 0 && !this.#budget.isSpent() && this.#proofs.length < PROOFS_MAX) {
      const entry = waiting.at(-1) as Entry;
      const obstacle = this.#obstacleOf(entry);
      if (obstacle === undefined) {
        entry.isWaiting = false;
        waiting.pop();
      } else this.#separate(obstacle, entry.write);
    }
    if (this.#proofs.length > 0) return { type: 'refuted', cycles: this.#proofs };
    return waiting.length > 0 ? { type: 'unknown' } : { type: 'found', schedule: this.#schedule };
  }

  /** The write before this one, when the schedule does not separate the two. */
  #obstacleOf({ write, list, at }: Entry): Write | undefined {
    const before = at === 0 ? undefined : list[at - 1]?.write;
    if (before === undefined || this.#schedule.separates(before, write)) return undefined;
    return this.#hopeless.has(before) || this.#hopeless.has(write) ? undefined : before;
  }

  #separate(a: Write, b: Write): void {
    const [first, second] = this.#doubt(a, b) <= this.#doubt(b, a) ? [a, b] : [b, a];
    const number = ++this.#guesses;
    const likely: Claim = { first, second, otherwise: undefined, guesses: [number] };
    for (const guess of [{ ...likely, first: second, second: first }, likely]) {
      const cycle = this.#schedule.cycleOf(guess);
      if (cycle === undefined) continue;
      this.#insist(this.#opposite(guess, cycle));
      return;
    }
    this.#resting.set(number, new Set());
    this.#add(likely);
  }

  /** How much real time speaks against an order: stale reads are likelier than reordered writes. */
  #doubt(first: Write, second: Write): number {
    const { invoke, complete } = this.#problem;
    const isLater = (its: number): boolean =>
      (invoke[its] as number) > (complete[second.writer] as number);
    return isLater(first.writer) ? 2 : Number(first.readers.some(isLater));
  }

  /** Adds a claim that follows from others. Where it closes a cycle, a guess was wrong. */
  #insist(forced: Claim): void {
    let claim = forced;
    for (let cycle = this.#schedule.cycleOf(claim); cycle; cycle = this.#schedule.cycleOf(claim)) {
      const newest = this.#guessesOf(cycle).at(-1);
      if (newest === undefined) {
        this.#proofs.push(cycle);
        this.#hopeless.add(claim.first);
        this.#budget.shorten(STEPS_AFTER_PROOF);
        return;
      }
      claim = this.#opposite(this.#retract(newest), cycle);
    }
    this.#add(claim);
  }

  /** @param otherwise - a cycle in which `guess` is the newest guess */
  #opposite(guess: Claim, otherwise: Cycle): Claim {
    const guesses = this.#guessesOf(otherwise).slice(0, -1);
    return { first: guess.second, second: guess.first, otherwise, guesses };
  }

  #guessesOf(cycle: Cycle): readonly number[] {
    const all = cycle.flatMap(({ claim }) => claim?.guesses ?? []);
    this.#budget.steps += 10 * (all.length + cycle.length);
    return [...new Set(all)].toSorted((a, b) => a - b);
  }

  /** Takes back a guess and all that rests on it. @returns the guess */
  #retract(number: number): Claim {
    const claims = [...defined(this.#resting.get(number), 'a guess in force')];
    this.#resting.delete(number);
    for (const claim of claims) {
      this.#schedule.remove(claim);
      for (const other of claim.guesses) this.#resting.get(other)?.delete(claim);
    }
    return defined(claims[0], 'a guess rests on itself');
  }

  #add(claim: Claim): void {
    for (const number of claim.guesses) this.#resting.get(number)?.add(claim);
    this.#schedule.add(claim, (transaction) => {
      for (const entry of this.#entries[transaction] ?? []) this.#sort(entry);
    });
  }

  /** Moves an entry to its place. Each entry with a new neighbour before it is compared again. */
  #sort(entry: Entry): void {
    const { list, write } = entry;
    const commit = this.#schedule.commitOf(write.writer);
    this.#wait(list[entry.at + 1]);
    while (entry.at > 0) {
      const before = list[entry.at - 1] as Entry;
      if (this.#schedule.commitOf(before.write.writer) < commit) break;
      list[++before.at] = before;
      list[--entry.at] = entry;
      this.#budget.steps++;
    }
    this.#wait(list[entry.at + 1]);
    this.#wait(entry);
  }

  #wait(entry: Entry | undefined): void {
    if (entry === undefined || entry.isWaiting) return;
    entry.isWaiting = true;
    this.#waiting.push(entry);
  }
}
