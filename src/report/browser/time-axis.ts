import uPlot from 'uplot';
import type { ChartData, ChartFaultBand } from './data.ts';
import { createButton, createHtmlElement } from './dom.ts';
import { createNodeRoleChart } from './lanes-chart.ts';
import { latencyChart } from './latency-chart.ts';
import { NodeLogList } from './log-list.ts';
import { timeRangeToCanvasX } from './points.ts';
import { createStaleReadsChart } from './stale-chart.ts';
import { isDarkTheme, onThemeChange, readCssColourVariable } from './theme.ts';
import { throughputChart } from './throughput-chart.ts';
import { createLinkTrafficChart } from './traffic-chart.ts';
import type { TimeChart } from './axes.ts';

const LABEL_ROW_HEIGHT_PX = 24;
const LABEL_WIDTH_PX_MIN = 26;
const NAMED_LABEL_WIDTH_PX_MIN = 70;

export interface ChartedRun {
  /** The label of the run's charts on a page with several runs. */
  readonly name?: string;
  readonly charts: ChartData;
}

/** Charts are grouped by kind rather than by run, so that runs are easy to compare. */
const CHART_BUILDERS = [
  latencyChart,
  createStaleReadsChart,
  throughputChart,
  createNodeRoleChart,
  createLinkTrafficChart,
] as const;

export class SyncedTimeCharts {
  readonly element: HTMLElement;
  readonly #plots: uPlot[] = [];
  readonly #whole: readonly [number, number];
  /** Only the page of a single run lists log lines. */
  readonly #logs: NodeLogList | undefined;
  readonly #lastLogNs: number;
  #isSetting = false;

  constructor(runs: readonly ChartedRun[]) {
    const all = runs.map(({ charts }) => charts);
    this.#whole = [
      Math.min(...all.map(({ startNs }) => startNs)) / 1e9,
      Math.max(...all.map(({ endNs }) => endNs)) / 1e9,
    ];
    this.#lastLogNs = all[0]?.logLines?.at(-1)?.timeNs ?? 0;
    const strips = new Map(
      runs.map((run) => [run, new FaultLabelRow(run.charts.faults, run.name === undefined)]),
    );
    this.element = createHtmlElement(
      'div',
      {},
      this.#renderControls(all.some(({ violationNs }) => violationNs !== undefined)),
    );
    const labelledRuns = new Set<ChartedRun>();
    for (const kind of CHART_BUILDERS) {
      for (const run of runs) {
        const chart = kind(run.charts, all);
        if (chart === undefined) continue;
        const strip = labelledRuns.has(run) ? undefined : strips.get(run);
        labelledRuns.add(run);
        this.#addChart(run, chart, strip);
      }
    }
    if (all.length === 1 && all[0] !== undefined) {
      this.#logs = new NodeLogList(all[0], 'Log lines of the charts');
      this.element.append(this.#logs.element);
    }
    onThemeChange(() => {
      for (const plot of this.#plots) plot.redraw(true, true);
      for (const strip of strips.values()) strip.applyThemeColours();
    });
  }

  #renderControls(hasViolation: boolean): HTMLElement {
    return createHtmlElement(
      'div',
      { class: 'controls' },
      createButton('‹', 'Earlier', () => this.#panAndZoom(-0.5, 1)),
      createButton('›', 'Later', () => this.#panAndZoom(0.5, 1)),
      createButton('−', 'Zoom out of the charts', () => this.#panAndZoom(-0.5, 2)),
      createButton('+', 'Zoom into the charts', () => this.#panAndZoom(0.25, 0.5)),
      createButton('whole run', 'Show the whole run', () => this.#setTimeRange(...this.#whole)),
      createHtmlElement(
        'span',
        { class: 'legend' },
        `Drag in a chart to zoom; double-click to reset${hasViolation ? '. The red line marks the example of the diagnosis' : ''}`,
      ),
    );
  }

  /** @param strip - the fault labels, which only the first chart of a run has */
  #addChart({ name, charts }: ChartedRun, chart: TimeChart, strip?: FaultLabelRow): void {
    const title = name === undefined ? chart.title : `${chart.title}, ${name}`;
    const slot = {
      box: createHtmlElement('div', { class: 'plot' }),
      reading: createHtmlElement('output', { class: 'reading' }),
    };
    if (name === undefined && strip !== undefined) this.element.append(strip.element);
    const frame = createHtmlElement(
      chart.isFolded === true ? 'details' : 'div',
      {},
      createHtmlElement(chart.isFolded === true ? 'summary' : 'h3', {}, title),
      createHtmlElement('p', { class: 'legend' }, ...chart.legend),
      name === undefined ? undefined : strip?.element,
      slot.box,
      slot.reading,
    );
    this.element.append(frame);
    const drawBackground = (plot: uPlot): void => {
      drawFaultBands(plot, charts.faults);
      if (charts.violationNs !== undefined) drawViolationMark(plot, charts.violationNs);
      strip?.positionLabels(plot);
    };
    const draw = (): void => this.#drawChart({ ...chart, title }, slot, drawBackground);
    // The width is known only after the element is attached to the page, and expanded.
    if (chart.isFolded === true) frame.addEventListener('toggle', draw, { once: true });
    else requestAnimationFrame(draw);
  }

  #drawChart(
    { options, data, height, title, onCursor }: TimeChart,
    { box, reading }: Record<'box' | 'reading', HTMLElement>,
    drawBackground: (plot: uPlot) => void,
  ): void {
    const width = box.clientWidth;
    const plot = new uPlot(
      {
        ...options,
        width,
        height,
        legend: { show: false },
        cursor: { ...options.cursor, sync: { key: 'time' }, drag: { x: true, y: false } },
        scales: { ...options.scales, x: { time: false, range: (_, min, max) => [min, max] } },
        hooks: {
          ...options.hooks,
          drawClear: [drawBackground],
          setScale: [(u: uPlot, key: string) => this.#syncTimeRange(u, key)],
          setCursor: [(u: uPlot) => (reading.textContent = onCursor(u))],
        },
      },
      data,
      box,
    );
    plot.root.setAttribute('role', 'img');
    plot.root.setAttribute(
      'aria-label',
      `${title}: ${plot.axes
        .map(({ label }) => String(label ?? ''))
        .toReversed()
        .join(' against ')}`,
    );
    const { min, max } = this.#plots[0]?.scales['x'] ?? {};
    this.#plots.push(plot);
    plot.setScale('x', { min: min ?? this.#whole[0], max: max ?? this.#whole[1] });
    plot.over.addEventListener('dblclick', () => this.#setTimeRange(...this.#whole));
    new ResizeObserver(() => {
      const { clientWidth } = box;
      if (clientWidth > 0 && clientWidth !== plot.width)
        plot.setSize({ width: clientWidth, height });
    }).observe(box);
  }

  /** Applies the time range of one chart to all others. */
  #syncTimeRange(plot: uPlot, key: string): void {
    if (key !== 'x' || this.#isSetting) return;
    const { min, max } = plot.scales['x'] ?? {};
    if (min === undefined || max === undefined) return;
    // The logs begin before the charts do, and end after them.
    const [first, last] = this.#whole;
    this.#logs?.showRange(
      min > first ? min * 1e9 : 0,
      Math.max(max * 1e9, max < last ? 0 : this.#lastLogNs),
    );
    this.#isSetting = true;
    for (const other of this.#plots) if (other !== plot) other.setScale('x', { min, max });
    this.#isSetting = false;
  }

  /** Shifts the range by the fraction `by` of its width, and scales it by `factor`. */
  #panAndZoom(by: number, factor: number): void {
    const { min = 0, max = 0 } = this.#plots[0]?.scales['x'] ?? {};
    const length = max - min;
    const [first, last] = this.#whole;
    const width = Math.min(last - first, length * factor);
    const from = Math.min(last - width, Math.max(first, min + by * length));
    this.#setTimeRange(from, from + width);
  }

  #setTimeRange(min: number, max: number): void {
    this.#plots[0]?.setScale('x', { min, max });
  }
}

function faultColour({ light, dark }: ChartFaultBand): string {
  return isDarkTheme() ? dark : light;
}

function drawViolationMark(plot: uPlot, timeNs: number): void {
  const { ctx, bbox } = plot;
  const [x, end] = timeRangeToCanvasX(plot, timeNs, timeNs);
  if (x > end) return;
  ctx.save();
  ctx.fillStyle = readCssColourVariable('bad');
  ctx.fillRect(x - devicePixelRatio, bbox.top, 2 * devicePixelRatio, bbox.height);
  ctx.restore();
}

function drawFaultBands(plot: uPlot, faults: readonly ChartFaultBand[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  for (const fault of faults) {
    const [from, to] = timeRangeToCanvasX(plot, fault.startNs, fault.healNs);
    if (to <= from) continue;
    ctx.globalAlpha = 0.14;
    ctx.fillStyle = faultColour(fault);
    ctx.fillRect(from, bbox.top, to - from, bbox.height);
  }
  ctx.restore();
}

function formatFaultLabel({ number, name, victims }: ChartFaultBand): string {
  return `${number} ${name}${victims.length === 0 ? '' : ` on ${victims.join(', ')}`}`;
}

/** The row of fault labels above the charts. Each label links to the fault's details. */
class FaultLabelRow {
  readonly element: HTMLElement;
  readonly #links: ReadonlyMap<ChartFaultBand, HTMLElement>;

  /** @param hasDetails - whether the page lists the faults */
  constructor(faults: readonly ChartFaultBand[], hasDetails: boolean) {
    this.#links = new Map(
      faults.map((fault) => {
        const text = formatFaultLabel(fault);
        return [
          fault,
          createHtmlElement(
            'a',
            { href: hasDetails ? `#fault-${fault.number}` : undefined, title: `fault ${text}` },
            text,
          ),
        ];
      }),
    );
    const attributes = { class: 'faults', role: 'group', 'aria-label': 'Faults' };
    this.element = createHtmlElement('div', attributes, ...this.#links.values());
    this.applyThemeColours();
  }

  applyThemeColours(): void {
    for (const [fault, link] of this.#links) link.style.setProperty('--band', faultColour(fault));
  }

  /** Positions each label over its band. Overlapping labels move to separate rows. */
  positionLabels(plot: uPlot): void {
    const offset = plot.bbox.left / devicePixelRatio;
    const width = plot.bbox.width / devicePixelRatio;
    const rows: number[] = [];
    for (const [fault, link] of this.#links) {
      const { number, startNs, healNs } = fault;
      const from = Math.max(0, plot.valToPos(startNs / 1e9, 'x'));
      const to = Math.min(width, plot.valToPos(healNs / 1e9, 'x'));
      link.hidden = to <= 0 || from >= width;
      if (link.hidden) continue;
      const size = Math.max(LABEL_WIDTH_PX_MIN, to - from);
      const free = rows.findIndex((end) => end <= from);
      const row = free < 0 ? rows.length : free;
      rows[row] = from + size;
      // A narrow label keeps the number, by which the list of faults explains it.
      link.textContent = size < NAMED_LABEL_WIDTH_PX_MIN ? String(number) : formatFaultLabel(fault);
      link.style.left = `${offset + Math.min(from, width - size)}px`;
      link.style.width = `${size}px`;
      link.style.top = `${row * LABEL_ROW_HEIGHT_PX}px`;
    }
    this.element.style.height = `${rows.length * LABEL_ROW_HEIGHT_PX}px`;
  }
}
