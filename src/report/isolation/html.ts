import type { IsolationResult, ReportedAnomaly } from '../../../checker/index.ts';
import { sanitizeLine, truncate } from '../markdown.ts';
import { writeElement, type XmlElement } from '../xml.ts';
import { cycleSvg } from './picture.ts';
import {
  formatTransactionCounts,
  LEGEND,
  explainEdges,
  summarizeIsolation,
  formatAnomalyTitle,
  formatTransactions,
} from './wording.ts';

/**
 * Renders the result as one `<div class="isolation">` with all history text escaped. It uses no
 * script or inline style, because the page's policy forbids them.
 */
export function isolationHtml(result: IsolationResult): string {
  const hasCycle = result.anomalies.some(({ edges }) => edges.length > 0);
  const children = [
    list([formatTransactionCounts(result), ...summarizeIsolation(result)]),
    ...(hasCycle ? [withText('p', LEGEND, 'legend')] : []),
    ...result.anomalies.map((anomaly) => example(anomaly, result)),
  ];
  return writeElement({ name: 'div', attributes: { class: 'isolation' }, children });
}

function example(anomaly: ReportedAnomaly, result: IsolationResult): XmlElement {
  const { edges, isAllowed, reasons } = anomaly;
  const children = [
    withText('h3', formatAnomalyTitle(anomaly, result)),
    ...(edges.length === 0 ? [] : [cycleSvg(edges)]),
    list(explainEdges(anomaly)),
    ...reasons.map((reason) => withText('p', reason)),
    ...formatTransactions(anomaly).map((line) => withText('p', line, 'transaction')),
  ];
  return { name: 'article', attributes: { class: isAllowed ? 'doubt' : 'bad' }, children };
}

function list(lines: readonly string[]): XmlElement {
  return { name: 'ul', children: lines.map((line) => withText('li', line)) };
}

function withText(name: string, text: string, className?: string): XmlElement {
  return { name, attributes: { class: className }, text: sanitizeLine(truncate(text, 2000)) };
}
