import { sanitizeLine } from '../markdown.ts';
import type { XmlElement } from '../xml.ts';

export const MARGIN = 16;
/** The width of one character at 12 px in the widest of the listed fonts. */
export const CHARACTER_WIDTH = 7.25;

export const COLOURS = {
  text: '#1f2328',
  faint: '#6e7781',
  rule: '#d0d7de',
  strong: '#cfe3fb',
  strongEdge: '#2f6fbf',
  openEdge: '#8c959f',
  culprit: '#ffd8d3',
  culpritEdge: '#cf222e',
  own: '#eaeef2',
} as const;

interface SvgFrame {
  readonly width: number;
  readonly height: number;
  readonly title: string;
  readonly definitions: readonly XmlElement[];
}

/** Returns a self-contained image with a white background and a heading. */
export function svgDocument(
  { width, height, title, definitions }: SvgFrame,
  children: readonly XmlElement[],
): XmlElement {
  return {
    name: 'svg',
    attributes: {
      xmlns: 'http://www.w3.org/2000/svg',
      width,
      height,
      viewBox: `0 0 ${width} ${height}`,
      'font-family': 'ui-monospace, SFMono-Regular, Menlo, Consolas, monospace',
      'font-size': 12,
      role: 'img',
    },
    children: [
      { name: 'title', text: sanitizeLine(title) },
      { name: 'defs', children: definitions },
      svgRectangle({ x: 0, y: 0, width, height, fill: '#ffffff' }),
      svgText({ x: MARGIN, y: MARGIN + 10, fill: COLOURS.text, 'font-weight': 600 }, title),
      ...children,
    ],
  };
}

export function svgRectangle(attributes: NonNullable<XmlElement['attributes']>): XmlElement {
  return { name: 'rect', attributes };
}

export function svgText(
  attributes: NonNullable<XmlElement['attributes']>,
  content: string,
): XmlElement {
  return { name: 'text', attributes, text: sanitizeLine(content) };
}
