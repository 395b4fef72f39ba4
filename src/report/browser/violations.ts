import type { ChartData, PageData, TimelineOperation, ViolationTimelineData } from './data.ts';
import { createButton, createHtmlElement, createTitledSection } from './dom.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { drawTimeline, laneLabelsWidth } from './timeline.ts';
import { NodeLogList } from './log-list.ts';
import { fitEventSpacing, timeRangeOf } from './timeline-layout.ts';

/** Each zoom level doubles the event spacing. */
const ZOOM_LEVEL_MAX = 5;

/** Renders the history around each diagnosis and each failed key; undefined if there is none. */
export function renderViolations(page: PageData): HTMLElement | undefined {
  const { violations, violationsLeftOut } = page;
  if (violations.length === 0) return undefined;
  const view = new ViolationView(violations, page.charts);
  const more =
    violationsLeftOut === 0
      ? undefined
      : createHtmlElement(
          'p',
          { class: 'fact' },
          `${violationsLeftOut} more keys failed: see verdict.json`,
        );
  // Only one timeline is drawn at a time, so the links to operations need their own targets.
  const linked = violations.flatMap(({ operations, order }) => [
    ...order,
    ...operations.filter(({ isProof }) => isProof).map(({ line }) => line),
  ]);
  const anchors = [...new Set(linked)].map((line) =>
    createHtmlElement('span', { id: `line-${line}` }),
  );
  return createTitledSection(
    'violations',
    'Timeline',
    createHtmlElement('div', {}, ...anchors),
    ...view.createElements(),
    more,
  );
}

class ViolationView {
  readonly #all: readonly ViolationTimelineData[];
  readonly #choice = createHtmlElement('select', { 'aria-label': 'Diagnosis or failed key' });
  readonly #explanation = createHtmlElement('p', { class: 'sentence' });
  readonly #drawing = createHtmlElement('div');
  readonly #details = createHtmlElement('p', { class: 'details', 'aria-live': 'polite' });
  readonly #notes = createHtmlElement('div');
  readonly #charts: ChartData | null;
  readonly #logs: NodeLogList | undefined;
  #index = 0;
  #zoom = 0;
  #line: number | undefined;

  constructor(all: readonly ViolationTimelineData[], charts: ChartData | null) {
    this.#all = all;
    this.#charts = charts;
    this.#logs = charts === null ? undefined : new NodeLogList(charts, 'Log lines of the timeline');
    for (const [i, { label }] of all.entries()) {
      this.#choice.append(
        createHtmlElement(
          'option',
          { value: i },
          `${i + 1} of ${all.length}: ${label.slice(0, 60)}`,
        ),
      );
    }
    this.#choice.addEventListener('change', () => this.#showViolation(Number(this.#choice.value)));
    addEventListener('hashchange', () => this.#followUrlFragment());
    this.#showViolation(0);
    // The width is known only after the page is laid out.
    let width = 0;
    new ResizeObserver(() => {
      if (this.#drawing.clientWidth === width) return;
      const isFirst = width === 0;
      width = this.#drawing.clientWidth;
      this.#redrawTimeline();
      this.#scrollToSelection();
      if (isFirst) this.#followUrlFragment();
    }).observe(this.#drawing);
  }

  createElements(): readonly (HTMLElement | undefined)[] {
    const step = (by: number) => (): void =>
      this.#showViolation((this.#index + by + this.#all.length) % this.#all.length);
    const zoom = (by: number) => (): void => {
      this.#zoom = Math.min(ZOOM_LEVEL_MAX, Math.max(-2, this.#zoom + by));
      this.#redrawTimeline();
      this.#scrollToSelection();
    };
    const controls = createHtmlElement(
      'div',
      { class: 'controls' },
      createButton('‹ previous', 'Previous violation', step(-1)),
      this.#choice,
      createButton('next ›', 'Next violation', step(1)),
      createHtmlElement('span', { class: 'space' }),
      createButton('−', 'Zoom out of the timeline', zoom(-1)),
      createButton('+', 'Zoom into the timeline', zoom(1)),
    );
    const legend = createHtmlElement(
      'p',
      { class: 'legend' },
      createHtmlElement('span', { class: 'key culprit' }, '✕ observes the violation'),
      createHtmlElement('span', { class: 'key proof' }, 'part of the counterexample'),
      createHtmlElement('span', { class: 'key unneeded' }, 'result not needed for the proof'),
      createHtmlElement('span', { class: 'key placed' }, '1 2 3 longest valid linearization'),
      createHtmlElement('span', { class: 'key weak' }, 'outcome unknown'),
      createHtmlElement('span', {}, '▾ log line'),
      createHtmlElement('span', {}, 'Grey: nearby operations. Roles are those of the last probe.'),
    );
    return [
      controls,
      this.#explanation,
      this.#drawing,
      legend,
      this.#details,
      this.#notes,
      this.#logs?.element,
    ];
  }

  #showViolation(index: number, line?: number): void {
    const violation = this.#all[index];
    if (violation === undefined) return;
    this.#index = index;
    this.#choice.value = String(index);
    this.#explanation.textContent = violation.explanation;
    const proof = violation.operations.findLast(({ isProof }) => isProof);
    this.#line = line ?? (violation.culprit || proof?.line);
    this.#logs?.showRange(...timeRangeOf(violation));
    const order = violation.order.map((each) => {
      const operation = violation.operations.find((one) => one.line === each);
      return createHtmlElement('li', {}, operation === undefined ? '' : linkToOperation(operation));
    });
    this.#notes.replaceChildren(
      createHtmlElement(
        'ul',
        {},
        ...violation.notes.map((note) => createHtmlElement('li', {}, note)),
      ),
      order.length === 0
        ? ''
        : createHtmlElement(
            'details',
            {},
            createHtmlElement(
              'summary',
              {},
              `End of the longest valid linearization (${order.length})`,
            ),
            createHtmlElement('ol', {}, ...order),
          ),
    );
    this.#redrawTimeline();
    this.#scrollToSelection();
  }

  #redrawTimeline(): void {
    const violation = this.#all[this.#index];
    if (violation === undefined) return;
    const availableWidth = this.#drawing.clientWidth - laneLabelsWidth(violation) - 4;
    const drawing = drawTimeline({
      violation,
      charts: this.#charts,
      step: fitEventSpacing(violation, availableWidth) * 2 ** this.#zoom,
      availableWidth,
      selected: this.#line,
      onSelect: (operation) => this.#selectOperation(operation),
    });
    const scrolled = this.#drawing.querySelector('.scroll')?.scrollLeft ?? 0;
    this.#drawing.replaceChildren(drawing);
    const scroll = drawing.querySelector('.scroll');
    if (scroll !== null) scroll.scrollLeft = scrolled;
    const chosen = violation.operations.find(({ line }) => line === this.#line);
    this.#details.replaceChildren(...(chosen === undefined ? [] : renderOperationDetails(chosen)));
  }

  #selectOperation(operation: TimelineOperation): void {
    this.#line = operation.line;
    this.#redrawTimeline();
    this.#drawing.querySelector<SVGElement>('.chosen')?.focus({ preventScroll: true });
    this.#scrollToSelection(false);
    // The URL then links to this operation and can be shared.
    if (operation.line > 0) history.replaceState(null, '', `#line-${operation.line}`);
  }

  /** @param isCentred - if false, scrolls only when the operation is out of view */
  #scrollToSelection(isCentred: boolean = true): void {
    const scroll = this.#drawing.querySelector('.scroll');
    const rect = this.#drawing.querySelector<SVGRectElement>('.chosen rect');
    if (scroll === null || rect === null) return;
    const x = rect.x.baseVal.value;
    const end = x + Math.min(rect.width.baseVal.value, scroll.clientWidth / 2);
    const isSeen = x >= scroll.scrollLeft && end <= scroll.scrollLeft + scroll.clientWidth;
    if (isCentred || !isSeen) scroll.scrollLeft = end - scroll.clientWidth * 0.75;
  }

  /** Shows the operation that a URL fragment such as `#line-2627` names. */
  #followUrlFragment(): void {
    const line = Number(/^#line-(\d+)$/.exec(location.hash)?.[1]);
    if (!Number.isInteger(line)) return;
    // A timeline in which the operation is part of the proof is preferred, and then the current one.
    const indexes = [true, false].flatMap((needsProof) =>
      [this.#index, ...this.#all.keys()].filter((i) =>
        this.#all[i]?.operations.some((one) => one.line === line && (one.isProof || !needsProof)),
      ),
    );
    const [index = -1] = indexes;
    if (index >= 0) this.#showViolation(index, line);
    else this.#details.textContent = `Line ${line} of history.jsonl is not in this page.`;
    this.#drawing.scrollIntoView({ block: 'center' });
  }
}

function linkToOperation({ line, text, client, node }: TimelineOperation): HTMLElement {
  const label = `${text}, ${client} on ${node}`;
  return line > 0
    ? createHtmlElement('a', { href: `#line-${line}` }, label)
    : createHtmlElement('span', {}, label);
}

function renderOperationDetails(operation: TimelineOperation): readonly Node[] {
  const { line, text, client, process, node, outcome, beginNs, endNs, isWeak } = operation;
  const from = beginNs === null ? '' : `, ${formatTimeSinceStart(beginNs)}`;
  const to = endNs === null ? '' : ` to ${formatTimeSinceStart(endNs)}`;
  const took = beginNs === null || endNs === null ? '' : ` (${formatDuration(endNs - beginNs)})`;
  const ended = { ok: '', fail: '; it failed', info: '; its outcome is unknown' }[outcome];
  const unneeded = isWeak ? '; the counterexample does not depend on its result' : '';
  const details = `${client}${process === null ? '' : ` (process ${process})`} on ${node}${from}${to}${took}${ended}${unneeded}`;
  const where =
    line > 0
      ? createHtmlElement('a', { href: `#line-${line}` }, `line ${line} of history.jsonl`)
      : 'synthetic operation';
  return [
    createHtmlElement('strong', {}, text),
    document.createTextNode(`, ${details}, `),
    createHtmlElement('span', {}, where),
  ];
}
