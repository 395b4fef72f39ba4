import { escapeToOneLine } from '../../lib/one-line.ts';
import type { NodeId } from '../../raft/core/types.ts';

/** The state that a node's lane shows on lines about other nodes. */
export type LifeLine = 'down' | 'up';

const TIME_WIDTH = 10;
/** Just wide enough for `L12 1234/1250`. */
const LANE_WIDTH = 13;
const LINE_WIDTH = 160;
const TEXT_WIDTH_MIN = 60;
/** The indentation of a continuation line. */
const CONTINUED = '  ';

const LIFE_LINES: Readonly<Record<LifeLine, string>> = { down: 'x', up: '|' };

/**
 * Lays out trace lines as the time, one lane per node, and the text. Lines are ASCII and at most
 * 160 columns wide for up to five nodes.
 */
export class Lanes {
  readonly #nodes: readonly NodeId[];
  readonly #lifeLines: LifeLine[];
  readonly #textWidth: number;

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
    this.#lifeLines = nodes.map(() => 'down');
    const used = TIME_WIDTH + 2 + LANE_WIDTH * nodes.length;
    this.#textWidth = Math.max(TEXT_WIDTH_MIN, LINE_WIDTH - used);
  }

  /** Returns the line with the column names. */
  header(): string {
    return this.#line('# seconds', [...this.#nodes], 'what happens');
  }

  set(node: NodeId, lifeLine: LifeLine): void {
    this.#lifeLines[this.#nodes.indexOf(node)] = lifeLine;
  }

  /**
   * @param at - the node that the line is about, if any, and the content of its lane
   * @param parts - the text, wrapped between parts unless a single part is too long
   */
  lines(atNs: number, at: { node?: NodeId; cell?: string }, parts: readonly string[]): string[] {
    const cells = this.#nodes.map((node, i) => {
      if (node === at.node && at.cell !== undefined) return at.cell;
      return LIFE_LINES[this.#lifeLines[i] ?? 'down'];
    });
    const time = (atNs / 1e9).toFixed(6).padStart(TIME_WIDTH);
    return this.#wrap(parts).map((text) => this.#line(time, cells, text));
  }

  #line(time: string, cells: readonly string[], text: string): string {
    const lanes = cells.map((cell) => cell.padEnd(LANE_WIDTH)).join('');
    return `${time.padEnd(TIME_WIDTH)}  ${lanes}${text}`.trimEnd();
  }

  #wrap(parts: readonly string[]): string[] {
    const lines: string[] = [];
    let line = '';
    for (const part of parts.flatMap((one) => this.#chunks(ascii(one)))) {
      const joined = line === '' ? part : `${line} ${part}`;
      if (line !== '' && joined.length > this.#textWidth) {
        lines.push(line);
        line = CONTINUED + part;
      } else line = joined;
    }
    return [...lines, line];
  }

  /** Splits an overlong part, at spaces if possible. */
  #chunks(part: string): string[] {
    const widthMax = this.#textWidth - CONTINUED.length;
    const chunks: string[] = [];
    let rest = part;
    while (rest.length > widthMax) {
      const space = rest.lastIndexOf(' ', widthMax);
      const end = space > 0 ? space : widthMax;
      chunks.push(rest.slice(0, end));
      rest = rest.slice(end).trimStart();
    }
    return [...chunks, rest];
  }
}

/** Converts `§5.2` to `section 5.2` and escapes other non-ASCII characters as JSON does. */
function ascii(text: string): string {
  return escapeToOneLine(text.replaceAll('§§', 'sections ').replaceAll('§', 'section ')).replaceAll(
    /[^\u0020-\u007E]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
