import type { WriteStream } from 'node:tty';
import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import {
  progressBar,
  canRedrawInPlace,
  RedrawableTerminalLines,
  type TerminalOutput,
} from '../../report/text/live-block.ts';
import type { RunStage } from './run.ts';
import {
  describeCheckerLag,
  describeFaultsInProgress,
  describeProgress,
  formatSeconds,
} from './text.ts';

const PROGRESS_BAR_COLUMNS = 24;

const STAGE_LABELS: Readonly<Record<RunStage, string>> = {
  up: 'starting the cluster',
  settle: 'waiting for the cluster to settle',
  run: 'starting the workload',
  heal: 'faults healed; waiting for the cluster to settle',
  'final-reads': 'running final reads on every node',
  down: 'stopping the cluster',
  judge: 'checking the rest of the history',
  report: 'writing the results',
};

export interface RunProgressDisplay {
  print(text: string): void;
  progress(progress: RunProgress): void;
  stage(stage: RunStage): void;
  /** Stops drawing progress. Messages are still printed. A second call does nothing. */
  close(): void;
  /** The interval between progress updates; undefined for the harness's default. */
  readonly progressIntervalNs?: number;
}

/** Returns a view that redraws in place on a terminal, or prints lines otherwise. */
export function makeRunView(
  stream: TerminalOutput & Pick<WriteStream, 'isTTY'>,
  flags: { readonly json?: boolean } = {},
): RunProgressDisplay {
  if (canRedrawInPlace(stream, flags)) return createLiveBlockView(stream);
  return {
    print: (text) => void stream.write(text),
    progress: (progress) => void stream.write(describeProgress(progress)),
    stage: (stage) => {
      if (stage === 'judge') stream.write(`${STAGE_LABELS[stage]}\n`);
    },
    close: () => {},
  };
}

function createLiveBlockView(screen: TerminalOutput): RunProgressDisplay {
  const block = new RedrawableTerminalLines(screen);
  let isOpen = true;
  let lines: readonly string[] = [];
  const draw = (next: readonly string[]): void => {
    lines = next;
    if (isOpen) block.draw(lines);
  };
  return {
    progressIntervalNs: 1_000_000_000,
    print: (text) => {
      block.eraseAndPrint(text);
      if (lines.length > 0) draw(lines);
    },
    progress: (progress) => draw(progressLines(progress)),
    stage: (stage) => draw([`  ${STAGE_LABELS[stage]}`]),
    close: () => {
      isOpen = false;
      lines = [];
      block.erase();
    },
  };
}

/** Returns the four progress lines shown during the workload, most important first. */
export function progressLines(progress: RunProgress): readonly string[] {
  const { elapsedNs, totalNs, okPerSecond, p50Ns, p99Ns, counts, leader, term } = progress;
  const share = totalNs > 0 ? elapsedNs / totalNs : 0;
  const leadership =
    leader === undefined && term === 0 ? '' : `leader ${leader ?? '?'}   term ${term}   `;
  // Latency percentiles need at least one successful operation.
  const latency =
    okPerSecond > 0
      ? `p50 ${formatDuration(p50Ns)}   p99 ${formatDuration(p99Ns)}`
      : 'no successful operations';
  return [
    `  ${progressBar(share, PROGRESS_BAR_COLUMNS)}  ${Math.round(elapsedNs / 1e9)} of ${formatSeconds(totalNs)}${describeCheckerLag(progress)}`,
    `  ${Math.round(okPerSecond)} ok/s   ${latency}`,
    `  ok ${counts.ok}   fail ${counts.fail}   info ${counts.info}`,
    `  ${leadership}${describeFaultsInProgress(progress)}`,
  ];
}
