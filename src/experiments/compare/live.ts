import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { describeProgress } from '../run/text.ts';
import { type RunProgressDisplay, SILENT_VIEW } from '../run/view.ts';
import { type ExperimentControl, sendProgress, nestControl } from '../control.ts';

export const INTERRUPT_MESSAGE =
  'healing faults, stopping and reporting partial results (interrupt again to exit immediately)';

const PROGRESS_BAR_COLUMNS = 24;
/** A log shows the progress of longer runs. Each of the others soon has the line of its result. */
const LONG_RUN_NS = 15 * SECOND;
const UPDATES_PER_LOG_LINE = 5;
/** A longer table would scroll out of a small terminal window. */
const TABLE_LINES_MAX = 16;

/** The label of the progress line. `table` holds the results so far, drawn above it. */
export interface ProgressLabel {
  readonly title: string;
  readonly table?: readonly string[];
}

export function sendSeriesProgress(
  control: ExperimentControl,
  { title, table = [] }: ProgressLabel,
  progress: string,
  logged = '',
): void {
  const lines = [...table.slice(0, TABLE_LINES_MAX), `  ${title}  ${progress}`];
  sendProgress(control, lines, logged && `  ${title}  ${logged}\n`);
}

/** Returns the view of one run of a series. */
export function createRunView(
  control: ExperimentControl,
  label: ProgressLabel,
): RunProgressDisplay {
  let updates = 0;
  return {
    ...SILENT_VIEW,
    progressIntervalNs: 1_000_000_000,
    progress(progress) {
      const isLogged = ++updates % UPDATES_PER_LOG_LINE === 0 && progress.totalNs > LONG_RUN_NS;
      const logged = isLogged ? describeProgress(progress).trim() : '';
      sendSeriesProgress(control, label, formatProgress(progress), logged);
    },
    stage: () => sendSeriesProgress(control, label, progressBar(0, PROGRESS_BAR_COLUMNS)),
  };
}

/** Returns the view of each run of a simultaneous pair. A short pair shows only its phase. */
export function createPairView(
  control: ExperimentControl,
  { title, table = [] }: ProgressLabel,
): (side: 0 | 1) => RunProgressDisplay {
  const lines = ['', ''];
  return (side) => ({
    ...SILENT_VIEW,
    // The clusters take turns, so a single second may have no operation.
    progressIntervalNs: UPDATES_PER_LOG_LINE * SECOND,
    progress(progress) {
      if (progress.totalNs <= LONG_RUN_NS) return;
      const line = `  ${title}, cluster ${side + 1}  ${describeProgress(progress)}`;
      lines[side] = line.trimEnd();
      sendProgress(control, [...table.slice(0, TABLE_LINES_MAX), ...lines], line);
    },
  });
}

/** Returns the control of one benchmark of a series: its notes and its progress get the label, and errors pass. */
export function createBenchControl(
  control: ExperimentControl,
  label: ProgressLabel,
): ExperimentControl {
  return {
    ...nestControl(control),
    onEvent(event) {
      if (event.type === 'error') control.onEvent(event);
      if (event.type === 'progress')
        sendSeriesProgress(control, label, event.lines.at(-1)?.trim() ?? '', event.logText.trim());
      if (event.type === 'note' && typeof event.text === 'string')
        sendSeriesProgress(control, label, event.text.split('\n')[0]?.trim() ?? '');
    },
  };
}

function formatProgress({ elapsedNs, totalNs, okPerSecond, p50Ns }: RunProgress): string {
  const share = totalNs > 0 ? elapsedNs / totalNs : 0;
  const latency = okPerSecond > 0 ? `p50 ${formatDuration(p50Ns)}` : 'no successful operations';
  return `${progressBar(share, PROGRESS_BAR_COLUMNS)}  ${Math.round(okPerSecond)} ok/s   ${latency}`;
}
