import type { WriteStream } from 'node:tty';
import type { HuntProgress } from '../../sim/search/index.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { bar, isLive, LiveBlock, type Screen } from '../../report/text/live-block.ts';

const BAR_COLUMNS = 24;
/**
 * The interval between progress updates on a terminal (`DRAW_NS`) and in other output (`LINE_NS`).
 */
const DRAW_NS = 200 * MILLISECOND;
const LINE_NS = 10 * SECOND;

export interface HuntExtent {
  /** The completed fraction, from 0 to 1. */
  readonly share: number;
  /** The total number of seeds. Undefined if a time limit or a finding ends the search. */
  readonly seeds?: number | undefined;
  /** The planted bug being searched for, if any. */
  readonly what?: string;
}

/** The progress display of `gong sim`. */
export interface SimView {
  /** Prints a permanent message. */
  say(text: string): void;
  /** Shows the progress of a seed search. */
  progress(progress: HuntProgress, of: HuntExtent): void;
  /**
   * Shows a status line that the next one replaces. @param share - the completed fraction, if known
   */
  doing(line: string, share?: number): void;
  close(): void;
}

/**
 * Creates a view that redraws one line on a terminal. Elsewhere, and with `--json`, it prints a
 * plain line periodically.
 */
export function makeSimView(
  stream: Screen & Pick<WriteStream, 'isTTY'>,
  flags: { readonly json?: boolean } = {},
): SimView {
  const block = isLive(stream, flags) ? new LiveBlock(stream) : undefined;
  let shownNs = -Infinity;
  const isDue = (): boolean => {
    const nowNs = performance.now() * MILLISECOND;
    if (nowNs - shownNs < (block === undefined ? LINE_NS : DRAW_NS)) return false;
    const isFirst = shownNs === -Infinity;
    shownNs = nowNs;
    // Skip the first plain line, so that a short run prints no progress.
    return block !== undefined || !isFirst;
  };
  const show = (line: string, share?: number): void => {
    if (!isDue()) return;
    if (block === undefined) stream.write(`  ${line}\n`);
    else block.draw([`  ${share === undefined ? '' : `${bar(share, BAR_COLUMNS)}  `}${line}`]);
  };
  return {
    say: (text) => (block === undefined ? void stream.write(text) : block.say(text)),
    progress: (progress, of) => show(progressLine(progress, of), of.share),
    doing: show,
    close: () => block?.erase(),
  };
}

function progressLine(
  { done, simulatedNs, wallNs }: HuntProgress,
  { seeds: all, what }: HuntExtent,
): string {
  const seeds = all === undefined ? `${done} seeds` : `${done} of ${all} seeds`;
  const simulated = `${Math.round(simulatedNs / SECOND)} s simulated`;
  const hunted = what === undefined ? '' : `${what}  `;
  return `${hunted}${seeds} in ${formatDuration(wallNs)}, ${simulated}`;
}
