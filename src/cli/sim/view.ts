import type { WriteStream } from 'node:tty';
import type { HuntProgress } from '../../sim/search/index.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { bar, isLive, LiveBlock, type Screen } from '../../report/text/live-block.ts';

const BAR_COLUMNS = 24;
/** Between two looks at the progress on a terminal, and elsewhere. */
const DRAW_NS = 200 * MILLISECOND;
const LINE_NS = 10 * SECOND;

export interface HuntExtent {
  /** How much is done, from 0 to 1. */
  readonly share: number;
  /** How many seeds there are; undefined where something else ends it. */
  readonly seeds?: number | undefined;
  /** What is hunted, where it is not everything. */
  readonly what?: string;
}

/** What a person sees while simulations run. */
export interface SimView {
  /** A message that stays. */
  say(text: string): void;
  /** How far a hunt is. */
  progress(progress: HuntProgress, of: HuntExtent): void;
  /** What else goes on: one line, replaced by the next. @param share - how much of it is done, where that is known */
  doing(line: string, share?: number): void;
  close(): void;
}

/** A line that is drawn in place on a terminal; plain lines now and then everywhere else, and with `--json`. */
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
    // What is over in a moment needs no line of progress.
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
