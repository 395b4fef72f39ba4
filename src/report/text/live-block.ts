/** The terminal interface. `columns` can change at any time. */
export interface TerminalOutput {
  write(text: string): unknown;
  readonly columns?: number;
}

/** Returns true if lines can be redrawn in place: on a capable terminal, without `--json`. */
export function canRedrawInPlace(
  stream: { readonly isTTY?: boolean | undefined },
  flags: { readonly json?: boolean | undefined } = {},
): boolean {
  return stream.isTTY === true && flags.json !== true && process.env['TERM'] !== 'dumb';
}

const DEFAULT_TERMINAL_WIDTH = 80;
/** Moves to the first column and clears the rest of the screen. */
const ANSI_CLEAR_BELOW = '\r\u001B[J';

/**
 * A block of lines at the bottom of a terminal that is redrawn in place. The cursor stays visible
 * at the start of the line below, so the terminal is left intact however the process ends, and
 * stray output starts on its own line.
 */
export class RedrawableTerminalLines {
  readonly #screen: TerminalOutput;
  #drawn: readonly string[] = [];

  constructor(screen: TerminalOutput) {
    this.#screen = screen;
  }

  /** @param lines - printable text without escape sequences; long lines are truncated */
  draw(lines: readonly string[]): void {
    // The last column stays free, because a full line would leave the cursor's row ambiguous.
    const shown = lines.map((line) => fitToWidth(line, this.#columns - 1));
    this.#screen.write(`${this.#ansiClearSequence()}${shown.map((line) => `${line}\n`).join('')}`);
    this.#drawn = shown;
  }

  /** Erases the block and prints text in its place. The next `draw` restores the block below it. */
  eraseAndPrint(text: string): void {
    this.#screen.write(`${this.#ansiClearSequence()}${text}`);
    this.#drawn = [];
  }

  printAbove(text: string): void {
    const lines = this.#drawn;
    this.eraseAndPrint(text);
    if (lines.length > 0) this.draw(lines);
  }

  erase(): void {
    if (this.#drawn.length > 0) this.eraseAndPrint('');
  }

  get #columns(): number {
    return Math.max(2, this.#screen.columns ?? DEFAULT_TERMINAL_WIDTH);
  }

  #ansiClearSequence(): string {
    if (this.#drawn.length === 0) return '';
    // After the terminal is narrowed, a line can take several rows.
    const rows = this.#drawn.reduce(
      (sum, line) => sum + Math.max(1, Math.ceil(line.length / this.#columns)),
      0,
    );
    return `\u001B[${rows}A${ANSI_CLEAR_BELOW}`;
  }
}

/** Truncates a line, and replaces characters that may not be one column wide with `?`. */
function fitToWidth(line: string, columns: number): string {
  const narrow = line.replaceAll(/[^\u0020-\u007E\u00A0-\u024F\u2026\u2580-\u259F\u03BC]/gu, '?');
  return narrow.length <= columns ? narrow : `${narrow.slice(0, Math.max(0, columns - 1))}…`;
}

/** Draws a progress bar for a share from 0 to 1. */
export function progressBar(share: number, columns: number): string {
  const filled = Math.round(Math.min(1, Math.max(0, share)) * columns);
  return '█'.repeat(filled) + '░'.repeat(columns - filled);
}
