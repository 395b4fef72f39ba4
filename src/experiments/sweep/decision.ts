import type { Change } from '../compare/answer.ts';
import { describeGainAndPrice } from '../compare/decision.ts';
import { CONFIRMATION_SECONDS } from '../compare/confirmation.ts';
import { describeCoverage, findTypicalCoverage } from '../compare/coverage.ts';
import { describePromiseDifferences } from '../compare/promises.ts';
import { describeLowerBounds, describeSmallLoad } from '../compare/load-text.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { CombinationComparer } from './differences.ts';
import type { CombinationReport } from './sweep-report.ts';
import type { SweepRun } from './sweep-run.ts';
import { runsOfVariant } from '../compare/comparison-report.ts';

/**
 * Returns, for each load, the best combination with its gain and its price. Both refer to the
 * reference, or to the runner-up if the reference is the best or is disqualified. The differences in
 * promises and the covered time follow.
 *
 * @param isFresh - whether each run has started its own cluster
 */
export function describeSweepDecision(
  combinations: readonly CombinationReport[],
  runs: readonly SweepRun[],
  metrics: readonly MetricDefinition[],
  isFresh: boolean,
): readonly string[] {
  const [deciding] = metrics;
  const indexOf = (one: CombinationReport): number => combinations.indexOf(one);
  const nameOf = (one: CombinationReport): string => one.settings || one.name;
  const comparisons = combinations.filter(({ reference }) => reference !== null).length;
  const lines = [...Map.groupBy(combinations, ({ load }) => load)].flatMap(([load, alike]) => {
    const [reference] = alike;
    if (deciding === undefined || reference === undefined || alike.length < 2) return [];
    const scope = load === '' ? '' : ` with ${load}`;
    const [best, ...rest] = alike
      .filter(({ rank }) => rank !== null)
      .toSorted((a, b) => (a.rank ?? 0) - (b.rank ?? 0));
    const rival = rest.includes(reference) ? reference : rest[0];
    if (best === undefined || rival === undefined)
      return `No winner${scope}: ${best ? `only ${nameOf(best)}` : 'no combination'} was measured and not disqualified.`;
    const comparer = new CombinationComparer(runs, indexOf(reference), comparisons);
    const changes = metrics.map((metric, i): Change => ({
      ...metric,
      ...comparer.compare(indexOf(rival), indexOf(best), metric),
      ...pairEstimates(rival, best, i),
    }));
    const gain = describeGainAndPrice(
      nameOf(rival),
      changes,
      [best, rival].map((one) => runsOfVariant(runs, indexOf(one))),
    );
    if (best.isWinner) return `Best${scope}: ${nameOf(best)}, with ${gain}`;
    const ties = alike.filter(
      (one) =>
        one !== best &&
        one.disqualified === null &&
        !comparer.beatsAll(indexOf(best), [indexOf(one)], deciding),
    );
    const tied =
      ties.length > 2 ? `${ties.length} other combinations` : ties.map(nameOf).join(' or ');
    const lead = `No winner${scope}: ${nameOf(best)} is not significantly better than ${tied}.`;
    return rest.every(({ rank }) => rank === best.rank) ? lead : `${lead} It leads with ${gain}`;
  });
  const isOpen = lines.length > 0 && combinations.every(({ isWinner }) => !isWinner);
  const coverage = findTypicalCoverage(runs);
  const canConfirm =
    coverage !== undefined &&
    !coverage.isSearch &&
    coverage.measuredSeconds < CONFIRMATION_SECONDS &&
    combinations.some(({ isWinner }) => isWinner);
  const remedy = canConfirm
    ? `gong compare confirms a winner with runs of ${CONFIRMATION_SECONDS} s`
    : undefined;
  return [
    ...lines,
    ...describeLowerBounds(
      combinations.map(({ name }) => name),
      runs,
    ),
    ...Map.groupBy(combinations, ({ load }) => load)
      .values()
      .flatMap((alike) => describePromiseDifferences(alike)),
    ...(isOpen ? describeSmallLoad(runs) : []),
    ...describeCoverage(coverage, isFresh, remedy),
  ];
}

export function pairEstimates(
  base: CombinationReport | undefined,
  other: CombinationReport,
  metric: number,
): Pick<Change, 'estimates' | 'isAbsolute'> {
  return {
    estimates: [base, other].map((one) => one?.estimates[metric]?.value ?? null),
    isAbsolute: other.estimates[metric]?.isAbsolute === true,
  };
}
