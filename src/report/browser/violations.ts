import type {
  EmbeddedTimelineData,
  PageData,
  TimelineNodes,
  TimelineOperation,
  ViolationTimelineData,
} from './data.ts';
import { createButton, createHtmlElement, createTitledSection, renderList } from './dom.ts';
import { drawTimeline, laneLabelsWidth } from './timeline.ts';
import { NodeLogList } from './log-list.ts';
import { findKeyRange, fitTimeline, layoutTimeline, timeRangeOf } from './timeline-layout.ts';
import {
  renderExplanation,
  renderLegend,
  renderOrder,
  renderSelection,
} from './timeline-panels.ts';

/** Each zoom level doubles the event spacing. */
const ZOOM_LEVEL_MAX = 5;

/** Renders the history around each diagnosis and each failed key; undefined if there is none. */
export function renderViolations(page: PageData): HTMLElement | undefined {
  const { violations, violationsLeftOut } = page;
  if (violations.length === 0) return undefined;
  const view = new ViolationView(violations, page.charts ?? { lanes: [] }, true);
  const more =
    violationsLeftOut === 0
      ? undefined
      : createHtmlElement(
          'p',
          { class: 'fact' },
          `${violationsLeftOut} more keys failed, and have no timeline here.`,
        );
  // Only one timeline is drawn at a time, so the links to operations need their own targets.
  const linked = violations.flatMap(({ operations }) =>
    operations.filter(({ isProof }) => isProof).map(({ line }) => line),
  );
  const anchors = [...new Set(linked)].map((line) =>
    createHtmlElement('span', { id: `line-${line}` }),
  );
  const section = createTitledSection(
    'violations',
    'Timeline',
    createHtmlElement('div', {}, ...anchors),
    ...view.listElements(),
    more,
  );
  const title = section.querySelector('h2') ?? undefined;
  section.prepend(
    createHtmlElement('div', { class: 'timeline-head' }, title, view.createControls()),
  );
  return section;
}

/** Fills an element that has its timelines in the attribute `data-timeline`. */
export function drawEmbeddedTimeline(element: HTMLElement): void {
  const { violations, nodes } = JSON.parse(
    element.dataset['timeline'] ?? '',
  ) as EmbeddedTimelineData;
  const view = new ViolationView(violations, nodes, false);
  element.append(view.createControls(), ...view.listElements());
}

class ViolationView {
  readonly #all: readonly ViolationTimelineData[];
  readonly #choice = createHtmlElement('select', { 'aria-label': 'Diagnosis or key' });
  readonly #sentence = createHtmlElement('p', { class: 'sentence' });
  readonly #drawing = createHtmlElement('div');
  readonly #legend = createHtmlElement('p', { class: 'legend' });
  readonly #details = createHtmlElement('div', { class: 'details', 'aria-live': 'polite' });
  readonly #explanation = createHtmlElement('div', { class: 'explanation' });
  readonly #notes = createHtmlElement('div');
  readonly #nodes: TimelineNodes;
  readonly #logs: NodeLogList;
  readonly #ownsUrl: boolean;
  #index = 0;
  #zoom = 0;
  #selected: TimelineOperation | undefined;
  #keyRange: readonly [number, number] = [0, 0];

  /** @param ownsUrl - whether the URL fragment names the selected operation */
  constructor(all: readonly ViolationTimelineData[], nodes: TimelineNodes, ownsUrl: boolean) {
    this.#all = all;
    this.#nodes = nodes;
    this.#ownsUrl = ownsUrl;
    this.#logs = new NodeLogList(nodes, 'Log lines of the timeline');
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
      this.#scrollToKeyOperations();
      if (isFirst) this.#followUrlFragment();
    }).observe(this.#drawing);
  }

  createControls(): HTMLElement {
    const step = (by: number) => (): void =>
      this.#showViolation((this.#index + by + this.#all.length) % this.#all.length);
    const zoom = (by: number) => (): void => {
      this.#zoom = Math.min(ZOOM_LEVEL_MAX, Math.max(-2, this.#zoom + by));
      this.#redrawTimeline();
      this.#scrollToSelection();
    };
    const choice = [
      createButton('‹', 'Previous timeline', step(-1)),
      this.#choice,
      createButton('›', 'Next timeline', step(1)),
    ];
    return createHtmlElement(
      'div',
      { class: 'controls' },
      ...(this.#all.length > 1 ? choice : []),
      createHtmlElement('span', { class: 'space' }),
      createButton('−', 'Zoom out of the timeline', zoom(-1)),
      createButton('+', 'Zoom into the timeline', zoom(1)),
    );
  }

  listElements(): readonly HTMLElement[] {
    const panels = createHtmlElement('div', { class: 'panels' }, this.#details, this.#explanation);
    return [this.#sentence, this.#drawing, panels, this.#legend, this.#notes, this.#logs.element];
  }

  #showViolation(index: number, line?: number): void {
    const violation = this.#all[index];
    if (violation === undefined) return;
    const { operations, explanation, notes } = violation;
    this.#index = index;
    this.#choice.value = String(index);
    this.#sentence.textContent = explanation;
    this.#selected =
      operations.find((one) => one.line === line) ??
      operations.find(({ isCulprit }) => isCulprit) ??
      operations.findLast(({ isProof }) => isProof) ??
      operations.find(({ step }) => step?.endsOrder) ??
      operations.find(({ place }) => place === 1);
    this.#logs.showRange(...timeRangeOf(violation));
    const select = (operation: TimelineOperation): void => this.#selectOperation(operation);
    this.#legend.replaceChildren(...renderLegend(violation));
    this.#explanation.replaceChildren(...renderExplanation(violation, select));
    this.#notes.replaceChildren(renderList(notes) ?? '', renderOrder(violation, select) ?? '');
    this.#redrawTimeline();
    this.#scrollToKeyOperations();
  }

  #redrawTimeline(): void {
    const violation = this.#all[this.#index];
    if (violation === undefined) return;
    const availableWidth = this.#drawing.clientWidth - laneLabelsWidth(violation) - 4;
    const { step, detail } = fitTimeline(violation, availableWidth);
    const layout = layoutTimeline(violation, {
      step: step * 2 ** this.#zoom,
      detail: this.#zoom > 0 ? 'order' : detail,
    });
    this.#keyRange = findKeyRange(layout);
    const selected = this.#selected;
    const drawing = drawTimeline({
      violation,
      layout,
      nodes: this.#nodes,
      availableWidth,
      selected,
      onSelect: (operation) => this.#selectOperation(operation),
    });
    const scrolled = this.#drawing.querySelector('.scroll')?.scrollLeft ?? 0;
    this.#drawing.replaceChildren(drawing);
    const scroll = drawing.querySelector('.scroll');
    if (scroll !== null) scroll.scrollLeft = scrolled;
    this.#details.replaceChildren(...(selected ? renderSelection(selected, violation) : []));
  }

  #selectOperation(operation: TimelineOperation): void {
    this.#selected = operation;
    this.#redrawTimeline();
    this.#drawing.querySelector<SVGElement>('.chosen')?.focus({ preventScroll: true });
    this.#scrollToSelection();
    // The URL then links to this operation and can be shared.
    if (this.#ownsUrl && operation.line > 0)
      history.replaceState(null, '', `#line-${operation.line}`);
  }

  /** Shows the last key operation near the right edge, which leaves the most room for its causes. */
  #scrollToKeyOperations(): void {
    const scroll = this.#drawing.querySelector('.scroll');
    if (scroll === null) return;
    const [from, to] = this.#keyRange;
    const spare = Math.max(0, scroll.clientWidth - (to - from));
    scroll.scrollLeft = to - scroll.clientWidth + Math.min(60, spare / 2);
    this.#scrollToSelection();
  }

  /** Scrolls only if the selected operation is out of view. */
  #scrollToSelection(): void {
    const scroll = this.#drawing.querySelector('.scroll');
    const rect = this.#drawing.querySelector<SVGRectElement>('.chosen rect');
    if (scroll === null || rect === null) return;
    const x = rect.x.baseVal.value;
    const end = x + Math.min(rect.width.baseVal.value, scroll.clientWidth / 2);
    const isSeen = x >= scroll.scrollLeft && end <= scroll.scrollLeft + scroll.clientWidth;
    if (!isSeen) scroll.scrollLeft = end - scroll.clientWidth * 0.75;
  }

  /** Shows the operation that a URL fragment such as `#line-2627` names. */
  #followUrlFragment(): void {
    const line = Number(/^#line-(\d+)$/.exec(location.hash)?.[1]);
    if (!this.#ownsUrl || !Number.isInteger(line)) return;
    // A timeline in which the operation is part of the proof is preferred, and then the current one.
    const indexes = [true, false].flatMap((needsProof) =>
      [this.#index, ...this.#all.keys()].filter((i) =>
        this.#all[i]?.operations.some((one) => one.line === line && (one.isProof || !needsProof)),
      ),
    );
    const [index = -1] = indexes;
    if (index >= 0) this.#showViolation(index, line);
    else this.#details.textContent = `Line ${line} of the history is not in this page.`;
    this.#drawing.scrollIntoView({ block: 'center' });
  }
}
