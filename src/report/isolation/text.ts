import type { IsolationResult } from '../../../checker/index.ts';
import { formatCheckTime } from '../text/check-time.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { formatTolerance } from '../../results/run-isolation.ts';
import { drawCycleAsText } from './picture.ts';
import {
  formatTransactionCounts,
  isolationHeadline,
  explainEdges,
  summarizeIsolation,
  formatAnomalyTitle,
  formatTransactions,
} from './wording.ts';

/** All anomalies are named, but only this many are shown with an example. */
const ANOMALY_EXAMPLES_MAX = 3;
const DIAGRAM_WIDTH_COLUMNS = 76;

export function formatIsolationResult(
  result: IsolationResult,
  options: {
    readonly readNs?: number;
    readonly elapsedNs?: number;
    readonly notes?: readonly string[];
  } = {},
): string {
  const { readNs = 0, elapsedNs, notes = [] } = options;
  const { valid } = result;
  const time = elapsedNs === undefined ? '' : ` · ${formatCheckTime({ valid, readNs, elapsedNs })}`;
  const lines = [
    `${isolationHeadline(result)}  ${result.isolation}${result.valid === true ? formatTolerance(result) : ''}`,
    ...indent([
      formatTransactionCounts(result) + time,
      ...summarizeIsolation(result),
      ...notes.map((note) => `note: ${note}`),
    ]),
  ];
  for (const anomaly of result.anomalies.slice(0, ANOMALY_EXAMPLES_MAX)) {
    const evidence = [
      ...indent(drawCycleAsText(anomaly.edges, DIAGRAM_WIDTH_COLUMNS)),
      ...explainEdges(anomaly),
      ...anomaly.reasons,
      ...formatTransactions(anomaly),
    ];
    lines.push('', `${formatAnomalyTitle(anomaly, result)}:`, ...indent(evidence));
  }
  const more = result.anomalies.length - ANOMALY_EXAMPLES_MAX;
  if (more > 0) lines.push('', `… and ${more} more (gong check --explain shows all)`);
  // Keys and values come from the history and may contain line breaks.
  return `${lines.map(escapeToOneLine).join('\n')}\n`;
}

function indent(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}
