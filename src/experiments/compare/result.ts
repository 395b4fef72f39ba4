import type { ComparisonMethod } from './method.ts';
import { formatErrorSummary } from '../../analysis/statistics/operation-counts.ts';
import { INTERVAL_SAMPLES_MIN } from '../../analysis/statistics/center.ts';
import { assertNever } from '../../lib/assert.ts';
import {
  classifyComparison,
  describeMetricComparison,
  formatMetricValue,
  toChange,
} from './answer.ts';
import {
  type MetricComparisonSet,
  type MeasuredRun,
  type MetricComparison,
  runsOfVariant,
  describeTestedSubjects,
} from './comparison-report.ts';
import {
  countViolations,
  describeViolationCounts,
  describeHigherErrorRate,
  findDisqualifyingReason,
} from './correctness.ts';
import { failsMoreOften, sumOperations } from './error-rate.ts';
import {
  describeTradeOff,
  findSignificantMetrics,
  findTradeOff,
  listDifferences,
  NAMED_METRICS_MAX,
  type TradeOff,
} from './trade-off.ts';
import { KNEE_LIMIT_TEXTS } from '../../report/bench.ts';
import {
  type Confirmation,
  CONFIRMATION_SECONDS,
  describeLongRunPrice,
  describeLongRuns,
  findLeader,
} from './confirmation.ts';
import { describeCoverage, findTypicalCoverage } from './coverage.ts';
import { describePromiseDifferences, findPromise } from './promises.ts';
import { plural } from '../../lib/text.ts';
import { describeGainAndPrice, invertChange } from './decision.ts';
import { describeLowerBounds, describeSmallLoad, listLoadWarnings } from './load-text.ts';

export type StopReason =
  /** The result is conclusive. */
  | { readonly type: 'known' }
  /** The pair limit was reached: the difference is too small, or the runs vary too much. */
  | { readonly type: 'too-many' }
  | { readonly type: 'time'; readonly maxTime: string }
  | { readonly type: 'interrupted' }
  /** All stored runs were used. */
  | { readonly type: 'all-read' }
  /** Stored benchmarks were compared. `errorsOf` names the load to which the error rates are limited. */
  | {
      readonly type: 'benchmarks';
      readonly loads: number;
      readonly errorsOf: string | undefined;
      /** The loads whose throughput the load generator has limited in some repetition. */
      readonly generatorLimited?: readonly string[];
    }
  /** The runs of this variant keep failing. */
  | { readonly type: 'failed'; readonly variant: number };

/** The source of independent samples: a fresh cluster, or an interval on a cluster that keeps running. */
export type SamplingUnit = 'cluster' | 'time-block';

export interface ComparisonResult {
  readonly method: ComparisonMethod;
  readonly unit: SamplingUnit;
  readonly names: readonly [string, string];
  readonly runs: readonly MeasuredRun[];
  readonly report: MetricComparisonSet;
  readonly precision: number;
  readonly ending: StopReason;
  /** The mean duration of a pair; undefined if no pair was run. */
  readonly pairNs: number | undefined;
  /** Present if the pairs had a winner that long runs can check. */
  readonly confirmation?: Confirmation;
  readonly warnings?: readonly string[];
  /** The seed from which those of the pairs derive. Absent if stored runs are compared. */
  readonly seed?: string;
}

export function describeResult(result: ComparisonResult): {
  readonly headline: string;
  readonly ending: string;
  readonly correctness: readonly string[];
  readonly errors: readonly string[];
  readonly programs: readonly string[];
  readonly disturbances: readonly string[];
  readonly method: readonly string[];
} {
  const { names, runs } = result;
  const [base, other] = names;
  const perVariant = (describe: (variant: number) => string | undefined): readonly string[] =>
    names.flatMap((name, variant) => {
      const text = describe(variant);
      return text === undefined || text === '' ? [] : [`${name}: ${text}`];
    });
  const subjectsOf = (variant: number): readonly string[] =>
    describeTestedSubjects(runsOfVariant(runs, variant), result.seed);
  const subjects = describeTestedSubjects(runs, result.seed);
  const isShared = [0, 1]
    .map(subjectsOf)
    .every(({ length }) => [0, subjects.length].includes(length));
  return {
    headline: `${other} against ${base}: ${describeVerdict(result)}`,
    ending: describeStopReason(result),
    disturbances: describeDisturbances(result),
    method: describeMethod(result),
    correctness: perVariant((variant) => describeViolationCounts(countViolations(runs, variant))),
    errors: perVariant((variant) =>
      formatErrorSummary(sumOperations(runsOfVariant(runs, variant))),
    ),
    programs: isShared ? subjects : perVariant((variant) => subjectsOf(variant).join('; ')),
  };
}

const METHOD_DESCRIPTIONS: Readonly<Record<ComparisonMethod, string>> = {
  simultaneous:
    'both variants ran at once; median latency is the geometric mean over the operation types',
  sequential: 'the variants ran one after the other',
};

export function describeMethod({
  method,
  unit,
}: Pick<ComparisonResult, 'method' | 'unit'>): readonly string[] {
  return [
    `method: ${method}; ${METHOD_DESCRIPTIONS[method]}`,
    ...(unit === 'cluster'
      ? []
      : [
          'the samples are blocks of time, so the result describes only these deployments, not their settings',
        ]),
  ];
}

function describeDisturbances({ names, runs, report }: ComparisonResult): readonly string[] {
  const { metric, estimates } = report.primary;
  const unsettled = new Set(runs.filter((run) => run.hasSettled === false).map(({ pair }) => pair));
  return [
    ...report.disturbed.map(({ run: { variant, pair, directory }, value }) => {
      const [found, typical] = [value, estimates[variant]].map((one) =>
        formatMetricValue(metric, one),
      );
      const where = directory === null ? '' : `: ${directory}`;
      return `disturbed run: ${names[variant] ?? ''}, pair ${pair}, ${metric.title} ${found} instead of about ${typical}${where}`;
    }),
    ...(unsettled.size === 0
      ? []
      : [
          `the throughput was still growing at the end of the warm-up in ${plural(unsettled.size, 'pair')}`,
        ]),
  ];
}

/** Formats the answer, followed by its trade-off and the other metrics that are significantly worse. */
export function describeVerdict(result: ComparisonResult): string {
  const { primary } = result.report;
  const overruled = describeOverruledAnswer(result);
  const tradeOff = overruled === undefined ? findQualifiedTradeOff(result) : undefined;
  // A trade-off names the side on which the primary metric is not.
  const isNamed = tradeOff !== undefined && !tradeOff.worse.includes(primary);
  const worse = isNamed ? [] : listOtherWorseMetrics(result);
  return [
    overruled ?? describeAnswer(result, result.pairNs),
    ...(tradeOff === undefined ? [] : [describeTradeOff(tradeOff, primary)]),
    ...(worse.length === 0 ? [] : [`significantly worse in ${listDifferences(worse, primary)}`]),
  ].join('; ');
}

/** A disqualification or a higher error rate replaces the answer of the primary metric. */
function describeOverruledAnswer(result: ComparisonResult): string | undefined {
  const { primary } = result.report;
  const veto = findDisqualifiedWinner(result, primary);
  if (veto !== undefined)
    return `${result.names[veto.variant]} leads in ${primary.metric.title}, but is disqualified: ${veto.why}`;
  const errors =
    classifyComparison(primary) === 'worse' ? undefined : describeErrorRegression(result);
  return errors && `worse: ${errors}`;
}

/** Formats the answer of the primary metric, with the reason why its estimate decides nothing. */
export function describeAnswer(result: ComparisonResult, pairNs?: number): string {
  const { names, report, confirmation } = result;
  const answer = describeMetricComparison(report.primary, pairNs);
  const { doubt } = report.primary;
  if (doubt?.type === 'lower-bound')
    return `${answer}; the knee of ${names[doubt.variant]} is a lower bound, because ${KNEE_LIMIT_TEXTS[doubt.limitedBy]}`;
  if (confirmation?.type !== 'disagrees') return answer;
  return `${answer}; the runs of ${CONFIRMATION_SECONDS} s disagree: ${describeLongRuns(confirmation, report.primary, names)}`;
}

/** Returns the secondary metrics in which the second variant is significantly worse than a valid reference. */
export function listOtherWorseMetrics(result: ComparisonResult): readonly MetricComparison[] {
  return findSignificantMetrics(result.report).worse.filter(
    (one) => one !== result.report.primary && findDisqualifiedWinner(result, one) === undefined,
  );
}

/** Names the best variant with its gain and its price, and states the limits of the answer. */
export function describeDecision(result: ComparisonResult): readonly string[] {
  const { names, runs, report } = result;
  const leader = findLeader(report.primary);
  const winner = findDisqualifiedWinner(result, report.primary) ? undefined : leader;
  const worse = listOtherWorseMetrics(result);
  const variants = names.map((name, i) => ({ name, promise: findPromise(runsOfVariant(runs, i)) }));
  return [
    ...(leader === undefined ? describeOpenResult(result) : []),
    ...(winner === undefined ? [] : [describeWinner(result, winner)]),
    ...(worse.length > NAMED_METRICS_MAX
      ? [
          `${names[1]} is significantly worse in ${listDifferences(worse, report.primary, Infinity)}.`,
        ]
      : []),
    ...(report.primary.doubt === undefined ? describeLowerBounds(names, runs) : []),
    ...describePromiseDifferences(variants, winner === undefined ? undefined : names[winner]),
    // A disqualification does not depend on the length of the runs.
    ...(leader === winner ? describeCoveredTime(result) : []),
  ];
}

function describeOpenResult({ names, runs, report }: ComparisonResult): readonly string[] {
  const sides = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  const vetoes = sides.flatMap((own, i) => {
    const why = findDisqualifyingReason(own, sides.toSpliced(i, 1));
    return why === undefined ? [] : `${names[i]} is disqualified: ${why}.`;
  });
  const isSame = classifyComparison(report.primary) === 'no difference';
  return [...vetoes, ...(isSame ? describeSmallLoad(runs) : [])];
}

function describeWinner({ names, runs, report }: ComparisonResult, winner: 0 | 1): string {
  const changes = [report.primary, ...report.others].map(toChange);
  const gain = describeGainAndPrice(
    names[1 - winner] ?? '',
    winner === 1 ? changes : changes.map(invertChange),
    [runsOfVariant(runs, winner), runsOfVariant(runs, 1 - winner)],
  );
  return `Best: ${names[winner]}, with ${gain}`;
}

function describeCoveredTime(result: ComparisonResult): readonly string[] {
  const { names, runs, report, confirmation, unit } = result;
  if (confirmation?.type === 'agrees') {
    const figures = describeLongRuns(confirmation, report.primary, names);
    return [
      `Confirmed by one run of ${CONFIRMATION_SECONDS} s each: ${figures}.`,
      ...describeLongRunPrice(confirmation, report, names),
    ];
  }
  const remedy = {
    disagrees: `--duration ${CONFIRMATION_SECONDS}s bases the estimate on long runs`,
    unfinished: 'the confirmation by long runs was interrupted',
    'no-time': `--max-time 5m allows a confirmation by runs of ${CONFIRMATION_SECONDS} s`,
  };
  return describeCoverage(
    findTypicalCoverage(runs),
    unit === 'cluster',
    confirmation && remedy[confirmation.type],
  );
}

/** A disqualified variant is not better in any metric, so it offers no trade-off. */
export function findQualifiedTradeOff(result: ComparisonResult): TradeOff | undefined {
  const tradeOff = findTradeOff(result.report);
  const metrics = Object.values(tradeOff ?? {}).flat();
  return metrics.some((one) => findDisqualifiedWinner(result, one)) ? undefined : tradeOff;
}

/** The variance of an error rate cannot be estimated from fewer runs. */
const RUNS_TO_COMPARE_ERRORS_MIN = 3;

/** Returns `operations fail more often (60 % against 0 %)` if the second variant's do. */
export function describeErrorRegression({ runs }: ComparisonResult): string | undefined {
  const [base, other] = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  const hasEnoughRuns = Math.min(base.length, other.length) >= RUNS_TO_COMPARE_ERRORS_MIN;
  if (!hasEnoughRuns || !failsMoreOften(other, base)) return undefined;
  return `operations ${describeHigherErrorRate(other, base)}`;
}

export function findDisqualifiedWinner(
  { runs }: ComparisonResult,
  one: MetricComparison,
): { readonly variant: 0 | 1; readonly why: string } | undefined {
  const variant = findLeader(one);
  if (variant === undefined) return undefined;
  const why = findDisqualifyingReason(runsOfVariant(runs, variant), [
    runsOfVariant(runs, 1 - variant),
  ]);
  return why === undefined ? undefined : { variant, why };
}

function describeStopReason(result: ComparisonResult): string {
  const { ending, report, precision, names, unit, confirmation } = result;
  const { pairs } = report.primary.comparison;
  const counted = `${plural(pairs, 'pair')} of ${unit === 'cluster' ? 'runs' : 'time blocks'}`;
  switch (ending.type) {
    case 'known':
      if (report.primary.doubt !== undefined) return `undecided after ${counted}`;
      return `conclusive after ${counted} (--precision ${100 * precision}%)`;
    case 'too-many':
      return `inconclusive after ${counted}: try a larger --precision or a longer --duration`;
    case 'time':
      return `time limit reached after ${counted}${confirmation?.runs.length ? ' and the long runs' : ''} (--max-time ${ending.maxTime})`;
    case 'interrupted':
      return `interrupted after ${counted}`;
    case 'all-read':
      return pairs === 1
        ? 'only one run of each variant: more runs are needed'
        : `compared all ${counted}`;
    case 'benchmarks':
      return [
        report.primary.comparison.low === null &&
          `an interval needs a value from every repetition, and ${INTERVAL_SAMPLES_MIN} repetitions on each side (gong bench --repeat)`,
        ending.loads > 1 && `the worst of ${ending.loads} measurements decides`,
        ending.errorsOf !== undefined && `the error rates are those of ${ending.errorsOf}`,
        ending.generatorLimited !== undefined &&
          `the load generator limited ${ending.generatorLimited.join(' and ')}, which can hide a difference`,
        'the difference includes any change in the load of the machine between the benchmarks',
      ]
        .filter((part) => part !== false)
        .join('; ');
    case 'failed':
      return `stopped after ${counted}: the runs of ${names[ending.variant] ?? ''} keep failing`;
    default:
      return assertNever(ending);
  }
}

/** Returns the lines that every report format prints below the metrics. */
export function listDetailLines(result: ComparisonResult): readonly string[] {
  const { errors, correctness, disturbances, programs, method, ending } = describeResult(result);
  const warnings = [...(result.warnings ?? []), ...listLoadWarnings(result.names, result.runs)].map(
    (text) => `Warning: ${text}.`,
  );
  return [...warnings, ...errors, ...correctness, ...disturbances, ...programs, ...method, ending];
}
