import { escapeToOneLine } from '../../lib/one-line.ts';
import type { NodeId } from '../../raft/core/types.ts';

/** The state that a node's lane shows on lines about other nodes. */
export type NodeUpDownState = 'down' | 'up';

const TIME_COLUMN_WIDTH = 10;
/** Just wide enough for `L12 1234/1250`. */
const LANE_WIDTH = 13;
const LINE_WIDTH = 160;
const TEXT_WIDTH_MIN = 60;
const CONTINUATION_INDENT = '  ';

const UP_DOWN_SYMBOLS: Readonly<Record<NodeUpDownState, string>> = { down: 'x', up: '|' };

/**
 * Lays out trace lines as the time, one lane per node, and the text. Lines are ASCII and at most
 * 160 columns wide for up to five nodes.
 */
export class TraceLaneLayout {
  readonly #nodes: readonly NodeId[];
  readonly #lifeLines: NodeUpDownState[];
  readonly #textWidth: number;

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
    this.#lifeLines = nodes.map(() => 'down');
    const used = TIME_COLUMN_WIDTH + 2 + LANE_WIDTH * nodes.length;
    this.#textWidth = Math.max(TEXT_WIDTH_MIN, LINE_WIDTH - used);
  }

  /** Returns the line with the column names. */
  formatHeader(): string {
    return this.#formatLine('# seconds', [...this.#nodes], 'what happens');
  }

  setNodeState(node: NodeId, lifeLine: NodeUpDownState): void {
    this.#lifeLines[this.#nodes.indexOf(node)] = lifeLine;
  }

  /**
   * @param at - the node that the line is about, if any, and the content of its lane
   * @param parts - the text, wrapped between parts unless a single part is too long
   */
  formatLines(
    atNs: number,
    at: { node: NodeId | undefined; cell: string | undefined },
    parts: readonly string[],
  ): string[] {
    const cells = this.#nodes.map((node, i) => {
      if (node === at.node && at.cell !== undefined) return at.cell;
      return UP_DOWN_SYMBOLS[this.#lifeLines[i] ?? 'down'];
    });
    const time = (atNs / 1e9).toFixed(6).padStart(TIME_COLUMN_WIDTH);
    return this.#wrapText(parts).map((text) => this.#formatLine(time, cells, text));
  }

  #formatLine(time: string, cells: readonly string[], text: string): string {
    const lanes = cells.map((cell) => cell.padEnd(LANE_WIDTH)).join('');
    return `${time.padEnd(TIME_COLUMN_WIDTH)}  ${lanes}${text}`.trimEnd();
  }

  #wrapText(parts: readonly string[]): string[] {
    const lines: string[] = [];
    let line = '';
    for (const part of parts.flatMap((one) => this.#splitLongText(escapeToAscii(one)))) {
      const joined = line === '' ? part : `${line} ${part}`;
      if (line !== '' && joined.length > this.#textWidth) {
        lines.push(line);
        line = CONTINUATION_INDENT + part;
      } else line = joined;
    }
    return [...lines, line];
  }

  /** Splits an overlong part, at spaces if possible. */
  #splitLongText(part: string): string[] {
    const widthMax = this.#textWidth - CONTINUATION_INDENT.length;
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
function escapeToAscii(text: string): string {
  return escapeToOneLine(text.replaceAll('§§', 'sections ').replaceAll('§', 'section ')).replaceAll(
    /[^\u0020-\u007E]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
