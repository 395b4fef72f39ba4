import { compareRuns, isMeasured, type MeasuredRun, runsOfVariant } from './comparison-report.ts';
import { runsOfPair } from './order.ts';
import { type ComparisonResult, describeVerdict, type Ending } from './result.ts';
import type { Signals } from '../../lib/processes/signals.ts';
import { doRun, outranksInterruption, type RunToDo } from './do-run.ts';
import type { ComparisonView } from './live.ts';
import type { ComparisonPlan } from './plan.ts';

/** A comparison stops after this many failed runs of a variant, or if its first run fails. */
const FAILED_MAX = 3;

export interface PairsParts extends Pick<RunToDo, 'readRunWords' | 'perform'> {
  readonly plan: ComparisonPlan;
  readonly seed: string;
  readonly precision: number;
  readonly maxTime: { readonly text: string; readonly ns: number };
  /** The results directory of each variant. */
  readonly folders: readonly [string, string];
  /** Stored runs of the first variant. If present, only the second variant is run. */
  readonly kept?: readonly MeasuredRun[];
  readonly signals: Signals;
  readonly view: ComparisonView;
}

/** Runs pairs until the result is conclusive, the time is up, or a variant keeps failing. */
export async function comparePairsOfRuns(parts: PairsParts): Promise<ComparisonResult> {
  const { plan, precision, maxTime, seed, signals, view } = parts;
  const [base, other] = plan.variants;
  const runs: MeasuredRun[] = [];
  const beganMs = performance.now();
  const elapsedNs = (): number => (performance.now() - beganMs) * 1e6;
  let report = compareRuns(runs, plan.metrics, precision);
  let pairNs: number | undefined;
  const ended = (ending: Ending): ComparisonResult => {
    const names = [base.name, other.name] as const;
    return { names, runs, report, precision, ending, pairNs };
  };
  for (let pair = 1; ; pair++) {
    if (pair > (parts.kept?.length ?? Infinity)) return ended({ type: 'all-read' });
    const known = parts.kept?.[pair - 1];
    // A baseline omits runs that did not pass, so its pair numbers may have gaps.
    for (const planned of runsOfPair(seed, known?.pair ?? pair)) {
      if (signals.exit !== undefined) return ended({ type: 'interrupted' });
      if (known !== undefined && planned.variant === 0) {
        runs.push({ ...known, pair });
        continue;
      }
      const { name, allWords } = plan.variants[planned.variant];
      const run = await doRun({
        place: { variant: planned.variant, pair },
        words: allWords,
        seed: planned.seed,
        resultsDir: parts.folders[planned.variant],
        metrics: plan.metrics,
        readRunWords: parts.readRunWords,
        perform: parts.perform,
        signals,
        view: view.ofRun(`pair ${pair}  ${name}`),
      });
      if (signals.exit === undefined || outranksInterruption(run)) runs.push(run);
      if (signals.exit !== undefined) return ended({ type: 'interrupted' });
      if (isHopeless(runs, planned.variant)) {
        return ended({ type: 'failed', variant: planned.variant });
      }
    }
    report = compareRuns(runs, plan.metrics, precision);
    pairNs = elapsedNs() / pair;
    view.say(`pair ${pair}  ${describeVerdict(ended({ type: 'known' }))}\n`);
    const { isDone, answer } = report.primary.comparison;
    if (isDone) return ended({ type: answer === 'unknown' ? 'too-many' : 'known' });
    if (elapsedNs() >= maxTime.ns) return ended({ type: 'time', maxTime: maxTime.text });
  }
}

function isHopeless(runs: readonly MeasuredRun[], variant: number): boolean {
  const its = runsOfVariant(runs, variant);
  const failed = its.filter((run) => !isMeasured(run));
  return failed.length >= FAILED_MAX || failed.length === its.length;
}
