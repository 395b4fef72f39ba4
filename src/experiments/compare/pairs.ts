import { basename, join } from 'node:path';
import {
  compareRuns,
  hasMetricValues,
  type MeasuredRun,
  runsOfVariant,
  withDoubt,
} from './comparison-report.ts';
import { planRunPair, type SeriesRunner, type SeriesRunSpec } from './series.ts';
import {
  type ComparisonResult,
  describeVerdict,
  findDisqualifiedWinner,
  type StopReason,
} from './result.ts';
import {
  ALWAYS_CONFIRMING_MAX_TIME_NS,
  CONFIRMATION_DIRECTORY,
  CONFIRMATION_SECONDS,
  findExtraTimeNs,
  findLeader,
  judgeLongRuns,
  lengthenRuns,
} from './confirmation.ts';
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

export type PairRunner = Pick<
  SeriesRunner,
  'control' | 'measureRun' | 'measureSimultaneously' | 'shouldKeepRun'
>;

interface PairLocation {
  readonly seed: string;
  /** The directory of the comparison. */
  readonly root: string;
  /** The results directory of each variant. */
  readonly folders: readonly [string, string];
}

/**
 * Runs pairs until the result is conclusive, the time is up, or a variant keeps failing. A winner is
 * then confirmed by long runs, if the time allows.
 */
export async function runPairsUntilConclusive(
  series: PairRunner,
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
  // The stored runs of a baseline cannot be repeated.
  const extraNs = baseline === undefined ? findExtraTimeNs(plan.variants) : 0;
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
    const { primary } = result.report;
    const { isDone, answer } = primary.comparison;
    const needsLongRuns =
      extraNs > 0 &&
      findLeader(primary) !== undefined &&
      findDisqualifiedWinner(result, primary) === undefined;
    const spareNs = maxTime.ns - elapsedNs() - (pairNs + extraNs);
    const confirms = needsLongRuns && (spareNs >= 0 || maxTime.ns >= ALWAYS_CONFIRMING_MAX_TIME_NS);
    // A more precise estimate is worth less than the confirmation that it would crowd out.
    const isTimeUp = elapsedNs() >= maxTime.ns || (confirms && spareNs < pairNs);
    if (!isTimeUp && (!isDone || isTradeOffSuspected(result.report))) continue;
    if (isDone && answer === 'unknown' && primary.doubt === undefined)
      return ended({ type: 'too-many' });
    const final = isDone ? result : ended({ type: 'time', maxTime: maxTime.text });
    if (confirms) return confirmWinner(series, options, location, final);
    return needsLongRuns ? { ...final, confirmation: { type: 'no-time', runs: [] } } : final;
  }
}

async function confirmWinner(
  series: PairRunner,
  options: ComparisonOptions,
  location: PairLocation,
  result: ComparisonResult,
): Promise<ComparisonResult> {
  const { control } = series;
  const { names, report } = result;
  const [base, other] = options.plan.variants;
  const plan = { ...options.plan, variants: [lengthenRuns(base), lengthenRuns(other)] as const };
  // The directory of a variant holds only runs that can be compared again.
  const move = (folder: string): string =>
    join(location.root, CONFIRMATION_DIRECTORY, basename(folder));
  const folders = [move(location.folders[0]), move(location.folders[1])] as const;
  const pair = result.runs.length / 2 + 1;
  sendNote(control, `pair ${pair}  confirming the winner with runs of ${CONFIRMATION_SECONDS} s\n`);
  const runs: MeasuredRun[] = [];
  for await (const finished of performPair(
    series,
    { ...options, plan },
    { ...location, folders },
    pair,
  )) {
    const kept = finished.filter((run) => series.shouldKeepRun(run));
    runs.push(...kept);
    await reportNewFindings(
      control,
      location.root,
      { names, runs: [...result.runs, ...runs] },
      kept,
    );
    if (control.signal.aborted)
      return {
        ...result,
        ending: { type: 'interrupted' },
        confirmation: { type: 'unfinished', runs },
      };
  }
  const confirmation = judgeLongRuns(report.primary, runs, options.precision);
  if (confirmation.type === 'agrees') return { ...result, confirmation };
  const primary = withDoubt(report.primary, { type: 'unconfirmed' });
  return { ...result, report: { ...report, primary }, confirmation };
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
  series: PairRunner,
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
