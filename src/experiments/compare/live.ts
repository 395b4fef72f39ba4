import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import {
  progressBar,
  canRedrawInPlace,
  RedrawableTerminalLines,
} from '../../report/text/live-block.ts';
import type { RunProgressDisplay } from '../run/view.ts';

export const INTERRUPT_MESSAGE =
  'healing faults, stopping and reporting partial results (interrupt again to exit immediately)';

const PROGRESS_BAR_COLUMNS = 24;
/** A longer table would scroll out of a small terminal window. */
const TABLE_LINES_MAX = 16;

export interface PairProgressView extends Disposable {
  showPhase(phase: string): void;
  /** The view of either run. */
  readonly ofRun: RunProgressDisplay;
}

/** Shows the progress of a series of runs. On a terminal, the progress line is redrawn in place. */
export class SeriesProgressView {
  readonly #block: RedrawableTerminalLines | undefined;

  constructor(flags: { readonly json?: boolean | undefined }) {
    this.#block = canRedrawInPlace(process.stderr, flags)
      ? new RedrawableTerminalLines(process.stderr)
      : undefined;
  }

  print(text: string): void {
    if (this.#block === undefined) process.stderr.write(text);
    else this.#block.eraseAndPrint(text);
  }

  /** Returns the view of one run. `table` is drawn above its progress line. */
  createRunView(title: string, table: readonly string[] = []): RunProgressDisplay {
    const draw = (progress: string): void => this.#draw(table, `${title}  ${progress}`);
    return {
      progressIntervalNs: 1_000_000_000,
      print: (text) => this.print(text),
      progress: (progress) => draw(formatProgress(progress)),
      stage: () => draw(progressBar(0, PROGRESS_BAR_COLUMNS)),
      close: () => this.#block?.erase(),
    };
  }

  /** Returns the view of two simultaneous runs, which shows the phase of the pair. */
  createPairView(title: string, table: readonly string[] = []): PairProgressView {
    const showPhase = (phase: string): void => this.#draw(table, `${title}  ${phase}`);
    const ignore = (): void => {};
    showPhase('starting the clusters');
    return {
      showPhase,
      ofRun: { print: (text) => this.print(text), progress: ignore, stage: ignore, close: ignore },
      [Symbol.dispose]: () => this.#block?.erase(),
    };
  }

  #draw(table: readonly string[], line: string): void {
    this.#block?.draw([...table.slice(0, TABLE_LINES_MAX), `  ${line}`]);
  }
}

function formatProgress({ elapsedNs, totalNs, okPerSecond, p50Ns }: RunProgress): string {
  const share = totalNs > 0 ? elapsedNs / totalNs : 0;
  const latency = okPerSecond > 0 ? `p50 ${formatDuration(p50Ns)}` : 'no successful operations';
  return `${progressBar(share, PROGRESS_BAR_COLUMNS)}  ${Math.round(okPerSecond)} ok/s   ${latency}`;
}
