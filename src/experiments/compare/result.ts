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
import { describeTradeOff, findTradeOff, type TradeOff } from './trade-off.ts';
import { plural } from '../../lib/text.ts';
import { describeGainAndPrice, invertChange } from './decision.ts';
import { describeSmallLoad, listLoadWarnings } from './load-text.ts';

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

/** Formats the answer, taking disqualifications, error rates and trade-offs into account. */
export function describeVerdict(result: ComparisonResult): string {
  const { names, report, pairNs } = result;
  const { primary } = report;
  const veto = findDisqualifiedWinner(result, primary);
  if (veto !== undefined) {
    return `${names[veto.variant]} leads in ${primary.metric.title}, but is disqualified: ${veto.why}`;
  }
  const errors =
    classifyComparison(primary) === 'worse' ? undefined : describeErrorRegression(result);
  if (errors !== undefined) return `worse: ${errors}`;
  const answer = describeMetricComparison(primary, pairNs);
  const tradeOff = findQualifiedTradeOff(result);
  return tradeOff === undefined ? answer : `${answer}; ${describeTradeOff(tradeOff, primary)}`;
}

/** Names the best variant with its gain and its price, or else the limit of "no difference". */
export function describeDecision(result: ComparisonResult): readonly string[] {
  const { names, runs, report } = result;
  const answer = classifyComparison(report.primary);
  const sides = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  if (answer === 'no difference' || answer === 'cannot tell') {
    const vetoes = sides.flatMap((own, i) => {
      const why = findDisqualifyingReason(own, sides.toSpliced(i, 1));
      return why === undefined ? [] : `${names[i]} is disqualified: ${why}.`;
    });
    return [...vetoes, ...(answer === 'no difference' ? describeSmallLoad(runs) : [])];
  }
  if (findDisqualifiedWinner(result, report.primary)) return [];
  const changes = [report.primary, ...report.others].map(toChange);
  return answer === 'better'
    ? [`Best: ${names[1]}, with ${describeGainAndPrice(names[0], changes, sides.toReversed())}`]
    : [
        `Best: ${names[0]}, with ${describeGainAndPrice(names[1], changes.map(invertChange), sides)}`,
      ];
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
  const answer = classifyComparison(one);
  if (answer !== 'better' && answer !== 'worse') return undefined;
  const variant = answer === 'better' ? 1 : 0;
  const why = findDisqualifyingReason(runsOfVariant(runs, variant), [
    runsOfVariant(runs, 1 - variant),
  ]);
  return why === undefined ? undefined : { variant, why };
}

function describeStopReason({ ending, report, precision, names, unit }: ComparisonResult): string {
  const { pairs } = report.primary.comparison;
  const counted = `${plural(pairs, 'pair')} of ${unit === 'cluster' ? 'runs' : 'time blocks'}`;
  switch (ending.type) {
    case 'known':
      return `conclusive after ${counted} (--precision ${100 * precision}%)`;
    case 'too-many':
      return `inconclusive after ${counted}: try a larger --precision or a longer --duration`;
    case 'time':
      return `time limit reached after ${counted} (--max-time ${ending.maxTime})`;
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
