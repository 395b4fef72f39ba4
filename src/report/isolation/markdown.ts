import type { IsolationResult } from '../../../checker/index.ts';
import { fenced, plain } from '../markdown.ts';
import { cycleText } from './picture.ts';
import {
  countsOf,
  isolationHeadline,
  LEGEND,
  sentencesOf,
  summaryOf,
  titleOf,
  transactionsOf,
} from './wording.ts';

const PICTURE_WIDTH = 100;

/** Formats the result as a self-contained `explain.md`, with diagrams as text. */
export function isolationMarkdown(result: IsolationResult): string {
  const blocks = [
    [`# ${isolationHeadline(result)}: ${result.isolation}`],
    listed([countsOf(result), ...summaryOf(result)]),
    result.anomalies.some(({ edges }) => edges.length > 0) ? [LEGEND] : [],
    ...result.anomalies.flatMap((anomaly) => [
      [`## ${titleOf(anomaly, result)}`],
      anomaly.edges.length === 0 ? [] : fenced(cycleText(anomaly.edges, PICTURE_WIDTH)),
      listed(sentencesOf(anomaly)),
      ...anomaly.reasons.map((reason) => [plain(reason)]),
      fenced(transactionsOf(anomaly)),
    ]),
  ];
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join('\n')}\n`)).join('\n');
}

function listed(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `- ${plain(line)}`);
}
