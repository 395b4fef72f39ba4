import type { JudgeProgress } from '../../analysis/judge/decide-all.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { OutputStream } from '../../report/text/terminal.ts';
import {
  progressBar,
  canRedrawInPlace,
  RedrawableTerminalLines,
} from '../../report/text/live-block.ts';

const PROGRESS_BAR_COLUMNS = 24;
/** A check that finishes within this time prints no progress. */
const FIRST_PROGRESS_DELAY_NS = 2 * SECOND;
const PROGRESS_INTERVAL_NS = { terminal: SECOND / 2, log: 10 * SECOND };

/** Reports a check's progress on stderr, as a live line on a terminal or as log lines. */
export class CheckProgressReporter implements Disposable {
  readonly #file: string;
  readonly #stream: OutputStream;
  readonly #block: RedrawableTerminalLines | undefined;
  readonly #now: () => number;
  readonly #begin: number;
  /** The start time of the current phase (reading or checking). */
  #phaseStart: number;
  #reportedAt: number;
  #isReading = true;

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
    this.#stream = stream;
    this.#block = canRedrawInPlace(stream, { json })
      ? new RedrawableTerminalLines(stream)
      : undefined;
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
    if (this.#isReading) this.#phaseStart = this.#now();
    this.#isReading = false;
    const failed = keysInvalid === 0 ? '' : `, ${keysInvalid} not linearizable`;
    const keys = `${keysDecided} of ${keysTotal} keys decided${failed}`;
    this.#printProgress(keys, keysDecided / keysTotal);
  }

  [Symbol.dispose](): void {
    this.#block?.erase();
  }

  /** @param share - the completed fraction of the current phase, if known */
  #printProgress(what: string, share: number | undefined): void {
    const now = this.#now();
    const every =
      this.#block === undefined ? PROGRESS_INTERVAL_NS.log : PROGRESS_INTERVAL_NS.terminal;
    if (now - this.#begin < FIRST_PROGRESS_DELAY_NS || now - this.#reportedAt < every) return;
    this.#reportedAt = now;
    const leftNs =
      share === undefined || share <= 0 ? 0 : (1 / share - 1) * (now - this.#phaseStart);
    // An estimate under one second would be outdated before anyone reads it.
    const line = leftNs >= SECOND ? `${what}, about ${formatDuration(leftNs)} left` : what;
    if (this.#block === undefined) this.#stream.write(`${this.#file}: ${line}\n`);
    else {
      const drawn = share === undefined ? '' : `${progressBar(share, PROGRESS_BAR_COLUMNS)}  `;
      this.#block.draw([this.#file, `  ${drawn}${line}`]);
    }
  }
}
