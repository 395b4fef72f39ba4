import { formatTimeSinceStart } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';
import type { TimelineNodes } from './data.ts';
import { createHtmlElement } from './dom.ts';

const LISTED_LINES_MAX = 500;

/** The log lines of the nodes within a time range, in a folded list. */
export class NodeLogList {
  readonly element: HTMLDetailsElement;
  readonly #charts: TimelineNodes;
  readonly #summary = createHtmlElement('summary');
  readonly #list: HTMLElement;
  #rangeNs: readonly [number, number] = [0, 0];

  /** @param label - the accessible name, which must be unique on the page */
  constructor(charts: TimelineNodes, label: string) {
    this.#charts = charts;
    this.#list = createHtmlElement('div', {
      class: 'log',
      tabindex: 0,
      role: 'region',
      'aria-label': label,
    });
    this.element = createHtmlElement('details');
    if ((charts.logLines ?? []).length === 0) this.element.hidden = true;
    else this.element.append(this.#summary, this.#list);
    this.element.addEventListener('toggle', () => this.showRange(...this.#rangeNs));
  }

  showRange(fromNs: number, toNs: number): void {
    this.#rangeNs = [fromNs, toNs];
    const { logLines = [], logLinesLeftOut = 0 } = this.#charts;
    const lines = logLines.filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
    const range = `${formatTimeSinceStart(fromNs)} to ${formatTimeSinceStart(toNs)}`;
    const sampled = logLinesLeftOut === 0 ? '' : ' (a sample; logs/ has all lines)';
    this.#summary.textContent = `${plural(lines.length, 'log line')} from ${range}${sampled}`;
    this.element.hidden = lines.length === 0;
    if (!this.element.open) return;
    const rows = lines.slice(0, LISTED_LINES_MAX).map(({ node, timeNs, isEstimated, text }) => {
      const time = `${isEstimated === true ? '≈ ' : ''}${formatTimeSinceStart(timeNs)}`;
      return createHtmlElement('p', {}, createHtmlElement('strong', {}, `${time} ${node} `), text);
    });
    const more = lines.length - rows.length;
    this.#list.replaceChildren(
      ...rows,
      more === 0 ? '' : `… and ${more} more; zoom into the charts to see them`,
    );
  }
}
