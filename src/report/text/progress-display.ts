import { escapeToOneLine } from '../../lib/one-line.ts';
import { RedrawableTerminalLines, type TerminalOutput } from './live-block.ts';

/** A shorter wait needs no explanation. */
const PATIENCE_MS = 2000;
/** A log names a continuing wait again after this much silence. */
const LOG_SILENCE_MS = 30_000;
const TICK_MS = 250;

/** Returns the current state of a wait, such as the last error of a probe. */
export type WaitDetail = () => string | undefined;

interface Wait {
  readonly what: string;
  readonly detail: WaitDetail | undefined;
  readonly startMs: number;
  isLogged: boolean;
}

/**
 * Shows the progress of a command and what the command is waiting for: on a terminal in a block that
 * is redrawn, and otherwise as lines of a log. Of several waits, it shows the one that began last.
 */
export class ProgressDisplay implements Disposable {
  readonly #block: RedrawableTerminalLines;
  readonly #isLive: boolean;
  readonly #nowMs: () => number;
  #waits: readonly Wait[] = [];
  #timer: NodeJS.Timeout | undefined;
  #progress: readonly string[] = [];
  #progressMs = -Infinity;
  #drawn = '';
  #loggedMs = -Infinity;
  /** A redraw would erase the output of others, so a terminal shows no wait before this time. */
  #quietUntilMs: number;

  /** @param isLive - whether the stream can redraw lines */
  constructor(stream: TerminalOutput, isLive: boolean, nowMs = (): number => performance.now()) {
    this.#block = new RedrawableTerminalLines(stream);
    this.#isLive = isLive;
    this.#nowMs = nowMs;
    this.#quietUntilMs = nowMs() + PATIENCE_MS;
  }

  /** From now on, a terminal shows a wait from its start, because the work may block the timer. */
  showWaitsAtOnce(): void {
    this.#quietUntilMs = -Infinity;
  }

  /**
   * Shows a wait until its disposal. On a terminal, progress that keeps moving takes its place.
   *
   * @param what - an activity, such as `starting the cluster`
   */
  showWait(what: string, detail?: WaitDetail): Disposable {
    const wait = { what, detail, startMs: this.#nowMs(), isLogged: false };
    this.#setWaits([...this.#waits, wait]);
    return { [Symbol.dispose]: () => this.#setWaits(this.#waits.filter((one) => one !== wait)) };
  }

  /** Replaces the progress. A log gets `logText`, if any. */
  showProgress(lines: readonly string[], logText: string): void {
    this.#progress = lines;
    this.#progressMs = this.#nowMs();
    if (this.#isLive) this.#draw();
    else if (logText !== '') this.print(logText);
  }

  /** Prints text that stays above the progress. */
  print(text: string): void {
    this.#block.printAbove(text);
    this.#loggedMs = this.#nowMs();
  }

  /**
   * Erases the progress before other output.
   *
   * @param isOutputDelayed - whether that output passes through a pipe, and may reach the terminal later
   */
  erase(isOutputDelayed = false): void {
    this.#block.erase();
    this.#progress = [];
    this.#drawn = '';
    if (isOutputDelayed) this.#quietUntilMs = this.#nowMs() + PATIENCE_MS;
  }

  [Symbol.dispose](): void {
    this.erase();
    this.#setWaits([]);
  }

  #setWaits(waits: readonly Wait[]): void {
    this.#waits = waits;
    if (waits.length === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    } else this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
    if (this.#isLive) this.#draw();
  }

  #tick(): void {
    if (this.#isLive) return this.#draw();
    if (process.env['GONG_LOG_WAITS'] === '0') return;
    const [wait, nowMs] = [this.#waits.at(-1), this.#nowMs()];
    if (wait === undefined || nowMs - wait.startMs < PATIENCE_MS) return;
    if (nowMs - this.#loggedMs < (wait.isLogged ? LOG_SILENCE_MS : PATIENCE_MS)) return;
    wait.isLogged = true;
    this.print(`${this.#describe(wait).join(': ')}\n`);
  }

  #draw(): void {
    const [wait, nowMs] = [this.#waits.at(-1), this.#nowMs()];
    const isMoving = this.#progress.length > 0 && nowMs - this.#progressMs < PATIENCE_MS;
    const isHidden = wait === undefined || isMoving || nowMs < this.#quietUntilMs;
    const waiting = isHidden ? [] : this.#describe(wait);
    const lines = [...this.#progress, ...waiting.map((line, i) => '  '.repeat(i + 1) + line)];
    if (lines.join('\n') === this.#drawn) return;
    this.#drawn = lines.join('\n');
    this.#block.draw(lines);
  }

  /** Returns the activity with its duration, and the detail, if any. */
  #describe({ what, detail, startMs }: Wait): readonly string[] {
    const elapsedMs = this.#nowMs() - startMs;
    if (elapsedMs < PATIENCE_MS) return [escapeToOneLine(what)];
    return [`${what} (${Math.floor(elapsedMs / 1000)} s)`, detail?.() ?? []]
      .flat()
      .map(escapeToOneLine);
  }
}
