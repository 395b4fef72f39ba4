import { EXIT, type ExitCode, worstExit, interruptExit } from '../../lib/exit-codes.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { findUnreachedCounters } from '../../sim/coverage/coverage.ts';
import {
  drawScenario,
  searchSeeds,
  searchForDefect,
  makeDefectOptions,
  readCorpus,
  runCorpus,
  runScenario,
  SHRINK_BUDGET,
} from '../../sim/search/index.ts';
import * as text from '../../sim/search/text.ts';
import type { Violation } from '../../sim/violation.ts';
import {
  makeEventLoopYield,
  reportFailure,
  runScenarioWithTrace,
  shrinkFailure,
  unlessInterrupted,
} from './failure.ts';
import { type SeedRange, iterateSeeds, type SimContext, type SingleRunSource } from './plan.ts';
import { readSimFlags, type SimFlags, simTimeWarning } from './flags.ts';
import { formatSearchProgress, makeStatusSender } from './progress.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendText,
  sendResult,
  sendStart,
} from '../control.ts';

type SimResult = Required<ExperimentResult>;

/** With at least this many seeds, a coverage counter that is still zero fails the search. */
const SEEDS_TO_ENFORCE_COVERAGE_MIN = 1000;
/** A smaller shrink budget per bug, since there are dozens of planted bugs. */
const DEFECT_SHRINK_BUDGET = { ...SHRINK_BUDGET, tries: 4000 };

/**
 * Tests the reference node in simulated time.
 *
 * @returns 1 for a violated invariant or a non-linearizable history, 3 for a liveness violation
 *   only, 2 if a history check gave up, 5 if a coverage counter is still zero after 1,000 seeds
 */
export async function runSimCommand(
  flags: SimFlags,
  control: ExperimentControl,
): Promise<SimResult> {
  const plan = readSimFlags(flags);
  sendStart(control, 'stopping the search and reporting the finished runs');
  const warning = simTimeWarning(plan);
  if (warning !== undefined) sendNote(control, `note  ${warning}\n`);
  using _wait = control.showWait?.('simulating');
  const { exit, json } = await simulate({
    ...control,
    plan,
    showStatus: makeStatusSender(control),
  });
  // The search for planted bugs has sent each of its rows.
  if (plan.task.type !== 'defects') sendResult(control, json);
  return { exit: worstExit([exit, interruptExit(control.signal) ?? EXIT.pass]), json };
}

function simulate(context: SimContext): Promise<SimResult> {
  const { task } = context.plan;
  if (task.type === 'one') return runSingleScenario(context, task.source);
  return task.type === 'many' ? runSeedRange(context, task.seeds) : runDefectSearch(context);
}

/** A liveness violation exits like a missed threshold. All others are safety violations. */
function exitCodeForViolation(violation: Violation | undefined): ExitCode {
  if (violation === undefined) return EXIT.pass;
  return violation.invariant.startsWith('liveness') ? EXIT.thresholdBroken : EXIT.violation;
}

async function runSingleScenario(context: SimContext, source: SingleRunSource): Promise<SimResult> {
  const { plan, showStatus, signal } = context;
  const isSeed = source.type === 'seed';
  const name = isSeed ? { seed: source.seed } : { schedule: source.file };
  const scenario = isSeed ? drawScenario(source.seed, plan.constraints) : source.scenario;
  const options = {
    ...makeDefectOptions(plan.defect),
    yieldToEventLoop: makeEventLoopYield(signal),
    // The run continues after the last fault, so the share can exceed 1.
    onProgress: (ns: number) =>
      showStatus(`${Math.round(ns / 1e9)} s simulated`, ns / scenario.durationNs),
  };
  const running = plan.trace
    ? runScenarioWithTrace(scenario, plan.trace, options)
    : runScenario(scenario, options);
  const run = await unlessInterrupted(signal, running);
  if (run === undefined) {
    sendText(context, text.formatInterruptedRun(name));
    return { exit: EXIT.pass, json: text.buildInterruptedRunJson(name) };
  }
  const { violation, verdict } = run;
  sendText(context, text.describeRun(name, scenario, run, plan.trace?.file));
  const report = violation && (await reportFailure(context, { scenario, violation }, name));
  const exit = worstExit([
    exitCodeForViolation(violation),
    (verdict?.undecided.length ?? 0) > 0 ? EXIT.unknown : EXIT.pass,
    violation === undefined && verdict?.operations === 0 ? EXIT.provedNothing : EXIT.pass,
  ]);
  return { exit, json: text.buildRunJson(name, run, report) };
}

async function runSeedRange(context: SimContext, seeds: SeedRange): Promise<SimResult> {
  const { plan, showStatus, signal } = context;
  const { defect, constraints, threads, durationNs: budgetNs } = plan;
  // Scenarios that failed before run first, unless the search is for a planted bug.
  const entries = defect === undefined && plan.runsCorpus ? readCorpus() : [];
  let started = 0;
  const onRun = () => showStatus('running the regression corpus', started++ / entries.length);
  const corpus = await runCorpus({ entries, signal, onRun });
  if (corpus.failure !== undefined) {
    const { entry, violation } = corpus.failure;
    sendNote(context, `${entry.name} failed again: ${entry.about}\n`);
    const report = await reportFailure(context, { scenario: entry.scenario, violation });
    return { exit: exitCodeForViolation(violation), json: text.corpusFailureJson(report) };
  }
  const count = seeds.to - seeds.from + 1;
  const result = await searchSeeds({
    seeds: iterateSeeds(seeds),
    constraints,
    defect,
    threads,
    signal,
    budgetNs,
    onProgress: (progress) =>
      budgetNs === undefined
        ? showStatus(formatSearchProgress(progress, count), progress.done / count)
        : showStatus(formatSearchProgress(progress), progress.wallNs / budgetNs),
  });
  const failure = result.firstFailure;
  const zero = findUnreachedCounters(result.coverage, constraints.nodes);
  const isLarge = result.ran >= SEEDS_TO_ENFORCE_COVERAGE_MIN;
  sendText(context, text.describeSearch(result, { zero, isLarge, corpus: corpus.ran }));
  const report = failure && (await reportFailure(context, failure, { seed: failure.seed }));
  const isConclusive = failure !== undefined || (result.ran > 0 && !(isLarge && zero.length > 0));
  const exit = worstExit([
    exitCodeForViolation(failure?.violation),
    result.undecided > 0 ? EXIT.unknown : EXIT.pass,
    isConclusive ? EXIT.pass : EXIT.provedNothing,
  ]);
  return { exit, json: text.buildSearchJson(result, zero, report) };
}

/** Searches for each planted bug in turn. A missed bug shows that the search is too weak. */
async function runDefectSearch(context: SimContext): Promise<SimResult> {
  const { plan, showStatus, signal } = context;
  const { constraints, threads, durationNs } = plan;
  const rows: text.DefectSearchSummary[] = [];
  for (const defect of DEFECTS.values()) {
    if (signal.aborted) break;
    const result = await searchForDefect(defect.name, {
      constraints,
      threads,
      signal,
      ...(durationNs === undefined ? {} : { budgetNs: durationNs }),
      onProgress: (progress) =>
        showStatus(`${defect.name}  ${formatSearchProgress(progress)}`, rows.length / DEFECTS.size),
    });
    // An interrupted search does not count as a missed bug.
    if (result.found === undefined && result.isInterrupted) break;
    const options = { defect: defect.name, budget: DEFECT_SHRINK_BUDGET };
    const shrunk = result.found && (await shrinkFailure(context, result.found, options));
    const row = { schema: 1, ...text.summarizeDefectSearch(defect, result, shrunk) };
    rows.push(row);
    sendResult(context, row);
  }
  sendText(context, text.formatDefectsTable(rows));
  const exit = rows.every(({ invariant }) => invariant !== null) ? EXIT.pass : EXIT.provedNothing;
  return { exit, json: rows };
}
