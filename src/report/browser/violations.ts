import type { PageData, TimelineOperation, ViolationTimelineData } from './data.ts';
import { createButton, createHtmlElement, createTitledSection } from './dom.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { drawTimeline, laneLabelsWidth } from './timeline.ts';
import { fitEventSpacing } from './timeline-layout.ts';

/** Each zoom level doubles the event spacing. */
const ZOOM_LEVEL_MAX = 5;

/** Renders the history around each failed key; undefined if no key failed. */
export function renderViolations(page: PageData): HTMLElement | undefined {
  const { violations, violationsLeftOut } = page;
  if (violations.length === 0) return undefined;
  const view = new ViolationView(violations);
  const more =
    violationsLeftOut === 0
      ? undefined
      : createHtmlElement(
          'p',
          { class: 'fact' },
          `${violationsLeftOut} more keys failed: see verdict.json`,
        );
  return createTitledSection(
    'violations',
    'History around the violation',
    ...view.createElements(),
    more,
  );
}

class ViolationView {
  readonly #all: readonly ViolationTimelineData[];
  readonly #choice = createHtmlElement('select', { 'aria-label': 'Failed key' });
  readonly #explanation = createHtmlElement('p', { class: 'sentence' });
  readonly #drawing = createHtmlElement('div');
  readonly #details = createHtmlElement('p', { class: 'details', 'aria-live': 'polite' });
  readonly #notes = createHtmlElement('div');
  #index = 0;
  #zoom = 0;
  #line: number | undefined;

  constructor(all: readonly ViolationTimelineData[]) {
    this.#all = all;
    for (const [i, { key }] of all.entries()) {
      this.#choice.append(
        createHtmlElement('option', { value: i }, `${i + 1} of ${all.length}: ${key.slice(0, 60)}`),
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

  createElements(): readonly HTMLElement[] {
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
      createHtmlElement('span', { class: 'key culprit' }, '✕ cannot be linearized'),
      createHtmlElement('span', { class: 'key proof' }, 'part of the counterexample'),
      createHtmlElement('span', { class: 'key unneeded' }, 'result not needed for the proof'),
      createHtmlElement('span', { class: 'key placed' }, '1 2 3 longest valid linearization'),
      createHtmlElement('span', { class: 'key weak' }, 'outcome unknown'),
      createHtmlElement('span', {}, 'Events are in order but not to scale.'),
    );
    return [controls, this.#explanation, this.#drawing, legend, this.#details, this.#notes];
  }

  #showViolation(index: number, line?: number): void {
    const violation = this.#all[index];
    if (violation === undefined) return;
    this.#index = index;
    this.#choice.value = String(index);
    this.#explanation.textContent = violation.explanation;
    this.#line = line ?? violation.culprit;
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
        ? createHtmlElement('p', {}, 'No earlier operation could be linearized.')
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
    const has = ({ operations }: ViolationTimelineData): boolean =>
      operations.some((one) => one.line === line);
    const here = this.#all[this.#index];
    const index = here !== undefined && has(here) ? this.#index : this.#all.findIndex(has);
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
  const { line, text, client, node, outcome, beginNs, endNs, isWeak } = operation;
  const from = beginNs === null ? '' : `, ${formatTimeSinceStart(beginNs)}`;
  const to = endNs === null ? '' : ` to ${formatTimeSinceStart(endNs)}`;
  const took = beginNs === null || endNs === null ? '' : ` (${formatDuration(endNs - beginNs)})`;
  const ended = { ok: '', fail: '; it failed', info: '; its outcome is unknown' }[outcome];
  const unneeded = isWeak ? '; the counterexample does not depend on its result' : '';
  const details = `${client} on ${node}${from}${to}${took}${ended}${unneeded}`;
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
