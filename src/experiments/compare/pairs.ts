import {
  compareRuns,
  hasMetricValues,
  type MeasuredRun,
  runsOfVariant,
} from './comparison-report.ts';
import { planRunPair, type SeriesRunner } from './series.ts';
import { type ComparisonResult, describeVerdict, type StopReason } from './result.ts';
import type { ComparisonPlan } from './plan.ts';
import type { BaselineRuns } from './baseline-file.ts';

/** A comparison stops after this many failed runs of a variant, or if its first run fails. */
const FAILED_RUNS_MAX = 3;

export interface ComparisonOptions {
  readonly plan: ComparisonPlan;
  readonly precision: number;
  readonly maxTime: { readonly text: string; readonly ns: number };
  /** Stored runs of the first variant. If present, only the second variant is run. */
  readonly baseline?: BaselineRuns | undefined;
}

/** Runs pairs until the result is conclusive, the time is up, or a variant keeps failing. */
export async function runPairsUntilConclusive(
  series: SeriesRunner,
  { plan, precision, maxTime, baseline }: ComparisonOptions,
  { seed, folders }: { readonly seed: string; readonly folders: readonly [string, string] },
): Promise<ComparisonResult> {
  const { signals, view } = series;
  const [base, other] = plan.variants;
  const runs: MeasuredRun[] = [];
  const beganMs = performance.now();
  const elapsedNs = (): number => (performance.now() - beganMs) * 1e6;
  let report = compareRuns(runs, plan.metrics, precision);
  let pairNs: number | undefined;
  const ended = (ending: StopReason): ComparisonResult => {
    const names = [base.name, other.name] as const;
    return { names, runs, report, precision, ending, pairNs };
  };
  for (let pair = 1; ; pair++) {
    if (pair > (baseline?.runs.length ?? Infinity)) return ended({ type: 'all-read' });
    const known = baseline?.runs[pair - 1];
    // A baseline omits runs that did not pass, so its pair numbers may have gaps.
    for (const planned of planRunPair(seed, known?.pair ?? pair)) {
      if (signals.exit !== undefined) return ended({ type: 'interrupted' });
      if (known !== undefined && planned.variant === 0) {
        runs.push({ ...known, pair });
        continue;
      }
      const { variant } = planned;
      const template = plan.variants[variant];
      const title = `pair ${pair}  ${template.name}`;
      const resultsDir = folders[variant];
      const run = await series.measureRun(template, { ...planned, pair, resultsDir, title });
      if (series.shouldKeepRun(run)) runs.push(run);
      if (signals.exit !== undefined) return ended({ type: 'interrupted' });
      if (variantKeepsFailing(runs, variant)) return ended({ type: 'failed', variant });
    }
    report = compareRuns(runs, plan.metrics, precision);
    pairNs = elapsedNs() / pair;
    view.print(`pair ${pair}  ${describeVerdict(ended({ type: 'known' }))}\n`);
    const { isDone, answer } = report.primary.comparison;
    if (isDone) return ended({ type: answer === 'unknown' ? 'too-many' : 'known' });
    if (elapsedNs() >= maxTime.ns) return ended({ type: 'time', maxTime: maxTime.text });
  }
}

function variantKeepsFailing(runs: readonly MeasuredRun[], variant: number): boolean {
  const variantRuns = runsOfVariant(runs, variant);
  const failed = variantRuns.filter((run) => !hasMetricValues(run));
  return failed.length >= FAILED_RUNS_MAX || failed.length === variantRuns.length;
}
