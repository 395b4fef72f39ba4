import { escapeToOneLine } from '../../lib/one-line.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';

/** Formats a count such as `412 × stale-read`. */
export function formatAnomalyCount({
  count,
  kind,
}: Pick<AnomalyKindTally, 'count' | 'kind'>): string {
  return `${count} × ${kind}`;
}

/** Formats the count and kind, followed by the excuse or else by an example. */
export function describeAnomaly(anomaly: AnomalyKindTally): string {
  const { excusedBy, excuse = '', explanation } = anomaly;
  const counted = formatAnomalyCount(anomaly);
  if (excusedBy === null) return `${counted}: ${explanation}`;
  return `${counted}, ${excusedBy === 'promise' ? 'documented' : 'excused by --expect'}: ${excuse}`;
}

/** Formats the violations by kind for the terminal; empty if there are none. */
export function describeAnomalies(anomalies: readonly AnomalyKindTally[] = []): string {
  if (anomalies.length === 0) return '';
  const lines = anomalies.map((anomaly) => `  ${escapeToOneLine(describeAnomaly(anomaly))}\n`);
  return `\nviolations by kind:\n${lines.join('')}`;
}
