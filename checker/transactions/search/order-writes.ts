import { defined } from '../../assert.ts';
import type { IsolationBudget } from '../budget.ts';
import type { UnknownReason } from '../findings.ts';
import type { Level } from '../levels.ts';
import type { WorkMeter, Task } from '../task.ts';
import type { WriteOrderClaim, ClaimedEdgeCycle, WriteOrderProblem } from './problem.ts';
import { TopologicalSchedule } from './schedule.ts';
import { CommitOrderedWrites, NO_WRITE } from './commit-order.ts';

export type WriteOrderResult =
  | { readonly type: 'found'; readonly schedule: TopologicalSchedule }
  /** No cycle depends on a guess, so each proves that no valid write order exists. */
  | { readonly type: 'refuted'; readonly cycles: readonly ClaimedEdgeCycle[] }
  | { readonly type: 'unknown'; readonly reason: UnknownReason };

/** Each search has its own meter, because two searches can be interleaved. */
export interface SearchStepBudget {
  readonly meter: WorkMeter;
  /** The step limit, excluding the preparation of the search. */
  readonly stepsMax: number;
  /** If true, the search ends early when its progress shows that `stepsMax` will not suffice. */
  readonly mayEndEarly?: boolean;
}

/** After `afterSteps`, a search that would need this multiple of its step limit may end early. */
const EARLY_END = { afterSteps: 10_000_000, multiple: 4 };

/** The step limit of a short search: a base amount plus an amount per transaction. */
const [SHORT_STEPS_MIN, SHORT_STEPS_PER_TRANSACTION] = [20_000_000, 2000];

export function shortSearchStepsMax(problem: Pick<WriteOrderProblem, 'edges'> | undefined): number {
  return SHORT_STEPS_MIN + SHORT_STEPS_PER_TRANSACTION * (problem?.edges.transactions ?? 0);
}

/** The number of steps that a search may take even after the budget has ended. */
const STEPS_BEFORE_CANCEL_MIN = 100_000;
/** The number of searches that can share the memory budget. */
const CONCURRENT_SEARCH_COUNT = 2;
/** The search continues briefly after the first proof, because another may be shorter. */
const COLLECTED_PROOFS_MAX = 200;
const STEPS_AFTER_FIRST_PROOF_MAX = 2_000_000;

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
export function* searchWriteOrder(
  problem: WriteOrderProblem,
  level: Level,
  limit: SearchStepBudget,
  budget: IsolationBudget,
): Task<WriteOrderResult> {
  const schedule = yield* TopologicalSchedule.build(problem, level, limit.meter);
  return yield* repairSchedule(problem, schedule, limit, budget);
}

/** Like `searchWriteOrder`, for a schedule that is already built. */
export function repairSchedule(
  problem: WriteOrderProblem,
  schedule: TopologicalSchedule,
  limit: SearchStepBudget,
  budget: IsolationBudget,
): Task<WriteOrderResult> {
  return new WriteOrderSearch(problem, schedule, limit, budget).findOrder();
}

class WriteOrderSearch {
  readonly #problem: WriteOrderProblem;
  readonly #schedule: TopologicalSchedule;
  readonly #meter: WorkMeter;
  readonly #budget: IsolationBudget;
  readonly #memory = new ClaimMemoryEstimator();
  /** The step count of the meter after the preparation. */
  #firstStep = 0;
  #stepsMax: number;
  readonly #mayEndEarly: boolean;
  /** The number of queued writes after the preparation. */
  #initialConflicts = 0;
  readonly #order: CommitOrderedWrites;
  /** The writes that are queued for comparison with their predecessors. */
  #waiting: number[] = [];
  readonly #isWaiting: Uint8Array;
  /** For each guess number: the guess, followed by the claims that depend on it. */
  readonly #dependents = new Map<number, Set<WriteOrderClaim>>();
  readonly #proofs: ClaimedEdgeCycle[] = [];
  /** The writes that appear in a proof of a violation. The search skips them. */
  readonly #refutedWrites = new Set<number>();
  #guesses = 0;

  constructor(
    problem: WriteOrderProblem,
    schedule: TopologicalSchedule,
    limit: SearchStepBudget,
    budget: IsolationBudget,
  ) {
    this.#problem = problem;
    this.#schedule = schedule;
    this.#meter = limit.meter;
    this.#budget = budget;
    this.#order = new CommitOrderedWrites(problem, schedule, limit.meter);
    this.#isWaiting = new Uint8Array(problem.writes.writer.length);
    this.#stepsMax = limit.stepsMax;
    this.#mayEndEarly = limit.mayEndEarly === true;
  }

  *findOrder(): Task<WriteOrderResult> {
    yield* this.#prepareWriteLists();
    const waiting = this.#waiting;
    this.#firstStep = this.#meter.steps;
    this.#initialConflicts = waiting.length;
    let reason: UnknownReason | undefined;
    while (waiting.length > 0 && this.#proofs.length < COLLECTED_PROOFS_MAX) {
      reason = this.#exceededLimit();
      if (reason !== undefined) break;
      const write = waiting.at(-1) as number;
      const obstacle = this.#conflictingPredecessor(write);
      if (obstacle === NO_WRITE) {
        this.#isWaiting[write] = 0;
        waiting.pop();
      } else yield* this.#orderConflictingWrites(obstacle, write);
      if (this.#meter.chargeSteps(1)) yield;
    }
    if (this.#proofs.length > 0) return { type: 'refuted', cycles: this.#proofs };
    return reason ? { type: 'unknown', reason } : { type: 'found', schedule: this.#schedule };
  }

  *#prepareWriteLists(): Task {
    const order = this.#order;
    yield* order.build((write) => {
      if (this.#conflictingPredecessor(write) !== NO_WRITE) this.#enqueueWrite(write);
    });
    this.#waiting = yield* this.#meter.sort(
      this.#waiting,
      (a, b) => order.commitPositionOf(b) - order.commitPositionOf(a),
    );
  }

  #exceededLimit(): UnknownReason | undefined {
    const steps = this.#meter.steps - this.#firstStep;
    if (this.#memory.bytes * CONCURRENT_SEARCH_COUNT > this.#budget.memoryBytesMax) return 'memory';
    if (this.#budget.isOver && steps >= STEPS_BEFORE_CANCEL_MIN) return 'stopped';
    return steps >= this.#stepsMax || this.#isTooSlow(steps) ? 'steps' : undefined;
  }

  #isTooSlow(steps: number): boolean {
    if (!this.#mayEndEarly || steps < EARLY_END.afterSteps || this.#proofs.length > 0) return false;
    const progress = 1 - this.#waiting.length / this.#initialConflicts;
    return steps > progress * EARLY_END.multiple * this.#stepsMax;
  }

  /** Returns the previous write to the key if the schedule does not separate it from this one. */
  #conflictingPredecessor(write: number): number {
    const before = this.#order.previous[write] as number;
    if (before === NO_WRITE || this.#schedule.respectsWriteOrder(before, write)) return NO_WRITE;
    return this.#isSkipped(before) || this.#isSkipped(write) ? NO_WRITE : before;
  }

  /** A cycle of known edges can put a commit before its start, and no claim repairs that. */
  #isSkipped(write: number): boolean {
    const writer = this.#problem.writes.writer[write] as number;
    return (
      this.#refutedWrites.has(write) ||
      this.#schedule.commitPositionOf(writer) < this.#schedule.startPositionOf(writer)
    );
  }

  *#orderConflictingWrites(a: number, b: number): Task {
    const [first, second] =
      this.#rateRealTimeConflict(a, b) <= this.#rateRealTimeConflict(b, a) ? [a, b] : [b, a];
    const number = ++this.#guesses;
    const guesses = [number];
    const likely: WriteOrderClaim = { first, second, otherwise: undefined, guesses, references: 0 };
    for (const guess of [{ ...likely, first: second, second: first }, likely]) {
      const cycle = yield* this.#schedule.findCycleClosedByClaim(guess);
      if (cycle === undefined) continue;
      const premises = yield* this.#collectGuesses(cycle);
      yield* this.#addForcedClaim(this.#oppositeOrderClaim(guess, cycle, premises));
      return;
    }
    this.#dependents.set(number, new Set());
    this.#memory.adjustReferenceCount(likely, 1);
    yield* this.#addClaim(likely);
  }

  /** Rates how much real time contradicts an order. Stale reads are likelier than swapped writes. */
  #rateRealTimeConflict(first: number, second: number): number {
    const { invoke, complete, writes } = this.#problem;
    const isLater = (transaction: number): boolean =>
      (invoke[transaction] as number) > (complete[writes.writer[second] as number] as number);
    return isLater(writes.writer[first] as number)
      ? 2
      : Number(writes.readers.list(first).some(isLater));
  }

  /**
   * Adds a claim that follows from others. If it creates a cycle, a guess was wrong. If a limit is
   * exceeded, the claim is not added and its write stays queued.
   */
  *#addForcedClaim(forced: WriteOrderClaim): Task {
    let claim = forced;
    while (this.#exceededLimit() === undefined) {
      const cycle = yield* this.#schedule.findCycleClosedByClaim(claim);
      if (cycle === undefined) {
        yield* this.#addClaim(claim);
        return;
      }
      const guesses = yield* this.#collectGuesses(cycle);
      const newest = guesses.at(-1);
      if (newest === undefined) {
        this.#proofs.push(cycle);
        this.#refutedWrites.add(claim.first);
        const steps = this.#meter.steps - this.#firstStep;
        this.#stepsMax = Math.min(this.#stepsMax, steps + STEPS_AFTER_FIRST_PROOF_MAX);
        return;
      }
      const dependents = defined(
        this.#dependents.get(newest),
        'the guess to reverse is no longer active',
      );
      const guess = defined(dependents.values().next().value, 'an active guess has no claims');
      const refuted = claim;
      claim = this.#oppositeOrderClaim(guess, cycle, guesses);
      this.#memory.adjustReferenceCount(refuted, -1);
      this.#dependents.delete(newest);
      yield* this.#retractClaims(dependents);
    }
  }

  /** @param guesses - the guesses that `otherwise` depends on, of which `guess` is the newest */
  #oppositeOrderClaim(
    guess: WriteOrderClaim,
    otherwise: ClaimedEdgeCycle,
    guesses: readonly number[],
  ): WriteOrderClaim {
    const { first: second, second: first } = guess;
    const claim = { first, second, otherwise, guesses: guesses.slice(0, -1), references: 0 };
    this.#memory.adjustReferenceCount(claim, 1);
    return claim;
  }

  *#collectGuesses(cycle: ClaimedEdgeCycle): Task<readonly number[]> {
    const all = new Set<number>();
    for (const { claim } of cycle) {
      if (claim !== undefined) for (const number of claim.guesses) all.add(number);
      if (this.#meter.chargeSteps(10 + 10 * (claim?.guesses.length ?? 0))) yield;
    }
    return [...all].sort((a, b) => a - b);
  }

  /** Retracts a guess and all claims that depend on it. */
  *#retractClaims(claims: ReadonlySet<WriteOrderClaim>): Task {
    for (const claim of claims) {
      this.#schedule.removeClaim(claim);
      this.#memory.adjustReferenceCount(claim, -1);
      for (const other of claim.guesses) this.#dependents.get(other)?.delete(claim);
      if (this.#meter.chargeSteps(claim.guesses.length)) yield;
    }
  }

  #addClaim(claim: WriteOrderClaim): Task {
    for (const number of claim.guesses) this.#dependents.get(number)?.add(claim);
    return this.#schedule.addClaim(claim, (transactions) =>
      this.#resortTransactionWrites(transactions),
    );
  }

  *#resortTransactionWrites(transactions: readonly number[]): Task {
    for (const transaction of transactions) {
      for (const write of this.#order.listWritesOf(transaction)) {
        // Each write that gets a new predecessor is queued.
        this.#enqueueWrite(this.#order.next[write] as number);
        this.#order.moveEarlier(write);
        this.#enqueueWrite(this.#order.next[write] as number);
        this.#enqueueWrite(write);
        if (this.#meter.chargeSteps(1)) yield;
      }
    }
  }

  #enqueueWrite(write: number): void {
    if (write === NO_WRITE || this.#isWaiting[write] === 1) return;
    this.#isWaiting[write] = 1;
    this.#waiting.push(write);
  }
}

/** Estimated sizes in bytes. A claim also has a set entry for each guess that it depends on. */
const [CLAIM_BYTES, GUESS_BYTES, LINK_BYTES] = [400, 48, 64];

/**
 * Estimates the memory of write-order claims by reference counting. A claim is live while it is
 * active or while the cycle of a live claim contains it, so a long search can accumulate many.
 */
class ClaimMemoryEstimator {
  bytes = 0;

  adjustReferenceCount(root: WriteOrderClaim, change: 1 | -1): void {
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
