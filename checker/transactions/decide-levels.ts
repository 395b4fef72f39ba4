import type { CheckContext } from './context.ts';
import { CycleFinder } from './find-cycles.ts';
import { impliesLevel, ISOLATION_LEVEL_RULES, type Level, needsRealTime } from './levels.ts';
import { type SearchStepBudget, shortSearchStepsMax } from './search/order-writes.ts';
import { WorkMeter, type Task } from './task.ts';
import type { VisibilityChecker } from './visibility/check.ts';
import type { InferredDependencies } from './dependencies.ts';

/** Without a caller's budget, the requested level gets this multiple of the short step limit. */
const REQUESTED_LEVEL_STEPS_MULTIPLIER = 10;
/**
 * A search with real time mostly ends within `share` of the short step limit. For that long, it
 * suspends a search without real time that has exceeded `afterSteps`, whose steps cost more.
 */
const REAL_TIME_PRIORITY = { afterSteps: 20_000_000, share: 1 / 8 };

/**
 * Decides the requested level first, with the whole budget, and the others with a short search.
 *
 * A stronger level is often much easier to prove, because session order and real time leave fewer
 * write orders, and its proof covers the requested level. So the stronger levels alternate with the
 * long search for the requested level. The remaining levels wait until that search has ended or has
 * exceeded the short step limit.
 */
export function* decideLevels(
  context: CheckContext,
  inference: InferredDependencies,
  visibility: VisibilityChecker,
  wanted?: Level,
): Task {
  const { budget, findings, history } = context;
  const { core, stepOf } = inference;
  const hasVisibility = (level: Level): boolean =>
    ISOLATION_LEVEL_RULES[level].visibility !== undefined;
  const needsSearch = (level: Level): boolean =>
    hasVisibility(level) || inference.needsSearch(level);
  const cycles = core && new CycleFinder(context, core, stepOf);
  const stepsMax = shortSearchStepsMax(inference.problem ?? core);
  const levels = findings.levels.filter(
    (level) => history.lacksRealTime !== true || !needsRealTime(level),
  );
  // Unless a range read misses a write, the search for serializable also decides repeatable read.
  const searched = levels.filter((level) => level !== 'repeatable-read').reverse();
  const goal = wanted === 'repeatable-read' ? 'serializable' : wanted;
  // A level that needs missing real-time data can still be refuted through the levels that it
  // implies.
  const first = goal && searched.find((level) => impliesLevel(goal, level));
  const others = searched.filter((level) => level !== first);
  const isStronger = (level: Level): boolean => first === undefined || impliesLevel(level, first);

  const onAcyclic = (level: Level): void => {
    for (const weaker of levels) {
      if (!impliesLevel(level, weaker) || needsSearch(weaker)) continue;
      if (findings.isUndecided(weaker)) findings.markSatisfied(weaker);
    }
  };
  /** Abandons the search as soon as the result for another level decides this one. */
  function* searchUntilDecided(level: Level, limit: SearchStepBudget): Task {
    if (!needsSearch(level)) return;
    const task = hasVisibility(level)
      ? visibility.decide(level, limit)
      : inference.search(level, limit);
    while (findings.isUndecided(level) && task.next().done !== true) yield;
  }
  const shortSearch = { hasPriority: false };
  function* searchWithStepLimit(some: readonly Level[]): Task {
    for (const level of some) {
      const meter = new WorkMeter();
      for (const _ of searchUntilDecided(level, { meter, stepsMax })) {
        shortSearch.hasPriority =
          needsRealTime(level) && meter.steps < REAL_TIME_PRIORITY.share * stepsMax;
        yield;
      }
    }
  }
  function* decideStrongerLevels(): Task {
    for (const level of levels) {
      if (cycles === undefined || !(yield* cycles.reportExampleCycle(level))) onAcyclic(level);
    }
    if (cycles !== undefined) yield* cycles.reportRemainingCycleClasses();
    yield* searchWithStepLimit(others.filter(isStronger));
  }

  const stronger = decideStrongerLevels();
  const remaining = searchWithStepLimit(others.filter((level) => !isStronger(level)));
  if (first !== undefined) {
    if (cycles === undefined || (yield* cycles.findForbiddenCycle(first)) === undefined)
      onAcyclic(first);
    const meter = new WorkMeter();
    const longStepsMax = budget.isCancellable
      ? Infinity
      : REQUESTED_LEVEL_STEPS_MULTIPLIER * stepsMax;
    // After a suspension, the requested search runs alone for as many slices as it has missed.
    let missedSlices = 0;
    for (const _ of searchUntilDecided(first, { meter, stepsMax: longStepsMax })) {
      yield;
      if (missedSlices > 0) {
        missedSlices--;
        continue;
      }
      if (stronger.next().done === true && meter.steps > stepsMax) remaining.next();
      yield;
      if (needsRealTime(first) || meter.steps < REAL_TIME_PRIORITY.afterSteps) continue;
      for (; shortSearch.hasPriority && stronger.next().done !== true; missedSlices++) yield;
    }
  }
  yield* stronger;
  yield* remaining;
  yield* inference.addExamples?.() ?? [];
}
