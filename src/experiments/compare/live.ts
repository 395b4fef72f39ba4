import type { WriteStream } from 'node:tty';
import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import { bar, isLive, LiveBlock, type Screen } from '../../report/text/live-block.ts';
import type { RunView } from '../run/view.ts';

/** What a signal does to several runs, for the person who sent it. */
export const ON_SIGNAL = 'healing, stopping, and telling what is known (once more to end at once)';

const BAR_COLUMNS = 24;
/** More would push the block out of a small window. */
const TABLE_LINES_MAX = 16;

/** What a person sees while several runs are done: on a terminal one line that is drawn in place. */
export class ComparisonView {
  readonly #screen: Screen;
  readonly #block: LiveBlock | undefined;

  constructor(
    stream: Screen & Pick<WriteStream, 'isTTY'>,
    flags: { readonly json?: boolean | undefined } = {},
  ) {
    this.#screen = stream;
    this.#block = isLive(stream, flags) ? new LiveBlock(stream) : undefined;
  }

  /** A message that stays. */
  say(text: string): void {
    if (this.#block === undefined) this.#screen.write(text);
    else this.#block.say(text);
  }

  /** For one run. @param title - what it is. @param table - what is known so far, drawn above it */
  ofRun(title: string, table: readonly string[] = []): RunView {
    const block = this.#block;
    const shown = table.slice(0, TABLE_LINES_MAX);
    const draw = (progress: string): void => block?.draw([...shown, `  ${title}  ${progress}`]);
    return {
      progressIntervalNs: 1_000_000_000,
      say: (text) => this.say(text),
      progress: (progress) => draw(progressText(progress)),
      stage: () => draw(bar(0, BAR_COLUMNS)),
      close: () => block?.erase(),
    };
  }
}

function progressText({ elapsedNs, totalNs, okPerSecond, p50Ns }: RunProgress): string {
  const share = totalNs > 0 ? elapsedNs / totalNs : 0;
  const latency = okPerSecond > 0 ? `p50 ${formatDuration(p50Ns)}` : 'nothing succeeds';
  return `${bar(share, BAR_COLUMNS)}  ${Math.round(okPerSecond)} ok/s   ${latency}`;
}
