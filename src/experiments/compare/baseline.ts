import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { isMeasured, type MeasuredRun } from './comparison-report.ts';
import { type ComparedMetric, usualMetrics } from './metrics.ts';
import { runsOfPair } from './order.ts';
import { machineKind } from '../../results/machine.ts';
import { runPaths } from '../../results/paths.ts';
import { COMPARE_SUITE, createComparisonDir } from '../../results/run-dir.ts';
import { writeJson } from '../../results/whole-file.ts';
import { PAIRS_MIN } from '../../analysis/statistics/repeated-looks.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { decideOutcome, interruption, type Reason } from '../outcome/outcome.ts';
import { publish } from '../outcome/publish.ts';
import { outcomeText } from '../outcome/render.ts';
import { readRunConfig } from '../run/options.ts';
import { manifestOf } from '../run/manifest.ts';
import { runVerb } from '../run/run.ts';
import { onSignals } from '../../lib/processes/signals.ts';
import { type BaselineFile, type KeptRuns, readBaseline } from './baseline-file.ts';
import type { CompareRequest } from './compare.ts';
import { doRun, outranksInterruption } from './do-run.ts';
import { type ComparisonView, ON_SIGNAL } from './live.ts';
import { readMeasuredRun } from './measured-run.ts';
import type { PairsParts } from './pairs.ts';
import { type ComparisonPlan, metricsWith, wordsOfRuns } from './plan.ts';
import { refuseUnequal } from './refuse-unequal.ts';

/** The number of runs in a baseline. This many pairs usually resolve a small difference. */
const RUNS_KEPT = 50;

const UPDATE = '--update-baseline';

export interface BaselinePlan {
  readonly plan: ComparisonPlan;
  /** The stored runs to compare with; undefined if new runs are to be recorded. */
  readonly kept: KeptRuns | undefined;
  /** Why the stored runs cannot decide the comparison. */
  readonly problems: readonly Reason[];
}

/**
 * Plans a comparison with the runs that the file stores for this machine type.
 *
 * @throws UserError (`usage`) for invalid run options, and for runs that are not comparable
 */
export async function planWithBaseline(
  file: string,
  { flags, words, readRunWords }: CompareRequest,
): Promise<BaselinePlan> {
  if (flags.variant.length > 0) {
    throw usageError({
      code: 'GONG-E351',
      what: '--baseline cannot be used with --variant',
      why: 'the runs in the baseline file are the variant to compare against',
      fix: 'remove one of the two options; use --set to change settings',
    });
  }
  const allWords = [...wordsOfRuns(flags, words), ...flags.set.flatMap((pair) => ['--set', pair])];
  const runFlags = { ...readRunWords(allWords), seed: '0' };
  const config = await readRunConfig(runFlags);
  const usual = usualMetrics(config.plan.length > 0);
  const metrics = metricsWith(flags.metric, usual, config.workload.functions);
  const planFor = (name: string): ComparisonPlan => {
    const variant = { words: [], allWords, config };
    return {
      variants: [
        { ...variant, name },
        { ...variant, name: 'now' },
      ],
      metrics,
    };
  };
  const baseline = readBaseline(file);
  if (baseline === undefined || flags.updateBaseline === true) {
    return { plan: planFor('a new baseline'), kept: undefined, problems: [] };
  }
  const identity = { flags: runFlags, argv: allWords, startedAt: new Date(), suite: COMPARE_SUITE };
  const manifest = await manifestOf(config, identity);
  const stored = baseline.machines[machineKind()];
  const problem = (text: string): Reason => ({ exit: EXIT.provedNothing, subject: null, text });
  if (stored === undefined) {
    const others = Object.keys(baseline.machines).join('; ') || 'none';
    const text = `${file} has no runs for this machine type; ${UPDATE} adds them. This machine: ${machineKind()}. In the file: ${others}`;
    const kept = { manifest, seed: '0', runs: [] };
    return { plan: planFor('the baseline'), kept, problems: [problem(text)] };
  }
  refuseUnequal([stored.manifest, manifest], flags.force === true);
  const [{ name, title }] = metrics;
  const runs = await addMissingValues(stored.runs, metrics);
  const usable = runs.filter(({ values }) => typeof values[name] === 'number');
  const text = `${file} has ${usable.length} runs with ${title}, and a comparison needs ${PAIRS_MIN}; ${UPDATE} records new ones`;
  return {
    plan: planFor(`the baseline of ${stored.manifest.startedAt.slice(0, 10)}`),
    kept: { ...stored, runs: usable },
    problems: usable.length < PAIRS_MIN ? [problem(text)] : [],
  };
}

/** Reads metrics that the baseline lacks from its run directories, if they still exist. */
async function addMissingValues(
  runs: readonly MeasuredRun[],
  metrics: readonly ComparedMetric[],
): Promise<readonly MeasuredRun[]> {
  const completed: MeasuredRun[] = [];
  for (const run of runs) {
    const { directory, values, operations, variant, pair } = run;
    const isComplete = operations !== undefined && metrics.every(({ name }) => name in values);
    const isReadable = directory !== null && existsSync(runPaths(directory).manifest);
    const read =
      isComplete || !isReadable
        ? run
        : await readMeasuredRun(directory, { variant, pair }, metrics);
    completed.push({ ...read, ...run, values: { ...read.values, ...values } });
  }
  return completed;
}

/** Performs the baseline runs and stores those that passed in the file. */
export async function recordBaseline(options: {
  readonly file: string;
  readonly request: CompareRequest;
  readonly plan: ComparisonPlan;
  readonly maxTime: PairsParts['maxTime'];
  readonly view: ComparisonView;
}): Promise<ExitCode> {
  const { file, request, plan, maxTime, view } = options;
  const { flags, readRunWords, perform = runVerb } = request;
  using signals = onSignals(ON_SIGNAL, (text) => view.say(text));
  const seed = flags.seed ?? String(randomInt(1_000_000_000));
  const startedAt = new Date();
  const { allWords: words, config } = plan.variants[0];
  const identity = { flags: readRunWords(words), argv: words, startedAt, suite: COMPARE_SUITE };
  const manifest = await manifestOf(config, identity);
  const place = { resultsDir: flags.resultsDir, seed, startedAt };
  const { folders } = await createComparisonDir(place, ['baseline', 'now']);
  const runs: MeasuredRun[] = [];
  const endMs = performance.now() + maxTime.ns / 1e6;
  while (runs.length < RUNS_KEPT && (runs.length === 0 || performance.now() < endMs)) {
    const pair = runs.length + 1;
    const run = await doRun({
      place: { variant: 0, pair },
      words,
      seed: runsOfPair(seed, pair)[0]?.seed ?? seed,
      resultsDir: folders[0],
      metrics: plan.metrics,
      readRunWords,
      perform,
      signals,
      view: view.ofRun(`run ${pair} of ${RUNS_KEPT}`),
    });
    if (signals.exit === undefined || outranksInterruption(run)) runs.push(run);
    if (signals.exit !== undefined || !isMeasured(run)) break;
  }
  const outcome = decideOutcome(
    runs.map((run) => ({ ...run, subject: 'the new baseline' })),
    interruption(signals.exit),
  );
  const isComplete = signals.exit === undefined && runs.every(isMeasured);
  const passed = isComplete ? runs.filter(({ exit }) => exit === EXIT.pass) : [];
  return await publish(outcome, [
    async () => {
      if (passed.length === 0) return;
      const known = readBaseline(file)?.machines;
      const machines = { ...known, [machineKind()]: { manifest, seed, runs: passed } };
      await writeJson(file, { schema: 1, machines } satisfies BaselineFile);
      process.stdout.write(describeRecorded(file, passed.length));
    },
    () => void process.stdout.write(outcomeText(outcome)),
  ]);
}

function describeRecorded(file: string, count: number): string {
  const next =
    count < PAIRS_MIN
      ? `warning: a comparison needs ${PAIRS_MIN} runs and would end with exit code 5; repeat with ${UPDATE} and a longer --max-time`
      : 'run the same command again to compare with this baseline';
  const runs = count === 1 ? '1 run is' : `${count} runs are`;
  return `${runs} now the baseline of this kind of machine: ${file}\n${next}\n`;
}
