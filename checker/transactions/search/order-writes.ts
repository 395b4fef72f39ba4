import { defined } from '../../assert.ts';
import type { Budget } from '../budget.ts';
import type { UnknownReason } from '../findings.ts';
import type { Level } from '../levels.ts';
import { HEAVY, type Meter, type Task } from '../task.ts';
import type { Claim, Cycle, Problem, Write } from './problem.ts';
import { Schedule } from './schedule.ts';

export type Ordered =
  | { readonly type: 'found'; readonly schedule: Schedule }
  /** No cycle depends on a guess, so each proves that no valid write order exists. */
  | { readonly type: 'refuted'; readonly cycles: readonly Cycle[] }
  | { readonly type: 'unknown'; readonly reason: UnknownReason };

/** Each search has its own meter, because two searches can be interleaved. */
export interface SearchLimit {
  readonly meter: Meter;
  /** The step limit, excluding the preparation of the search. */
  readonly stepsMax: number;
}

/** The number of steps that a search may take even after the budget has ended. */
const STEPS_MIN = 100_000;
/** The number of searches that can share the memory budget. */
const CONCURRENT_SEARCHES = 2;
/** The search continues briefly after the first proof, because another may be shorter. */
const PROOFS_MAX = 200;
const STEPS_AFTER_PROOF = 2_000_000;

/**
 * Searches for an order of the writes to each key under which the history satisfies a level. The
 * problem is NP-complete (Papadimitriou 1979), but real write orders are close to completion order.
 *
 * The search starts from completion order and repairs it. Where the schedule does not separate two
 * adjacent writes, it adds a *claim* about their order: the only order that creates no cycle, or
 * else a guess. If both orders create a cycle, it reverses the newest guess that the cycles depend
 * on, and keeps all unrelated guesses (Ginsberg 1993, Dynamic backtracking).
 *
 * `found` is meaningful only if the known edges have no cycle that the level forbids.
 */
export function* orderWrites(
  problem: Problem,
  level: Level,
  limit: SearchLimit,
  budget: Budget,
): Task<Ordered> {
  const schedule = yield* Schedule.build(problem, level, limit.meter);
  return yield* new Search(problem, schedule, limit, budget).run();
}

/** A write in the list of its key, which is sorted by commit. */
interface Entry {
  readonly write: Write;
  readonly list: Entry[];
  at: number;
  /** True if the entry is queued for comparison with its predecessor. */
  isWaiting: boolean;
}

class Search {
  readonly #problem: Problem;
  readonly #schedule: Schedule;
  readonly #meter: Meter;
  readonly #budget: Budget;
  readonly #memory = new ClaimMemory();
  /** The step count of the meter after the preparation. */
  #firstStep = 0;
  #stepsMax: number;
  /** The entries of each transaction. */
  readonly #entries: (Entry[] | undefined)[] = [];
  #waiting: Entry[] = [];
  /** For each guess number: the guess, followed by the claims that depend on it. */
  readonly #resting = new Map<number, Set<Claim>>();
  readonly #proofs: Cycle[] = [];
  /** The writes that appear in a proof of a violation. The search skips them. */
  readonly #hopeless = new Set<Write>();
  #guesses = 0;

  constructor(problem: Problem, schedule: Schedule, limit: SearchLimit, budget: Budget) {
    this.#problem = problem;
    this.#schedule = schedule;
    this.#meter = limit.meter;
    this.#budget = budget;
    this.#stepsMax = limit.stepsMax;
  }

  *run(): Task<Ordered> {
    yield* this.#prepare();
    const waiting = this.#waiting;
    this.#firstStep = this.#meter.steps;
    let reason: UnknownReason | undefined;
    while (waiting.length > 0 && this.#proofs.length < PROOFS_MAX) {
      reason = this.#exceededLimit();
      if (reason !== undefined) break;
      const entry = waiting.at(-1) as Entry;
      const obstacle = this.#obstacleOf(entry);
      if (obstacle === undefined) {
        entry.isWaiting = false;
        waiting.pop();
      } else yield* this.#separate(obstacle, entry.write);
      if (this.#meter.spend(1)) yield;
    }
    if (this.#proofs.length > 0) return { type: 'refuted', cycles: this.#proofs };
    return reason ? { type: 'unknown', reason } : { type: 'found', schedule: this.#schedule };
  }

  *#prepare(): Task {
    const meter = this.#meter;
    const byCommit = (a: Write, b: Write): number =>
      this.#schedule.commitOf(a.writer) - this.#schedule.commitOf(b.writer);
    yield* meter.each(this.#problem.edges.transactions, 1, () => this.#entries.push(undefined));
    const waiting: Entry[] = [];
    for (const group of this.#problem.groups) {
      if (meter.spend(1)) yield;
      if (group.length < 2) continue;
      const sorted = yield* meter.sort(group, byCommit);
      const list: Entry[] = [];
      yield* meter.each(sorted.length, HEAVY, (at) => {
        const entry = { write: sorted[at] as Write, list, at, isWaiting: false };
        list.push(entry);
        (this.#entries[entry.write.writer] ??= []).push(entry);
        entry.isWaiting = this.#obstacleOf(entry) !== undefined;
        if (entry.isWaiting) waiting.push(entry);
      });
    }
    this.#waiting = yield* meter.sort(waiting, (a, b) => byCommit(b.write, a.write));
  }

  #exceededLimit(): UnknownReason | undefined {
    const steps = this.#meter.steps - this.#firstStep;
    if (this.#memory.bytes * CONCURRENT_SEARCHES > this.#budget.memoryBytesMax) return 'memory';
    if (this.#budget.isOver && steps >= STEPS_MIN) return 'stopped';
    return steps >= this.#stepsMax ? 'steps' : undefined;
  }

  /** Returns the previous write to the key if the schedule does not separate it from this one. */
  #obstacleOf({ write, list, at }: Entry): Write | undefined {
    const before = at === 0 ? undefined : list[at - 1]?.write;
    if (before === undefined || this.#schedule.separates(before, write)) return undefined;
    return this.#hopeless.has(before) || this.#hopeless.has(write) ? undefined : before;
  }

  *#separate(a: Write, b: Write): Task {
    const [first, second] = this.#doubt(a, b) <= this.#doubt(b, a) ? [a, b] : [b, a];
    const number = ++this.#guesses;
    const guesses = [number];
    const likely: Claim = { first, second, otherwise: undefined, guesses, references: 0 };
    for (const guess of [{ ...likely, first: second, second: first }, likely]) {
      const cycle = yield* this.#schedule.cycleOf(guess);
      if (cycle === undefined) continue;
      yield* this.#insist(this.#opposite(guess, cycle, yield* this.#guessesOf(cycle)));
      return;
    }
    this.#resting.set(number, new Set());
    this.#memory.retain(likely);
    yield* this.#add(likely);
  }

  /**
   * Rates how much real time contradicts an order. Stale reads are likelier than reordered writes.
   */
  #doubt(first: Write, second: Write): number {
    const { invoke, complete } = this.#problem;
    const isLater = (its: number): boolean =>
      (invoke[its] as number) > (complete[second.writer] as number);
    return isLater(first.writer) ? 2 : Number(first.readers.some(isLater));
  }

  /**
   * Adds a claim that follows from others. If it creates a cycle, a guess was wrong. If a limit is
   * exceeded, the claim is not added and its entry stays queued.
   */
  *#insist(forced: Claim): Task {
    let claim = forced;
    while (this.#exceededLimit() === undefined) {
      const cycle = yield* this.#schedule.cycleOf(claim);
      if (cycle === undefined) {
        yield* this.#add(claim);
        return;
      }
      const guesses = yield* this.#guessesOf(cycle);
      const newest = guesses.at(-1);
      if (newest === undefined) {
        this.#proofs.push(cycle);
        this.#hopeless.add(claim.first);
        const steps = this.#meter.steps - this.#firstStep;
        this.#stepsMax = Math.min(this.#stepsMax, steps + STEPS_AFTER_PROOF);
        return;
      }
      const resting = defined(this.#resting.get(newest), 'an active guess');
      const guess = defined(resting.values().next().value, 'the guess among its own dependents');
      const refuted = claim;
      claim = this.#opposite(guess, cycle, guesses);
      this.#memory.release(refuted);
      this.#resting.delete(newest);
      yield* this.#retract(resting);
    }
  }

  /** @param guesses - the guesses that `otherwise` depends on, of which `guess` is the newest */
  #opposite(guess: Claim, otherwise: Cycle, guesses: readonly number[]): Claim {
    const { first: second, second: first } = guess;
    const claim = { first, second, otherwise, guesses: guesses.slice(0, -1), references: 0 };
    this.#memory.retain(claim);
    return claim;
  }

  *#guessesOf(cycle: Cycle): Task<readonly number[]> {
    const all = new Set<number>();
    for (const { claim } of cycle) {
      if (claim !== undefined) for (const number of claim.guesses) all.add(number);
      if (this.#meter.spend(10 + 10 * (claim?.guesses.length ?? 0))) yield;
    }
    return [...all].sort((a, b) => a - b);
  }

  /** Retracts a guess and all claims that depend on it. */
  *#retract(claims: ReadonlySet<Claim>): Task {
    for (const claim of claims) {
      this.#schedule.remove(claim);
      this.#memory.release(claim);
      for (const other of claim.guesses) this.#resting.get(other)?.delete(claim);
      if (this.#meter.spend(claim.guesses.length)) yield;
    }
  }

  #add(claim: Claim): Task {
    for (const number of claim.guesses) this.#resting.get(number)?.add(claim);
    return this.#schedule.add(claim, (transactions) => this.#sortAll(transactions));
  }

  *#sortAll(transactions: readonly number[]): Task {
    for (const transaction of transactions) {
      for (const entry of this.#entries[transaction] ?? []) {
        this.#sort(entry);
        if (this.#meter.spend(1)) yield;
      }
    }
  }

  /** Moves an entry to its sorted position, and queues each entry that gets a new predecessor. */
  #sort(entry: Entry): void {
    const { list, write } = entry;
    const commit = this.#schedule.commitOf(write.writer);
    this.#wait(list[entry.at + 1]);
    while (entry.at > 0) {
      const before = list[entry.at - 1] as Entry;
      if (this.#schedule.commitOf(before.write.writer) < commit) break;
      list[++before.at] = before;
      list[--entry.at] = entry;
      this.#meter.steps++;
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

/** Estimated sizes in bytes. A claim also has a set entry for each guess that it depends on. */
const [CLAIM_BYTES, GUESS_BYTES, LINK_BYTES] = [400, 48, 64];

/**
 * Estimates the memory of write-order claims by reference counting. A claim is live while it is
 * active or while the cycle of a live claim contains it, so a long search can accumulate many.
 */
class ClaimMemory {
  bytes = 0;

  retain(claim: Claim): void {
    this.#change(claim, 1);
  }

  release(claim: Claim): void {
    this.#change(claim, -1);
  }

  #change(root: Claim, change: 1 | -1): void {
    const stack = [root];
    for (let claim = stack.pop(); claim !== undefined; claim = stack.pop()) {
      const wasLive = claim.references > 0;
      claim.references += change;
      if (wasLive === claim.references > 0) continue;
      const { guesses, otherwise = [] } = claim;
      this.bytes +=
        change * (CLAIM_BYTES + GUESS_BYTES * guesses.length + LINK_BYTES * otherwise.length);
      for (const link of otherwise) if (link.claim !== undefined) stack.push(link.claim);
    }
  }
}
