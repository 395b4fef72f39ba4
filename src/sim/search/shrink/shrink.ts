import { assert } from '../../../lib/assert.ts';
import type { Violation } from '../../violation.ts';
import { countInvocations } from '../memory-history.ts';
import { makeDefectOptions } from '../planted.ts';
import { LINEARIZABILITY_INVARIANT, runScenario, type ScenarioResult } from '../run-scenario.ts';
import type { Scenario } from '../scenario.ts';
import type { ShrinkCandidate, FailingRun, ShrinkPass } from './candidate.ts';
import { FINAL_SHRINK_PASSES, SHRINK_PASSES } from './passes.ts';

/** The size of a failing run. */
export interface FailingRunSize {
  readonly faults: number;
  /** The number of invoked operations, including final reads. */
  readonly operations: number;
  /** The number of simulation events until the violation. */
  readonly events: number;
  readonly nodes: number;
  readonly simulatedNs: number;
}

/** The limits of shrinking. They exclude time, so that the result is deterministic. */
export interface ShrinkBudget {
  /** The maximum number of runs. */
  readonly tries: number;
  /** The maximum number of simulation events over all runs. */
  readonly events: number;
}

export const SHRINK_BUDGET: ShrinkBudget = { tries: 10_000, events: 20_000_000 };

export interface ShrinkProgress {
  readonly tried: number;
  readonly events: number;
  /** The size of the smallest failing run so far. */
  readonly size: FailingRunSize;
}

export interface ShrinkOptions {
  /** The planted bug with which the scenario failed, if any. */
  readonly defect?: string | undefined;
  readonly budget?: ShrinkBudget | undefined;
  /** Stops shrinking and returns the smallest scenario so far. */
  readonly signal?: AbortSignal | undefined;
  /** Called before and during each run to yield to the event loop. It may throw to abort. */
  readonly yieldToEventLoop?: (() => Promise<void>) | undefined;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
  /** Replaces `runScenario`. It must throw if the scenario cannot run or exceeds `eventsMax`. */
  readonly run?: ((scenario: Scenario, eventsMax: number) => Promise<ScenarioResult>) | undefined;
}

export interface ShrinkResult {
  /** The smallest scenario found that violates the same invariant. */
  readonly scenario: Scenario;
  readonly result: ScenarioResult;
  readonly before: FailingRunSize;
  readonly after: FailingRunSize;
  /** The number of runs performed. */
  readonly tried: number;
  readonly events: number;
  /** The accepted reductions, in order. */
  readonly steps: readonly string[];
  /** Whether no pass can reduce the scenario further. False if shrinking stopped early. */
  readonly isFixedPoint: boolean;
}

/**
 * A reduction may shift the timing so that only another seed still fails. Each round tries at least
 * `least` other seeds, and up to `most` in proportion to the reduction. Later rounds try more,
 * since runs are cheap by then.
 */
const RESEED_LIMITS_BY_ROUND = [
  { least: 1, most: 20 },
  { least: 4, most: 80 },
  { least: 16, most: 200 },
] as const;

/**
 * Greedily searches for the smallest scenario that violates the same invariant, running each
 * candidate in full. The result is deterministic.
 *
 * @throws InvariantError if `scenario` does not end with `violation`
 */
export async function shrinkFailingScenario(
  scenario: Scenario,
  violation: Violation,
  options: ShrinkOptions = {},
): Promise<ShrinkResult> {
  const { defect, yieldToEventLoop } = options;
  const { invariant } = violation;
  const isHistoryDecided = invariant === LINEARIZABILITY_INVARIANT;
  const run: ScenarioRunner =
    options.run ??
    ((one, eventsMax) =>
      runScenario(one, {
        ...makeDefectOptions(defect),
        isHistoryDecided,
        eventsMax,
        yieldToEventLoop,
      }));
  const result = await run(scenario, Infinity);
  assert(result.violation?.invariant === invariant, `the scenario does not violate ${invariant}`);
  const search = new Shrinker({ scenario, result }, invariant, { ...options, run });
  let isFixedPoint = true;
  for (const otherSeeds of RESEED_LIMITS_BY_ROUND) {
    isFixedPoint = await search.runToFixedPoint(otherSeeds);
    if (!isFixedPoint) break;
  }
  if (isFixedPoint)
    isFixedPoint = await search.runPassesOnce(FINAL_SHRINK_PASSES, RESEED_LIMITS_BY_ROUND[0]);
  const { best, tried, events, steps } = search;
  return {
    ...best,
    before: measureFailingRunSize(scenario, result),
    after: measureFailingRunSize(best.scenario, best.result),
    tried,
    events,
    steps,
    isFixedPoint,
  };
}

export function measureFailingRunSize(scenario: Scenario, result: ScenarioResult): FailingRunSize {
  return {
    faults: scenario.faults.length,
    operations: countInvocations(result.history),
    events: result.events,
    nodes: scenario.nodes,
    simulatedNs: result.simulatedNs,
  };
}

/** Estimates the effort of reading a failure: faults and nodes cost far more than events. */
function estimateReadingEffort({ scenario, result }: FailingRun): number {
  const { events, operations, faults, nodes } = measureFailingRunSize(scenario, result);
  return events + 100 * operations + 1000 * faults + 1000 * nodes;
}

/** A simpler scenario may cost this factor more. */
const COMPLEXITY_GROWTH_FACTOR_MAX = 1.1;
/** The extra events that a candidate may run beyond the tolerance. */
const CANDIDATE_EXTRA_EVENTS_MAX = 200;

type ReseedRoundLimits = (typeof RESEED_LIMITS_BY_ROUND)[number];
type ScenarioRunner = NonNullable<ShrinkOptions['run']>;
type ShrinkerOptions = ShrinkOptions & { readonly run: ScenarioRunner };

class Shrinker {
  best: FailingRun;
  tried = 1;
  events: number;
  readonly steps: string[] = [];
  readonly #root: string;
  readonly #invariant: string;
  readonly #options: ShrinkerOptions;

  constructor(first: FailingRun, invariant: string, options: ShrinkerOptions) {
    this.best = first;
    this.events = first.result.events;
    this.#root = first.scenario.seed;
    this.#invariant = invariant;
    this.#options = options;
  }

  /** Repeats all passes until none helps. Returns false if the budget or the signal stopped it. */
  async runToFixedPoint(otherSeeds: ReseedRoundLimits): Promise<boolean> {
    for (;;) {
      const before = this.best;
      if (!(await this.runPassesOnce(SHRINK_PASSES, otherSeeds))) return false;
      if (this.best === before) return true;
    }
  }

  /** Runs each pass once. Returns false if the budget or the signal stopped it. */
  async runPassesOnce(
    passes: readonly ShrinkPass[],
    otherSeeds: ReseedRoundLimits,
  ): Promise<boolean> {
    for (const pass of passes) {
      const candidates = pass(() => this.best);
      let next = candidates.next(false);
      while (next.done !== true) {
        if (this.#isBudgetSpentOrAborted) return false;
        next = candidates.next(await this.#tryCandidate(next.value, otherSeeds));
      }
    }
    return true;
  }

  get #isBudgetSpentOrAborted(): boolean {
    const { signal, budget = SHRINK_BUDGET } = this.#options;
    if (signal?.aborted === true) return true;
    return this.tried >= budget.tries || this.events >= budget.events;
  }

  async #tryCandidate(
    candidate: ShrinkCandidate,
    { least, most }: ReseedRoundLimits,
  ): Promise<boolean> {
    const { what, scenario, isSimpler, share = 0, seeds = 0 } = candidate;
    const costMax =
      estimateReadingEffort(this.best) * (isSimpler === true ? COMPLEXITY_GROWTH_FACTOR_MAX : 1);
    const otherSeeds = Math.max(seeds, least, Math.round(share * most));
    for (const seed of this.#seedsToTry(scenario.seed, otherSeeds)) {
      if (this.#isBudgetSpentOrAborted) return false;
      const found = await this.#reproduceFailure({ ...scenario, seed });
      if (found === undefined) continue;
      const cost = estimateReadingEffort(found);
      if (isSimpler === true ? cost > costMax : cost >= costMax) continue;
      this.best = found;
      this.steps.push(what);
      return true;
    }
    return false;
  }

  /** Returns the current seed, followed by `others` derived seeds. */
  #seedsToTry(current: string, others: number): readonly string[] {
    const seeds = Array.from({ length: others }, (_, i) => `${this.#root}~${i + 1}`);
    return [current, ...seeds.filter((seed) => seed !== current)];
  }

  async #reproduceFailure(scenario: Scenario): Promise<FailingRun | undefined> {
    const { onProgress, yieldToEventLoop } = this.#options;
    const eventsMax =
      CANDIDATE_EXTRA_EVENTS_MAX +
      Math.ceil(this.best.result.events * COMPLEXITY_GROWTH_FACTOR_MAX);
    this.tried += 1;
    let result: ScenarioResult;
    try {
      await yieldToEventLoop?.();
      result = await this.#options.run(scenario, eventsMax);
    } catch {
      // A candidate that cannot run or exceeds the event limit is rejected.
      this.events += eventsMax;
      return undefined;
    }
    this.events += result.events;
    onProgress?.({
      tried: this.tried,
      events: this.events,
      size: measureFailingRunSize(this.best.scenario, this.best.result),
    });
    return result.violation?.invariant === this.#invariant ? { scenario, result } : undefined;
  }
}
