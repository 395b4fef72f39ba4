import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import {
  describeCheckerLag,
  describeFaultsInProgress,
  describeProgress,
  formatSeconds,
} from './text.ts';
import { type ExperimentControl, sendProgress, type EventText, sendNote } from '../control.ts';
import type { HarnessStage } from '../../harness/run-options.ts';

const PROGRESS_BAR_COLUMNS = 24;

const STAGE_LABELS: Readonly<Record<RunStage, string>> = {
  up: 'starting the cluster',
  settle: 'waiting for the cluster to settle',
  run: 'starting the workload',
  heal: 'faults healed; waiting for the cluster to settle',
  'final-reads': 'running final reads on every node',
  audit: 'auditing: reading under other leaders, and after a restart',
  down: 'stopping the cluster',
  judge: 'checking the rest of the history',
  report: 'writing the results',
};

export interface RunProgressDisplay {
  /** Shows a part of the plan, or the status line. */
  note(text: EventText): void;
  /** False if the caller reports the result of the run. */
  readonly showsSummary: boolean;
  progress(progress: RunProgress): void;
  stage(stage: RunStage): void;
  /** The interval between progress updates; undefined for the harness's default. */
  readonly progressIntervalNs?: number | undefined;
}

export type RunStage = HarnessStage | 'judge' | 'report';

export const SILENT_VIEW: RunProgressDisplay = {
  note: () => {},
  showsSummary: false,
  progress: () => {},
  stage: () => {},
};

/** Returns the view of a run that is not part of a series. */
export function makeRunView(control: ExperimentControl): RunProgressDisplay {
  return {
    note: (text) => sendNote(control, text),
    showsSummary: true,
    progressIntervalNs: control.isLive === true ? 1_000_000_000 : undefined,
    progress: (progress) =>
      sendProgress(control, progressLines(progress), describeProgress(progress)),
    stage(stage) {
      const label = STAGE_LABELS[stage];
      sendProgress(control, [`  ${label}`], stage === 'judge' ? `${label}\n` : '');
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
    `  ${progressBar(share, PROGRESS_BAR_COLUMNS)}  ${Math.round(elapsedNs / 1e9)} of ${formatSeconds(Math.max(totalNs, elapsedNs))}${describeCheckerLag(progress)}`,
    `  ${Math.round(okPerSecond)} ok/s   ${latency}`,
    `  ok ${counts.ok}   fail ${counts.fail}   info ${counts.info}`,
    `  ${leadership}${describeFaultsInProgress(progress)}`,
  ];
}
