import type { Table } from '../../history/table.ts';
import type { Model } from '../../models/model.ts';
import type { Decision, EngineBudget, FurthestOrder } from '../decision.ts';
import { BudgetExceededError, MeteredModel } from '../metered-model.ts';
import { RepairSearch } from '../repair/repair-search.ts';
import { within, type Slice } from '../run.ts';
import { SMALL_HISTORY_OPS_MAX } from '../small-search.ts';
import { CounterCeilings, type CounterReader } from './ceilings.ts';
import { compileGenericModel, type SearchProblem } from './problem.ts';
import { furthestOrderOf, provenPrefixEnd, searchResultToDecision } from './search-result.ts';
import { unknownDecision } from './slots.ts';
import { WglSearch } from './wgl.ts';

/** The sizes of a slice: a few milliseconds with a fast model. */
const EXHAUSTIVE_STEPS_PER_SLICE = 1_000;
const REPAIR_WORK_PER_SLICE = 4_000;
/** While both searches run, a slice of the exhaustive one has several parts, and may end after each. */
const PARTS_PER_SLICE = 100;
const EXHAUSTIVE_WORK_PER_SLICE_MAX = 20_000;
/** A step of a fast model costs as much as this many units of `WglSearch.sliceWork`. */
const EXAMINED_WORDS_PER_WORK = 40;

/** The repair search earns this much work for each event that it gets past. */
const CREDIT_PER_EVENT = 50;
/** It can save this much work for an obstacle. That work is lost if the obstacle is a violation. */
const CREDIT_MAX = { base: 2_000, perCrashedOperation: 500, total: 100_000 } as const;
/** Its work for each unit of the exhaustive search, depending on which has got further. */
const REPAIR_SHARE = { ahead: 3, otherwise: 1 / 5 } as const;
/** The work that the exhaustive search may do first where it is likely to succeed. */
const HEAD_START_PER_OPERATION = 100;
const SHORT_HISTORY_OPS_MAX = 500;
/** The orders of the repair search are on the heap, where more of them would mostly feed the garbage collector. */
const REPAIR_BYTES_MAX = 2 ** 27;

/**
 * Decides a history whose states the model must compute. `RepairSearch` looks for a witness, and runs
 * alone while it advances. When it stalls, it takes turns with `WglSearch`, which alone can refute.
 * The turns are measured in steps, so the clock affects only whether there is a result.
 */
export class SearchPortfolio {
  readonly #table: Table;
  readonly #budget: EngineBudget;
  readonly #repairMeter: MeteredModel;
  readonly #exhaustiveMeter: MeteredModel;
  readonly #creditMax: number;
  readonly #counter: CounterReader | undefined;
  /** Undefined once it has given up. */
  #repair: RepairSearch | undefined;
  #exhaustive: { readonly problem: SearchProblem; readonly search: WglSearch } | undefined;
  #isExhaustiveOutOfMemory = false;
  /** The work that the repair search may do before the exhaustive search has its next turn. */
  #credit: number;
  #provenRank = 0;
  #furthest: FurthestOrder = { rows: () => new Int32Array(0) };
  #visitedConfigurations = 0;

  /** @param counter - prunes the exhaustive search, whose refutation then relies on it */
  constructor(table: Table, model: Model, budget: EngineBudget, counter?: CounterReader) {
    this.#counter = counter;
    this.#table = table;
    this.#budget = budget;
    this.#repairMeter = new MeteredModel(model, budget);
    this.#exhaustiveMeter = new MeteredModel(model, budget);
    const { base, perCrashedOperation, total } = CREDIT_MAX;
    this.#creditMax = Math.min(total, base + perCrashedOperation * (table.size - table.completed));
    const headStart = HEAD_START_PER_OPERATION * table.size * REPAIR_SHARE.otherwise;
    this.#credit = favorsExhaustiveSearch(table, model) ? -headStart : this.#creditMax;
    // Evidence needs refutations, and prefixes that the exhaustive search has already got through.
    if (budget.evidence !== undefined) return;
    const bytesMax = Math.min(budget.memoryBytesMax / 4, REPAIR_BYTES_MAX + 32 * table.size);
    this.#repair = new RepairSearch(table, this.#repairMeter, bytesMax);
  }

  /** The operations that completed before this rank have a legal order. */
  get provenRank(): number {
    return this.#provenRank;
  }

  /** That order. It is valid until the search continues. */
  get furthestOrder(): FurthestOrder {
    return this.#furthest;
  }

  /** The steps of both searches so far. The number does not depend on the machine. */
  get work(): number {
    return this.#repairMeter.work + this.#exhaustiveMeter.work + this.#visitedConfigurations;
  }

  *decide(): Generator<Slice, Decision> {
    const budget = this.#budget;
    for (;;) {
      const repair = this.#credit > 0 || this.#isExhaustiveOutOfMemory ? this.#repair : undefined;
      try {
        const decision =
          repair === undefined ? yield* this.#runExhaustive() : this.#runRepair(repair);
        if (decision !== undefined) return decision;
      } catch (error) {
        if (!(error instanceof BudgetExceededError)) throw error;
        this.#recordProgress();
        if (error.reason === 'time') return this.#giveUp('time');
        if (repair === undefined) this.#abandonExhaustive();
        else this.#abandonRepair();
      }
      if (this.#isExhaustiveOutOfMemory && this.#repair === undefined)
        return this.#giveUp('memory');
      if (budget.now() >= budget.deadlineNs) return this.#giveUp('time');
      yield 'running';
    }
  }

  #runRepair(repair: RepairSearch): Decision | undefined {
    const [work, rank] = [this.#repairMeter.work, repair.provenRank];
    const result = repair.run(REPAIR_WORK_PER_SLICE);
    if (typeof result === 'object')
      return { type: 'linearizable', order: result, needsReplay: true };
    this.#recordProgress();
    if (result === 'gave-up') this.#abandonRepair();
    const left = this.#credit - (this.#repairMeter.work - work);
    const earned = CREDIT_PER_EVENT * (repair.provenRank - rank);
    this.#credit = Math.max(left, Math.min(this.#creditMax, left + earned));
    return undefined;
  }

  *#runExhaustive(): Generator<Slice, Decision | undefined> {
    const { memoryBytesMax } = this.#budget;
    const meter = this.#exhaustiveMeter;
    if (this.#exhaustive === undefined) {
      const compiled = yield* within(
        this.#budget,
        compileGenericModel(this.#table, meter.model, meter),
      );
      if (compiled === undefined) throw new BudgetExceededError('time');
      const problem = compiled.result;
      const ceilings = this.#counter && new CounterCeilings(problem, this.#counter);
      this.#exhaustive = { problem, search: new WglSearch(problem, { memoryBytesMax, ceilings }) };
    }
    const { problem, search } = this.#exhaustive;
    const parts = this.#repair === undefined ? 1 : PARTS_PER_SLICE;
    let work = 0;
    for (let part = 0; part < parts && work < EXHAUSTIVE_WORK_PER_SLICE_MAX; part++) {
      const before = meter.work + search.visitedConfigurationCount;
      const result = search.runSteps(EXHAUSTIVE_STEPS_PER_SLICE / parts);
      if (result?.type === 'unknown') throw new BudgetExceededError('memory');
      // Checking every step for mutations is too slow, but a refutation must not rest on one.
      if (result?.type === 'not-linearizable' && this.#budget.evidence === undefined)
        problem.space?.requireUnchanged();
      if (result !== undefined) return searchResultToDecision(problem, search, result);
      work +=
        meter.work +
        search.visitedConfigurationCount -
        before +
        search.sliceWork / EXAMINED_WORDS_PER_WORK;
    }
    if (search.bytes > memoryBytesMax) throw new BudgetExceededError('memory');
    this.#recordProgress();
    // Without crashed operations, the exhaustive search usually catches up soon.
    const isRepairAhead =
      this.#table.completed < this.#table.size &&
      this.#provenRank > provenPrefixEnd(problem, search);
    this.#credit += work * (isRepairAhead ? REPAIR_SHARE.ahead : REPAIR_SHARE.otherwise);
    if (search.bytes + (this.#repair?.bytes ?? 0) > memoryBytesMax) this.#abandonRepair();
    return undefined;
  }

  #giveUp(reason: 'time' | 'memory'): Decision {
    return unknownDecision(reason, this.#provenRank, this.#furthest);
  }

  /** Copies the furthest order, so that it does not keep an abandoned search in memory. */
  #detachFurthestOrder(): void {
    const rows = this.#furthest.rows();
    this.#furthest = { rows: () => rows, state: this.#furthest.state };
  }

  #abandonRepair(): void {
    this.#detachFurthestOrder();
    this.#repair = undefined;
  }

  #abandonExhaustive(): void {
    this.#detachFurthestOrder();
    this.#exhaustive = undefined;
    this.#isExhaustiveOutOfMemory = true;
  }

  #recordProgress(): void {
    const exhaustive = this.#exhaustive;
    const rank =
      exhaustive === undefined ? 0 : provenPrefixEnd(exhaustive.problem, exhaustive.search);
    this.#provenRank = Math.max(this.#provenRank, rank, this.#repair?.provenRank ?? 0);
    if (this.#repair?.provenRank === this.#provenRank) this.#furthest = this.#repair.furthestOrder;
    else if (exhaustive !== undefined && rank === this.#provenRank)
      this.#furthest = furthestOrderOf(exhaustive.problem, exhaustive.search);
    if (exhaustive !== undefined)
      this.#visitedConfigurations = exhaustive.search.visitedConfigurationCount;
  }
}

/** Whether the exhaustive search is likely to decide as soon as the repair search finds a witness. */
function favorsExhaustiveSearch({ size, completed }: Table, model: Model): boolean {
  // Only that search folds states.
  if (model.folding !== undefined) return true;
  if (completed < size) return size <= SMALL_HISTORY_OPS_MAX;
  // It hashes every state, which costs little for a number or a string.
  return size <= SHORT_HISTORY_OPS_MAX || typeof model.initial !== 'object';
}
