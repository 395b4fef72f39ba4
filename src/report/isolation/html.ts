import type { IsolationResult, ReportedAnomaly } from '../../../checker/index.ts';
import { printable, shortened } from '../markdown.ts';
import { writeElement, type XmlElement } from '../xml.ts';
import { cycleSvg } from './picture.ts';
import { countsOf, LEGEND, sentencesOf, summaryOf, titleOf, transactionsOf } from './wording.ts';

/**
 * Renders the result as one `<div class="isolation">` with all history text escaped. It uses no
 * script or inline style, because the page's policy forbids them.
 */
export function isolationHtml(result: IsolationResult): string {
  const hasCycle = result.anomalies.some(({ edges }) => edges.length > 0);
  const children = [
    list([countsOf(result), ...summaryOf(result)]),
    ...(hasCycle ? [withText('p', LEGEND, 'legend')] : []),
    ...result.anomalies.map((anomaly) => example(anomaly, result)),
  ];
  return writeElement({ name: 'div', attributes: { class: 'isolation' }, children });
}

function example(anomaly: ReportedAnomaly, result: IsolationResult): XmlElement {
  const { edges, isAllowed, reasons } = anomaly;
  const children = [
    withText('h3', titleOf(anomaly, result)),
    ...(edges.length === 0 ? [] : [cycleSvg(edges)]),
    list(sentencesOf(anomaly)),
    ...reasons.map((reason) => withText('p', reason)),
    ...transactionsOf(anomaly).map((line) => withText('p', line, 'transaction')),
  ];
  return { name: 'article', attributes: { class: isAllowed ? 'doubt' : 'bad' }, children };
}

function list(lines: readonly string[]): XmlElement {
  return { name: 'ul', children: lines.map((line) => withText('li', line)) };
}

function withText(name: string, text: string, className?: string): XmlElement {
  return { name, attributes: { class: className }, text: printable(shortened(text, 2000)) };
}
