import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { MeasuredRun } from '../../compare/comparison-report.ts';
import { usualMetrics } from '../../compare/metrics.ts';
import { runsOfPair } from '../../compare/order.ts';
import { machineKind } from '../../rundir/machine.ts';
import { readAsUtf8 } from '../../rundir/text-file.ts';
import type { Manifest } from '../../rundir/manifest.ts';
import { COMPARE_SUITE, createComparisonDir } from '../../rundir/run-dir.ts';
import { writeJson } from '../../rundir/whole-file.ts';
import { type ExitCode, worstExit } from '../exit-codes.ts';
import { usageError } from '../failure-message.ts';
import { readRunConfig } from '../run/config.ts';
import { manifestOf } from '../run/manifest-of.ts';
import { onSignals } from '../signals.ts';
import type { CompareRequest } from './compare.ts';
import { doRun } from './do-run.ts';
import { exitsOfRuns } from './exit.ts';
import { type ComparisonView, ON_SIGNAL } from './live.ts';
import type { PairsParts } from './pairs.ts';
import { type ComparisonPlan, metricsWith, wordsOfRuns } from './plan.ts';
import { refuseUnequal } from './refuse-unequal.ts';

/** As many pairs as tell a small difference, as a rule. */
const RUNS_KEPT = 50;

/** Runs of one machine, to be compared with later ones. */
export interface KeptRuns {
  /** Of the first run: what load it had, and which versions. */
  readonly manifest: Manifest;
  /** Later runs get the same operations and faults. */
  readonly seed: string;
  readonly runs: readonly MeasuredRun[];
}

interface BaselineFile {
  readonly schema: 1;
  /** By the kind of machine. */
  readonly machines: Readonly<Record<string, KeptRuns>>;
}

/**
 * Plans a comparison with what the file keeps for this kind of machine; `kept` is undefined where it keeps nothing yet.
 *
 * @throws UserError (`usage`) for whatever `gong run` refuses, and for runs that are not comparable
 */
export async function planWithBaseline(
  file: string,
  { flags, words, readRunWords }: CompareRequest,
): Promise<{ readonly plan: ComparisonPlan; readonly kept: KeptRuns | undefined }> {
  if (flags.variant.length > 0) {
    throw usageError({
      code: 'GONG-E351',
      what: '--baseline does not go with --variant',
      why: 'the runs that the file keeps are the other variant',
      fix: 'leave one of the two out; settings are passed with --set',
    });
  }
  const allWords = [...wordsOfRuns(flags, words), ...flags.set.flatMap((pair) => ['--set', pair])];
  const runFlags = { ...readRunWords(allWords), seed: '0' };
  const config = await readRunConfig(runFlags);
  const kept = readBaseline(file).machines[machineKind()];
  if (kept !== undefined) {
    const manifest = await manifestOf(config, {
      flags: runFlags,
      argv: allWords,
      startedAt: new Date(),
      suite: COMPARE_SUITE,
    });
    refuseUnequal([kept.manifest, manifest], flags.force === true);
  }
  const usual = usualMetrics(config.plan.length > 0);
  const metrics = metricsWith(flags.metric, usual, config.workload.functions);
  const day = kept?.manifest.startedAt.slice(0, 10);
  const base = day === undefined ? 'a baseline to be kept' : `the baseline of ${day}`;
  const variants = [base, 'now'].map((name) => ({ name, words: [], allWords, config }));
  const [first, second] = variants;
  if (first === undefined || second === undefined) throw new Error('there are two');
  return { plan: { variants: [first, second], metrics }, kept };
}

/** Does the runs that later ones will be compared with, and adds them to the file. */
export async function keepBaseline(parts: {
  readonly file: string;
  readonly request: CompareRequest;
  readonly plan: ComparisonPlan;
  readonly maxTime: PairsParts['maxTime'];
  readonly view: ComparisonView;
}): Promise<ExitCode> {
  const { file, request, plan, maxTime, view } = parts;
  const { flags, readRunWords } = request;
  using signals = onSignals(ON_SIGNAL, (text) => view.say(text));
  const seed = flags.seed ?? String(randomInt(1_000_000_000));
  const place = { resultsDir: flags.resultsDir, seed, startedAt: new Date() };
  const { folders } = await createComparisonDir(place, ['baseline', 'now']);
  const { allWords: words, config } = plan.variants[0];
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
      signals,
      view: view.ofRun(`run ${pair} of ${RUNS_KEPT}`),
    });
    if (signals.exit !== undefined) return worstExit([signals.exit, ...exitsOfRuns(runs)]);
    runs.push(run);
    if (Object.keys(run.values).length === 0) return worstExit(exitsOfRuns(runs));
  }
  const known = readBaseline(file);
  const manifest = await manifestOf(config, {
    flags: readRunWords(words),
    argv: words,
    startedAt: place.startedAt,
    suite: COMPARE_SUITE,
  });
  const machines = { ...known.machines, [machineKind()]: { manifest, seed, runs } };
  await writeJson(file, { schema: 1, machines } satisfies BaselineFile);
  process.stdout.write(
    `${runs.length} runs are the baseline of this kind of machine now: ${file}\n` +
      'the same command compares with them from now on\n',
  );
  return worstExit(exitsOfRuns(runs));
}

/** @throws UserError (`usage`, GONG-E352) for a file that is something else */
function readBaseline(file: string): BaselineFile {
  if (!existsSync(file)) return { schema: 1, machines: {} };
  let why = 'it has no "machines" of schema 1';
  try {
    const found: unknown = JSON.parse(readAsUtf8(file).toString());
    const isBaseline = typeof found === 'object' && found !== null && 'machines' in found;
    if (isBaseline && 'schema' in found && found.schema === 1) return found as BaselineFile;
  } catch (error) {
    why = error instanceof Error ? error.message : String(error);
  }
  throw usageError({
    code: 'GONG-E352',
    what: `${file} is no baseline`,
    why,
    fix: 'name a file that --baseline has written, or one that is not there yet',
  });
}
