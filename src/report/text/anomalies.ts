import { onOneLine } from '../../lib/one-line.ts';
import type { FoundAnomaly } from '../../results/anomalies.ts';

/** `412 × stale-read`. */
export function countAnomaly({ count, kind }: FoundAnomaly): string {
  return `${count} × ${kind}`;
}

/** The count and kind, followed by the excuse or, if there is none, by an example. */
export function describeAnomaly(anomaly: FoundAnomaly): string {
  const { excusedBy, excuse = '', explanation } = anomaly;
  const counted = countAnomaly(anomaly);
  if (excusedBy === null) return `${counted}: ${explanation}`;
  return `${counted}, ${excusedBy === 'promise' ? 'documented' : 'excused by --expect'}: ${excuse}`;
}

/** The lines for the terminal; empty if there is no violation. */
export function describeAnomalies(anomalies: readonly FoundAnomaly[] = []): string {
  if (anomalies.length === 0) return '';
  const lines = anomalies.map((anomaly) => `  ${onOneLine(describeAnomaly(anomaly))}\n`);
  return `\nviolations by kind:\n${lines.join('')}`;
}
