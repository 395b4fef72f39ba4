import {
  type CorpusResult,
  hunt,
  huntDefect,
  type HuntResult,
  readCorpus,
  runCorpus,
  SHRINK_BUDGET,
  type ShrinkBudget,
} from '../../sim/search/index.ts';
import { assertNever } from '../../lib/assert.ts';
import { neverCounted } from '../../sim/coverage/coverage.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitOfViolation, shrunkOf, simOne, type SimCase, tellFailure } from './case.ts';
import {
  readSimFlags,
  remarkOnSim,
  type SeedRange,
  seedsOf,
  type SimFlags,
  type SimPlan,
} from './flags.ts';
import {
  defectRow,
  defectsTable,
  corpusJson,
  describeHunt,
  type FoundDefect,
  huntJson,
} from '../../sim/search/text.ts';
import { makeSimView, type SimView } from './view.ts';
import { onSignals, type Signals } from '../../lib/processes/signals.ts';

export type { SimFlags } from './flags.ts';

/** With at least this many seeds, a coverage counter that is still zero fails the search. */
const COVERAGE_SEEDS = 1000;

export interface SimContext {
  readonly flags: SimFlags;
  readonly plan: SimPlan;
  readonly view: SimView;
  readonly signals: Signals;
}

/**
 * Runs `gong sim`, which tests the reference node in simulated time.
 *
 * @returns 1 for a violated invariant or a non-linearizable history, 3 for a liveness violation
 *   only, 2 if a history check gave up, 5 if a coverage counter is still zero after 1,000 seeds
 * @throws UserError (`usage`)
 */
export async function simVerb(flags: SimFlags): Promise<ExitCode> {
  const plan = readSimFlags(flags);
  const view = makeSimView(process.stderr, flags);
  using signals = onSignals('reporting the runs that have finished', (text) => view.say(text));
  const context: SimContext = { flags, plan, view, signals };
  const remark = remarkOnSim(plan);
  if (remark !== undefined) view.say(`note  ${remark}\n`);
  const { task } = plan;
  try {
    const codes = [await perform(context, task)];
    if (signals.exit !== undefined) codes.push(signals.exit);
    return worstExit(codes);
  } finally {
    view.close();
  }
}

async function perform(context: SimContext, task: SimPlan['task']): Promise<ExitCode> {
  switch (task.type) {
    case 'one':
      return simOne(context, task.source);
    case 'many':
      return simMany(context, task.seeds);
    case 'defects':
      return simDefects(context);
    default:
      return assertNever(task);
  }
}

async function simMany(context: SimContext, seeds: SeedRange): Promise<ExitCode> {
  const { flags, plan, view, signals } = context;
  const { defect, constraints, threads, durationNs: budgetNs } = plan;
  // Seeds that failed before run first, unless the search is for a planted bug.
  const hasCorpus = defect === undefined && flags.corpus !== false;
  const corpus = hasCorpus ? await runOldFailures(context) : undefined;
  const old = corpus?.failure;
  if (old !== undefined) {
    const { name, scenario } = old.entry;
    view.say(`${name} failed again: ${old.entry.about}\n`);
    const told = await tellFailure(context, {
      name: undefined,
      scenario,
      violation: old.violation,
    });
    if (flags.json === true) process.stdout.write(`${JSON.stringify(corpusJson(told))}\n`);
    return exitOfViolation(old.violation);
  }
  const count = seeds.to - seeds.from + 1;
  const result = await hunt({
    seeds: seedsOf(seeds),
    constraints,
    defect,
    threads,
    signal: signals.signal,
    budgetNs,
    onProgress: (progress) =>
      view.progress(
        progress,
        budgetNs === undefined
          ? { share: progress.done / count, seeds: count }
          : { share: progress.wallNs / budgetNs },
      ),
  });
  const failure = caseOf(result);
  const zero = neverCounted(result.coverage, constraints.nodes);
  const isLarge = result.ran >= COVERAGE_SEEDS;
  if (flags.json !== true) {
    view.close();
    process.stdout.write(describeHunt(result, { zero, isLarge, corpus: corpus?.ran ?? 0 }));
  }
  const told = failure === undefined ? undefined : await tellFailure(context, failure);
  if (flags.json === true) {
    process.stdout.write(`${JSON.stringify(huntJson(result, zero, told))}\n`);
  }
  const isProof = failure !== undefined || (result.ran > 0 && !(isLarge && zero.length > 0));
  return worstExit([
    failure === undefined ? EXIT.pass : exitOfViolation(failure.violation),
    result.undecided > 0 ? EXIT.unknown : EXIT.pass,
    isProof ? EXIT.pass : EXIT.provedNothing,
  ]);
}

function runOldFailures({ view, signals }: SimContext): Promise<CorpusResult> {
  const entries = readCorpus();
  let begun = 0;
  return runCorpus({
    entries,
    signal: signals.signal,
    onRun: () => view.doing('running the regression corpus', begun++ / entries.length),
  });
}

/** A smaller shrink budget per bug, since there are about forty planted bugs. */
const DEFECT_SHRINK_BUDGET: ShrinkBudget = { ...SHRINK_BUDGET, tries: 4000 };

/**
 * Searches for each planted bug in turn. A bug that is not found shows that the search is too weak.
 */
async function simDefects(context: SimContext): Promise<ExitCode> {
  const { flags, plan, view, signals } = context;
  const { constraints, threads, durationNs } = plan;
  const rows: FoundDefect[] = [];
  for (const defect of DEFECTS.values()) {
    if (signals.exit !== undefined) break;
    const hunted = await huntDefect(defect.name, {
      constraints,
      threads,
      signal: signals.signal,
      ...(durationNs === undefined ? {} : { budgetNs: durationNs }),
      onProgress: (progress) =>
        view.progress(progress, { share: rows.length / DEFECTS.size, what: defect.name }),
    });
    // An interrupted search does not count as a missed bug.
    if (hunted.found === undefined && hunted.isInterrupted) break;
    const shrunk =
      hunted.found === undefined
        ? undefined
        : await shrunkOf(context, hunted.found, {
            defect: defect.name,
            budget: DEFECT_SHRINK_BUDGET,
          });
    const row = defectRow(defect, hunted, shrunk);
    rows.push(row);
    if (flags.json === true) process.stdout.write(`${JSON.stringify({ schema: 1, ...row })}\n`);
  }
  view.close();
  if (flags.json !== true) process.stdout.write(defectsTable(rows));
  return rows.every(({ invariant }) => invariant !== null) ? EXIT.pass : EXIT.provedNothing;
}

function caseOf({ firstFailure }: HuntResult): SimCase | undefined {
  if (firstFailure === undefined) return undefined;
  const { seed, scenario, violation } = firstFailure;
  return { name: { seed }, scenario, violation };
}
