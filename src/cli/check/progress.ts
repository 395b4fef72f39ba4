import type { JudgeProgress } from '../../analysis/judge/decide-all.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { OutputStream } from '../../report/text/terminal.ts';
import { progressBar, canRedrawInPlace } from '../../report/text/live-block.ts';
import { ProgressDisplay } from '../../report/text/progress-display.ts';

const PROGRESS_BAR_COLUMNS = 24;
/** A check that finishes within this time prints no progress. */
const FIRST_PROGRESS_DELAY_NS = 2 * SECOND;
const PROGRESS_INTERVAL_NS = { terminal: SECOND / 2, log: 10 * SECOND };

const PHASE_LABELS = {
  reading: 'reading and checking',
  checking: 'checking',
  refuted: 'found a key that is not linearizable; completing the check of',
};

/** Reports a check's progress on stderr, as a live line on a terminal or as log lines. */
export class CheckProgressReporter implements Disposable {
  readonly #file: string;
  readonly #isLive: boolean;
  readonly #display: ProgressDisplay;
  readonly #now: () => number;
  readonly #begin: number;
  /** The start time of the current phase (reading or checking). */
  #phaseStart: number;
  #reportedAt: number;
  #phase: keyof typeof PHASE_LABELS = 'reading';
  #wait: Disposable;
  /** The latest progress, even if it was not printed. */
  #latest: string | undefined;

  /** @param options - `now` returns monotonic time in nanoseconds */
  constructor(
    file: string,
    {
      stream = process.stderr,
      now = () => performance.now() * MILLISECOND,
      json,
    }: {
      readonly stream?: OutputStream;
      readonly now?: () => number;
      readonly json?: boolean | undefined;
    } = {},
  ) {
    this.#file = file;
    this.#isLive = canRedrawInPlace(stream, { json });
    this.#display = new ProgressDisplay(stream, this.#isLive, () => now() / MILLISECOND);
    this.#wait = this.#showPhase();
    this.#now = now;
    this.#begin = now();
    this.#phaseStart = this.#begin;
    this.#reportedAt = this.#begin;
  }

  /** @param size - undefined if the size of the input is unknown */
  reportBytesRead(position: number, size: number | undefined): void {
    const of = size === undefined ? '' : ` of ${formatSize(size)}`;
    this.#printProgress(
      `${formatSize(position)}${of} read`,
      size === undefined ? undefined : position / size,
    );
  }

  reportKeysDecided({ keysDecided, keysTotal, keysInvalid }: JudgeProgress): void {
    if (this.#phase === 'reading') this.#phaseStart = this.#now();
    const phase = keysInvalid === 0 ? 'checking' : 'refuted';
    if (phase !== this.#phase) {
      this.#phase = phase;
      this.#wait[Symbol.dispose]();
      this.#wait = this.#showPhase();
      if (phase === 'refuted') this.#reportedAt = -Infinity;
    }
    const failed = keysInvalid === 0 ? '' : `, ${keysInvalid} not linearizable`;
    const keys = `${keysDecided} of ${keysTotal} keys decided${failed}`;
    this.#printProgress(keys, keysDecided / keysTotal);
  }

  [Symbol.dispose](): void {
    this.#display[Symbol.dispose]();
  }

  #showPhase(): Disposable {
    return this.#display.showWait(`${PHASE_LABELS[this.#phase]} ${this.#file}`, () => this.#latest);
  }

  /** @param share - the completed fraction of the current phase, if known */
  #printProgress(what: string, share: number | undefined): void {
    const now = this.#now();
    const every = this.#isLive ? PROGRESS_INTERVAL_NS.terminal : PROGRESS_INTERVAL_NS.log;
    this.#latest = what;
    if (now - this.#begin < FIRST_PROGRESS_DELAY_NS || now - this.#reportedAt < every) return;
    this.#reportedAt = now;
    const leftNs =
      share === undefined || share <= 0 ? 0 : (1 / share - 1) * (now - this.#phaseStart);
    // An estimate under one second would be outdated before anyone reads it.
    const line = leftNs >= SECOND ? `${what}, about ${formatDuration(leftNs)} left` : what;
    const bar = share === undefined ? '' : `${progressBar(share, PROGRESS_BAR_COLUMNS)}  `;
    this.#display.showProgress([this.#file, `  ${bar}${line}`], `${this.#file}: ${line}\n`);
  }
}
