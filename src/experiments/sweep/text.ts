import { INTERVAL_SAMPLES_MIN } from '../../analysis/statistics/center.ts';
import { formatErrorSummary } from '../../analysis/statistics/operation-counts.ts';
import { type ComparisonResult, describeMethod } from '../compare/result.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { type CombinationReport, selectParetoMetrics } from './sweep-report.ts';

export interface SweepResult extends Pick<ComparisonResult, 'method' | 'unit'> {
  /** The first metric decides the winner. */
  readonly metrics: readonly MetricDefinition[];
  readonly combinations: readonly CombinationReport[];
  /** The best combination of each load, with its gain and its price. */
  readonly decision: readonly string[];
  /** The load, the data set and the isolation level. */
  readonly setup: readonly string[];
  readonly warnings: readonly string[];
  readonly cells: number;
  readonly done: number;
  readonly repeat: number;
  readonly programs: readonly string[];
  /** What the runs have tested, as text. */
  readonly subjects: readonly string[];
  /** Notes on the age and reliability of results that were reused from an earlier command. */
  readonly notes?: readonly string[];
}

/** Names the winner of each load and, if metrics trade off against each other, the Pareto front. */
function describeWinners({ metrics, combinations }: SweepResult): readonly string[] {
  const [deciding] = metrics;
  if (deciding === undefined) return [];
  const weighed = selectParetoMetrics(metrics).map(({ title }) => title);
  const hasTradeOff = metrics.some(({ name }) => name === 'leaderless');
  const list = (some: readonly CombinationReport[]): string =>
    some.map((one) => one.settings || one.name).join('; ');
  return [...Map.groupBy(combinations, ({ load }) => load)].flatMap(([load, alike]) => {
    if (alike.length < 2) return [];
    const scope = load === '' ? '' : ` with ${load}`;
    const winners = alike.filter(({ isWinner }) => isWinner);
    const front = hasTradeOff ? alike.filter(({ isBest }) => isBest) : [];
    return [
      winners.length === 0
        ? `no winner${scope}: no combination is significantly better than all others in ${deciding.title}`
        : `* winner${scope} in ${deciding.title}: ${list(winners)}`,
      ...(front.length === 0
        ? []
        : [
            `Pareto front${scope} of the estimates, not tested for significance (${weighed.join(', ')}): ${list(front)}`,
          ]),
    ];
  });
}

/** Returns the lines below the tables: the winners, disqualifications, errors and notes. */
export function describeSweepDetails(result: SweepResult): readonly string[] {
  const { combinations, cells, done, repeat, subjects, notes = [] } = result;
  return [
    ...describeWinners(result),
    ...combinations.flatMap(({ name, disqualified }) =>
      disqualified === null ? [] : [`disqualified: ${name}, because ${disqualified}`],
    ),
    ...combinations.flatMap(({ name, operations }) => {
      const errors = formatErrorSummary(operations);
      return errors === undefined ? [] : [`errors of ${name}: ${errors}`];
    }),
    ...subjects,
    ...describeMethod(result),
    ...notes,
    ...(done === cells
      ? []
      : [`${done} of ${cells} runs are done; repeat gong sweep with the same options to resume`]),
    ...(repeat < INTERVAL_SAMPLES_MIN
      ? [`confidence intervals need at least --repeat ${INTERVAL_SAMPLES_MIN}`]
      : [
          'the intervals of a metric hold jointly with 95 % confidence; a larger --repeat narrows them',
        ]),
  ];
}

/** Omits the counts that are 0 everywhere. */
export function listShownMetrics({
  metrics,
  combinations,
}: SweepResult): readonly { readonly metric: MetricDefinition; readonly index: number }[] {
  return metrics
    .map((metric, index) => ({ metric, index }))
    .filter(
      ({ metric, index }) =>
        metric.unit !== 'count' ||
        combinations.some(({ spreads }) => (spreads[index]?.max ?? 0) > 0),
    );
}
