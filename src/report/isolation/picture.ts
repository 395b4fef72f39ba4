import type { ReportedEdge } from '../../../checker/index.ts';
import { sanitizeLine } from '../markdown.ts';
import type { XmlElement } from '../xml.ts';
import { DEPENDENCY_EDGE_LABELS } from './wording.ts';

const DRAWN_TRANSACTIONS_MAX = 6;
const KEY_LENGTH_MAX = 12;

/** One transaction of a cycle and the label of its outgoing edge. */
interface CycleTransactionLabels {
  readonly name: string;
  readonly label: string;
}

/** Converts edges to diagram nodes. A long cycle loses its middle, and a long key its start. */
function toCycleNodes(edges: readonly ReportedEdge[]): readonly CycleTransactionLabels[] {
  const stops = edges.map(({ from, type, key }) => {
    const whole = key ?? '';
    const short = whole.length > KEY_LENGTH_MAX ? `..${whole.slice(2 - KEY_LENGTH_MAX)}` : whole;
    return {
      name: `T${from + 1}`,
      label: sanitizeLine(`${DEPENDENCY_EDGE_LABELS[type]} ${short}`).trim(),
    };
  });
  if (stops.length <= DRAWN_TRANSACTIONS_MAX) return stops;
  const gap = { name: '...', label: stops.at(-3)?.label ?? '' };
  return [...stops.slice(0, DRAWN_TRANSACTIONS_MAX - 3), gap, ...stops.slice(-2)];
}

/** Draws a cycle in ASCII: horizontally if it fits `width`, otherwise vertically. */
export function drawCycleAsText(edges: readonly ReportedEdge[], width: number): readonly string[] {
  const stops = toCycleNodes(edges);
  const last = stops.at(-1);
  if (last === undefined) return [];
  const arrows = stops.slice(0, -1).map(({ name, label }) => `${name} --${label}--`);
  const top = `${arrows.join('> ').padEnd(last.label.length + 3, '-')}> `;
  if (top.length + last.name.length <= width) {
    const inner = top.length - 1;
    const back = last.label.padStart((inner + last.label.length) >> 1, '-').padEnd(inner, '-');
    return [top + last.name, `^${' '.repeat(inner)}|`, `+${back}+`];
  }
  const rows = stops.flatMap(({ name, label }, i) => [
    ...(i === 0 ? [`+-> ${name}`] : ['|   v', `|   ${name}`]),
    `|   | ${label}`,
  ]);
  return [...rows, '+---+'];
}

/** The node radius, the node spacing and the y coordinates of the two arrow rows, in pixels. */
const [RADIUS, PITCH, TOP, BOTTOM] = [20, 180, 26, 84];

/** Draws a cycle as SVG. It inherits the text colour and needs no style sheet. */
export function drawCycleAsSvg(edges: readonly ReportedEdge[]): XmlElement {
  const stops = toCycleNodes(edges);
  const width = 2 * TOP + (stops.length - 1) * PITCH;
  const children = stops.flatMap(({ name, label }, i) => {
    const x = TOP + i * PITCH;
    const arrow =
      i < stops.length - 1
        ? [
            svgPath(`M${x + RADIUS} ${TOP}H${x + PITCH - RADIUS - 2}m-8 -5l8 5l-8 5`),
            svgText(label, x + PITCH / 2, TOP - 8),
          ]
        : [
            svgPath(`M${x} ${TOP + RADIUS}V${BOTTOM}H${TOP}V${TOP + RADIUS + 2}m-5 8l5 -8l5 8`),
            svgText(label, width / 2, BOTTOM - 8),
          ];
    const circle = { name: 'circle', attributes: { cx: x, cy: TOP, r: RADIUS, ...LINE_STYLE } };
    return [circle, svgText(name, x, TOP + 5), ...arrow];
  });
  const attributes = {
    viewBox: `0 0 ${width} ${BOTTOM + 6}`,
    width,
    role: 'img',
    'aria-label': `A cycle: ${stops.map(({ name, label }) => `${name}, ${label}`).join(', ')}, T1`,
    'font-size': 14,
    'text-anchor': 'middle',
    fill: 'currentColor',
  };
  return { name: 'svg', attributes, children };
}

const LINE_STYLE = { fill: 'none', stroke: 'currentColor', 'stroke-width': 1.5 } as const;

function svgPath(d: string): XmlElement {
  return { name: 'path', attributes: { d, ...LINE_STYLE } };
}

function svgText(text: string, x: number, y: number): XmlElement {
  return { name: 'text', attributes: { x, y }, text };
}
