import {
  compareRuns,
  hasMetricValues,
  type MeasuredRun,
  runsOfVariant,
} from './comparison-report.ts';
import { planRunPair, type SeriesRunner, type SeriesRunSpec } from './series.ts';
import { type ComparisonResult, describeVerdict, type StopReason } from './result.ts';
import type { ComparisonPlan } from './plan.ts';
import { isTradeOffSuspected } from './trade-off.ts';
import type { BaselineRuns } from './baseline-file.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { exitCodeName } from '../../report/index.ts';
import { sanitizeLine } from '../../report/markdown.ts';
import { decideOutcome, hasExcusedViolations } from '../outcome/outcome.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import { type ExperimentControl, sendNote } from '../control.ts';

/** A comparison stops after this many failed runs of a variant, or if its first run fails. */
const FAILED_RUNS_MAX = 3;

export interface ComparisonOptions {
  readonly plan: ComparisonPlan;
  readonly precision: number;
  readonly maxTime: { readonly text: string; readonly ns: number };
  /** Stored runs of the first variant. If present, only the second variant is run. */
  readonly baseline?: BaselineRuns | undefined;
}

interface PairLocation {
  readonly seed: string;
  /** The directory of the comparison. */
  readonly root: string;
  /** The results directory of each variant. */
  readonly folders: readonly [string, string];
}

/** Runs pairs until the result is conclusive, the time is up, or a variant keeps failing. */
export async function runPairsUntilConclusive(
  series: SeriesRunner,
  options: ComparisonOptions,
  location: PairLocation,
): Promise<ComparisonResult> {
  const { plan, precision, maxTime, baseline } = options;
  const { control } = series;
  const [base, other] = plan.variants;
  const runs: MeasuredRun[] = [];
  const beganMs = performance.now();
  const elapsedNs = (): number => (performance.now() - beganMs) * 1e6;
  let pairNs: number | undefined;
  const ended = (ending: StopReason): ComparisonResult => ({
    names: [base.name, other.name],
    runs,
    report: compareRuns(runs, plan.metrics, precision),
    precision,
    ending,
    pairNs,
    method: plan.method,
    unit: plan.variants.some(({ config }) => !config.system.clusterKind.startsNodes)
      ? 'time-block'
      : 'cluster',
  });
  await markUnfinished(location.root, 'comparison');
  for (let pair = 1; ; pair++) {
    if (pair > (baseline?.runs.length ?? Infinity)) return ended({ type: 'all-read' });
    if (control.signal.aborted) return ended({ type: 'interrupted' });
    for await (const finished of performPair(series, options, location, pair)) {
      const kept = finished.filter((run) => series.shouldKeepRun(run));
      runs.push(...kept);
      await reportNewFindings(
        control,
        location.root,
        { names: [base.name, other.name], runs },
        kept,
      );
      if (control.signal.aborted) return ended({ type: 'interrupted' });
      const failing = finished.find(({ variant }) => variantKeepsFailing(runs, variant));
      if (failing !== undefined) return ended({ type: 'failed', variant: failing.variant });
    }
    pairNs = elapsedNs() / pair;
    const result = ended({ type: 'known' });
    sendNote(control, `pair ${pair}  ${describeVerdict(result)}\n`);
    const { isDone, answer } = result.report.primary.comparison;
    const isTimeUp = elapsedNs() >= maxTime.ns;
    if (isDone && (isTimeUp || !isTradeOffSuspected(result.report)))
      return answer === 'unknown' ? ended({ type: 'too-many' }) : result;
    if (isTimeUp) return ended({ type: 'time', maxTime: maxTime.text });
  }
}

/** Saves and prints the failures of runs that have just ended, so that a kill cannot lose them. */
export async function reportNewFindings(
  control: ExperimentControl,
  root: string,
  { names, runs }: { readonly names: readonly string[]; readonly runs: readonly MeasuredRun[] },
  added: readonly MeasuredRun[],
): Promise<void> {
  const failed = added.filter(({ exit }) => exit !== EXIT.pass);
  if (failed.length === 0 && !added.some(hasExcusedViolations)) return;
  const all = runs.map((run) => ({ ...run, subject: names[run.variant] ?? '' }));
  await markUnfinished(root, 'comparison', decideOutcome(all));
  for (const { variant, exit, why, directory } of failed) {
    const line = [`${exitCodeName(exit)} in ${names[variant]}`, why].filter(Boolean).join(': ');
    sendNote(
      control,
      `${sanitizeLine(line)}\n${directory === null ? '' : `  run: ${directory}\n`}`,
    );
  }
}

/** Yields the runs of a pair as they finish. */
async function* performPair(
  series: SeriesRunner,
  { plan, baseline }: ComparisonOptions,
  { seed, folders }: PairLocation,
  pair: number,
): AsyncGenerator<readonly MeasuredRun[]> {
  const known = baseline?.runs[pair - 1];
  // A baseline omits runs that did not pass, so its pair numbers may have gaps.
  const order = planRunPair(seed, known?.pair ?? pair);
  const specify = (planned: (typeof order)[number]): SeriesRunSpec => {
    const { variant } = planned;
    return { ...planned, pair, template: plan.variants[variant], resultsDir: folders[variant] };
  };
  if (plan.method === 'simultaneous') {
    const label = { title: `pair ${pair}` };
    yield await series.measureSimultaneously([specify(order[0]), specify(order[1])], label);
    return;
  }
  for (const planned of order) {
    const title = `pair ${pair}  ${plan.variants[planned.variant].name}`;
    const isKnown = known !== undefined && planned.variant === 0;
    yield [isKnown ? { ...known, pair } : await series.measureRun(specify(planned), { title })];
  }
}

function variantKeepsFailing(runs: readonly MeasuredRun[], variant: number): boolean {
  const variantRuns = runsOfVariant(runs, variant);
  const failed = variantRuns.filter((run) => !hasMetricValues(run));
  return failed.length >= FAILED_RUNS_MAX || failed.length === variantRuns.length;
}
