import type uPlot from 'uplot';
import type { PageFault } from './data.ts';
import { h } from './dom.ts';
import { isDark } from './theme.ts';

const ROW_HEIGHT = 24;
const LABEL_MIN = 26;

/** The row of fault labels above the charts. Each label links to the fault's details. */
export class FaultStrip {
  readonly element: HTMLElement;
  readonly #links: ReadonlyMap<PageFault, HTMLElement>;

  constructor(faults: readonly PageFault[]) {
    this.#links = new Map(
      faults.map((fault) => {
        const { number, name, victims } = fault;
        const on = victims.length === 0 ? '' : ` on ${victims.join(', ')}`;
        const text = `${number} ${name}${on}`;
        return [fault, h('a', { href: `#fault-${number}`, title: `fault ${text}` }, text)];
      }),
    );
    this.element = h(
      'div',
      { class: 'faults', role: 'group', 'aria-label': 'Faults' },
      ...this.#links.values(),
    );
    this.colour();
  }

  static colourOf({ light, dark }: PageFault): string {
    return isDark() ? dark : light;
  }

  colour(): void {
    for (const [fault, link] of this.#links) {
      link.style.setProperty('--band', FaultStrip.colourOf(fault));
    }
  }

  /** Positions each label over its band. Overlapping labels move to separate rows. */
  place(plot: uPlot): void {
    const offset = plot.bbox.left / devicePixelRatio;
    const width = plot.bbox.width / devicePixelRatio;
    const rows: number[] = [];
    for (const [{ startNs, healNs }, link] of this.#links) {
      const from = Math.max(0, plot.valToPos(startNs / 1e9, 'x'));
      const to = Math.min(width, plot.valToPos(healNs / 1e9, 'x'));
      link.hidden = to <= 0 || from >= width;
      if (link.hidden) continue;
      const size = Math.max(LABEL_MIN, to - from);
      const free = rows.findIndex((end) => end <= from);
      const row = free < 0 ? rows.length : free;
      rows[row] = from + size;
      link.style.left = `${offset + Math.min(from, width - size)}px`;
      link.style.width = `${size}px`;
      link.style.top = `${row * ROW_HEIGHT}px`;
    }
    this.element.style.height = `${rows.length * ROW_HEIGHT}px`;
  }
}
