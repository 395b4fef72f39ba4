import type { IsolationResult, ReportedAnomaly } from '../../../checker/index.ts';
import { formatTolerance } from '../../results/run-isolation.ts';
import { codeBlock, escapeMarkdown, sanitizeLine, truncate } from '../markdown.ts';
import { drawCycleAsSvg, drawCycleAsText } from './picture.ts';
import {
  explainEdges,
  formatAnomalyTitle,
  formatTransactionCounts,
  formatTransactions,
  isolationHeadline,
  CYCLE_LEGEND_TEXT,
  summarizeIsolation,
} from './wording.ts';
import { serializeElement, type XmlElement } from '../xml.ts';

const DIAGRAM_WIDTH_COLUMNS = 100;

/** Formats the result as a self-contained `explain.md`, with diagrams as text. */
export function isolationMarkdown(result: IsolationResult): string {
  const blocks = [
    [
      `# ${isolationHeadline(result)}: ${result.isolation}${result.valid === true ? formatTolerance(result) : ''}`,
    ],
    markdownList([formatTransactionCounts(result), ...summarizeIsolation(result)]),
    result.anomalies.some(({ edges }) => edges.length > 0) ? [CYCLE_LEGEND_TEXT] : [],
    ...result.anomalies.flatMap((anomaly) => [
      [`## ${formatAnomalyTitle(anomaly, result)}`],
      anomaly.edges.length === 0
        ? []
        : codeBlock(drawCycleAsText(anomaly.edges, DIAGRAM_WIDTH_COLUMNS)),
      markdownList(explainEdges(anomaly)),
      ...anomaly.reasons.map((reason) => [escapeMarkdown(reason)]),
      codeBlock(formatTransactions(anomaly)),
    ]),
  ];
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join('\n')}\n`)).join('\n');
}

function markdownList(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `- ${escapeMarkdown(line)}`);
}

/**
 * Renders the result as one `<div class="isolation">` with all history text escaped. It uses no
 * script or inline style, because the page's policy forbids them.
 *
 * @param first - the name of the anomaly to show first
 */
export function isolationHtml(result: IsolationResult, first?: string): string {
  const anomalies = result.anomalies.toSorted(
    (a, b) => Number(b.name === first) - Number(a.name === first),
  );
  const hasCycle = result.anomalies.some(({ edges }) => edges.length > 0);
  const children = [
    htmlList([formatTransactionCounts(result), ...summarizeIsolation(result)]),
    ...(hasCycle ? [textElement('p', CYCLE_LEGEND_TEXT, 'legend')] : []),
    ...anomalies.map((anomaly) => renderAnomalyExample(anomaly, result)),
  ];
  return serializeElement({ name: 'div', attributes: { class: 'isolation' }, children });
}

function renderAnomalyExample(anomaly: ReportedAnomaly, result: IsolationResult): XmlElement {
  const { edges, isAllowed, reasons } = anomaly;
  const children = [
    textElement('h3', formatAnomalyTitle(anomaly, result)),
    ...(edges.length === 0 ? [] : [drawCycleAsSvg(edges)]),
    htmlList(explainEdges(anomaly)),
    ...reasons.map((reason) => textElement('p', reason)),
    ...formatTransactions(anomaly).map((line) => textElement('p', line, 'transaction')),
  ];
  return { name: 'article', attributes: { class: isAllowed ? 'doubt' : 'bad' }, children };
}

function htmlList(lines: readonly string[]): XmlElement {
  return { name: 'ul', children: lines.map((line) => textElement('li', line)) };
}

function textElement(name: string, text: string, className?: string): XmlElement {
  return { name, attributes: { class: className }, text: sanitizeLine(truncate(text, 2000)) };
}
