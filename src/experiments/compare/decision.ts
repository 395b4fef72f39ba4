import { type Change, describeChange } from './answer.ts';
import type { MeasuredRun } from './comparison-report.ts';
import { findPromise, listWeakerPromises } from './promises.ts';

/** A smaller worsening is named as a price only if it is significant. */
const SUSPECTED_PRICE_MIN = 0.1;

/**
 * Returns `throughput 40 % higher (35 to 45 %) than with B. Price: …`.
 *
 * @param changes - those of the best variant against its rival; the first one decides
 */
export function describeGainAndPrice(
  rival: string,
  [gain, ...others]: readonly Change[],
  [ownRuns, rivalRuns]: readonly (readonly MeasuredRun[])[],
): string {
  if (gain === undefined) return '';
  const prices = others.flatMap((one) => {
    const {
      low,
      high,
      isLowerBetter,
      estimates: [base, other],
    } = one;
    if (typeof base !== 'number' || typeof other !== 'number') return [];
    const sign = isLowerBetter ? 1 : -1;
    const isSignificant = sign * (((isLowerBetter ? low : high) ?? 1) - 1) > 0;
    const isSuspected = sign * (other / base - 1) > SUSPECTED_PRICE_MIN;
    if (sign * (other - base) <= 0 || !(isSignificant || isSuspected)) return [];
    if (isSignificant) return `${one.title} ${describeChange(one)}`;
    return `${one.title} ${describeChange({ ...one, low: null }, '')} (not significant)`;
  });
  const anomalies = listExcusedKinds(ownRuns).difference(listExcusedKinds(rivalRuns));
  if (anomalies.size > 0) prices.unshift(`excused anomalies (${[...anomalies].join(', ')})`);
  prices.unshift(...listWeakerPromises(findPromise(ownRuns), findPromise(rivalRuns)));
  const price = prices.join(', ') || 'none found in the other metrics';
  return `${gain.title} ${describeChange(gain)} than with ${rival}. Price: ${price}.`;
}

function listExcusedKinds(runs: readonly MeasuredRun[] = []): ReadonlySet<string> {
  return new Set(runs.flatMap(({ excused = [] }) => excused.map(({ kind }) => kind)));
}

/** Exchanges the two variants. */
export function invertChange(change: Change): Change {
  const { ratio, low, high, estimates } = change;
  return {
    ...change,
    ratio: ratio && 1 / ratio,
    low: high && 1 / high,
    high: low && 1 / low,
    estimates: estimates.toReversed(),
  };
}
