import type { JudgeProgress } from '../../analysis/judge/decide-all.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { OutputStream } from '../../report/text/coloured.ts';
import { bar, isLive, LiveBlock } from '../../report/text/live-block.ts';

const BAR_COLUMNS = 24;
/** Who waits for less wants to see the verdict, and nothing else. */
const SILENT_NS = 2 * SECOND;
const EVERY_NS = { terminal: SECOND / 2, log: 10 * SECOND };

/**
 * How far a check has come, on standard error: on a terminal a line that changes, elsewhere a line now and
 * then.
 */
export class CheckProgress implements Disposable {
  readonly #file: string;
  readonly #stream: OutputStream;
  readonly #block: LiveBlock | undefined;
  readonly #now: () => number;
  readonly #begin: number;
  /** When the part began that goes on now. */
  #partBegin: number;
  #said: number;
  #isReading = true;

  /** @param options - `now`: monotonic, in nanoseconds */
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
    this.#block = isLive(stream, { json }) ? new LiveBlock(stream) : undefined;
    this.#now = now;
    this.#begin = now();
    this.#partBegin = this.#begin;
    this.#said = this.#begin;
  }

  /** So many bytes of the file were read. @param size - undefined where nobody knows it */
  read({ position, size }: { readonly position: number; readonly size: number | undefined }): void {
    const of = size === undefined ? '' : ` of ${formatSize(size)}`;
    this.#say(
      `${formatSize(position)}${of} read`,
      size === undefined ? undefined : position / size,
    );
  }

  decided({ keysDecided, keysTotal, keysInvalid }: JudgeProgress): void {
    if (this.#isReading) this.#partBegin = this.#now();
    this.#isReading = false;
    const failed = keysInvalid === 0 ? '' : `, ${keysInvalid} not linearizable`;
    const keys = `${keysDecided} of ${keysTotal} keys decided${failed}`;
    this.#say(keys, keysDecided / keysTotal);
  }

  [Symbol.dispose](): void {
    this.#block?.erase();
  }

  /** If it goes on as it did, in nanoseconds. */
  #left(share: number): number | undefined {
    return share > 0 ? (1 / share - 1) * (this.#now() - this.#partBegin) : undefined;
  }

  /** @param share - how much of this part is done, where that is known */
  #say(what: string, share: number | undefined): void {
    const now = this.#now();
    const every = this.#block === undefined ? EVERY_NS.log : EVERY_NS.terminal;
    if (now - this.#begin < SILENT_NS || now - this.#said < every) return;
    this.#said = now;
    const leftNs = share === undefined ? undefined : this.#left(share);
    // Less is over before it is read.
    const isSoon = leftNs === undefined || leftNs < SECOND;
    const line = `${what}${isSoon ? '' : `, about ${formatDuration(leftNs)} left`}`;
    if (this.#block === undefined) this.#stream.write(`${this.#file}: ${line}\n`);
    else {
      const drawn = share === undefined ? '' : `${bar(share, BAR_COLUMNS)}  `;
      this.#block.draw([this.#file, `  ${drawn}${line}`]);
    }
  }
}
