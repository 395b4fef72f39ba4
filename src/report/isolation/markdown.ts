import type { IsolationResult } from '../../../checker/index.ts';
import { codeBlock, escapeMarkdown } from '../markdown.ts';
import { cycleText } from './picture.ts';
import {
  formatTransactionCounts,
  isolationHeadline,
  LEGEND,
  explainEdges,
  summarizeIsolation,
  formatAnomalyTitle,
  formatTransactions,
} from './wording.ts';

const PICTURE_WIDTH = 100;

/** Formats the result as a self-contained `explain.md`, with diagrams as text. */
export function isolationMarkdown(result: IsolationResult): string {
  const blocks = [
    [`# ${isolationHeadline(result)}: ${result.isolation}`],
    listed([formatTransactionCounts(result), ...summarizeIsolation(result)]),
    result.anomalies.some(({ edges }) => edges.length > 0) ? [LEGEND] : [],
    ...result.anomalies.flatMap((anomaly) => [
      [`## ${formatAnomalyTitle(anomaly, result)}`],
      anomaly.edges.length === 0 ? [] : codeBlock(cycleText(anomaly.edges, PICTURE_WIDTH)),
      listed(explainEdges(anomaly)),
      ...anomaly.reasons.map((reason) => [escapeMarkdown(reason)]),
      codeBlock(formatTransactions(anomaly)),
    ]),
  ];
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join('\n')}\n`)).join('\n');
}

function listed(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `- ${escapeMarkdown(line)}`);
}
