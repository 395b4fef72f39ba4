import { escapeToOneLine } from '../../lib/one-line.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import type { LossCheck } from '../../results/excuses.ts';
import type { RunResults } from '../record.ts';
import { SECOND } from '../../lib/duration.ts';

/** Formats a count such as `412 × stale-read`. */
export function formatAnomalyCount({
  count,
  kind,
}: Pick<AnomalyKindTally, 'count' | 'kind'>): string {
  return `${count} × ${kind}`;
}

/**
 * Formats the count and kind, followed by the excuse or else by an example.
 *
 * @param isApplied - see `ExcuseDecision`
 */
export function describeAnomaly(anomaly: AnomalyKindTally, isApplied: boolean): string {
  const { excusedBy, excuse = '', explanation } = anomaly;
  const counted = formatAnomalyCount(anomaly);
  if (excusedBy === null) return `${counted}: ${explanation}`;
  const known = isApplied ? 'excused by --expect' : 'known';
  return `${counted}, ${excusedBy === 'promise' ? 'documented' : known}: ${excuse}`;
}

/** Formats the violations by kind for the terminal; empty if there are none. */
export function describeAnomalies(
  {
    anomalies = [],
    losses,
  }: {
    readonly anomalies?: readonly AnomalyKindTally[] | undefined;
    readonly losses?: LossCheck | undefined;
  },
  isApplied: boolean,
): string {
  if (anomalies.length === 0) return '';
  const lines = [
    ...anomalies.map((one) => describeAnomaly(one, isApplied)),
    ...describeLossCheck(losses),
  ].map((line) => `  ${escapeToOneLine(line)}\n`);
  return `\nviolations by kind:\n${lines.join('')}`;
}

const LISTED_WINDOWS_MAX = 3;

export function describeLossCheck(losses: LossCheck | undefined): readonly string[] {
  if (losses === undefined) return [];
  const { windows, operationShare, undecided } = losses;
  const format = (ns: number | null, open: string): string =>
    ns === null ? open : `${(ns / SECOND).toFixed(1)} s`;
  const times = windows
    .slice(0, LISTED_WINDOWS_MAX)
    .map(
      ({ startNs, endNs }) => `from ${format(startNs, 'the start')} to ${format(endNs, 'the end')}`,
    );
  const more = windows.length > times.length ? `, and ${windows.length - times.length} more` : '';
  return [
    ...(windows.length === 0
      ? []
      : [
          `${Math.ceil(100 * operationShare)}% of the operations may be lost, and count as unknown: ${times.join(', ')}${more}`,
        ]),
    ...(undecided === undefined ? [] : [describeUndecidedLoss(undecided)]),
  ];
}

export function describeUndecidedLoss(why: string): string {
  return `it is undecided whether the declared loss explains all violations: ${why}`;
}

/** Returns a line if the windows of a loss left the run nothing to lose. */
export function describeUntestedDurability({ outcome }: RunResults): readonly string[] {
  const why = outcome?.untestedDurability;
  return why === undefined ? [] : [`this run tested no durability: ${why}`];
}
