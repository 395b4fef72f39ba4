import type { IsolationResult } from '../../../checker/index.ts';
import { formatDuration } from '../../lib/duration.ts';
import { onOneLine } from '../../lib/one-line.ts';
import { cycleText } from './picture.ts';
import {
  countsOf,
  isolationHeadline,
  sentencesOf,
  summaryOf,
  titleOf,
  transactionsOf,
} from './wording.ts';

/** All anomalies are named, but only this many are shown with an example. */
const EXAMPLES_MAX = 3;
const PICTURE_WIDTH = 76;

export function isolationText(
  result: IsolationResult,
  {
    elapsedNs,
    notes = [],
  }: { readonly elapsedNs?: number; readonly notes?: readonly string[] } = {},
): string {
  const time = elapsedNs === undefined ? '' : ` · decided in ${formatDuration(elapsedNs)}`;
  const lines = [
    `${isolationHeadline(result)}  ${result.isolation}`,
    ...indented([
      countsOf(result) + time,
      ...summaryOf(result),
      ...notes.map((its) => `note: ${its}`),
    ]),
  ];
  for (const anomaly of result.anomalies.slice(0, EXAMPLES_MAX)) {
    const evidence = [
      ...indented(cycleText(anomaly.edges, PICTURE_WIDTH)),
      ...sentencesOf(anomaly),
      ...anomaly.reasons,
      ...transactionsOf(anomaly),
    ];
    lines.push('', `${titleOf(anomaly, result)}:`, ...indented(evidence));
  }
  const more = result.anomalies.length - EXAMPLES_MAX;
  if (more > 0) lines.push('', `… and ${more} more (gong check --explain shows all)`);
  // Keys and values come from the history and may contain line breaks.
  return `${lines.map(onOneLine).join('\n')}\n`;
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}
