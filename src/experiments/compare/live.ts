import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { type RunProgressDisplay, SILENT_VIEW } from '../run/view.ts';
import { type ExperimentControl, sendProgress, nestControl } from '../control.ts';

export const INTERRUPT_MESSAGE =
  'healing faults, stopping and reporting partial results (interrupt again to exit immediately)';

const PROGRESS_BAR_COLUMNS = 24;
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
): void {
  sendProgress(control, [...table.slice(0, TABLE_LINES_MAX), `  ${title}  ${progress}`]);
}

/** Returns the view of one run of a series. */
export function createRunView(
  control: ExperimentControl,
  label: ProgressLabel,
): RunProgressDisplay {
  return {
    ...SILENT_VIEW,
    progressIntervalNs: 1_000_000_000,
    progress: (progress) => sendSeriesProgress(control, label, formatProgress(progress)),
    stage: () => sendSeriesProgress(control, label, progressBar(0, PROGRESS_BAR_COLUMNS)),
  };
}

/** Returns the control of one benchmark of a series: its notes become progress, and only errors pass. */
export function createBenchControl(
  control: ExperimentControl,
  label: ProgressLabel,
): ExperimentControl {
  return {
    ...nestControl(control),
    onEvent(event) {
      if (event.type === 'error') control.onEvent(event);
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
