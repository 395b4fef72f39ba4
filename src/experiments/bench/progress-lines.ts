import { quantileNs } from '../../analysis/statistics/interval-histogram.ts';
import { formatDuration } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { type ExperimentControl, sendProgress } from '../control.ts';
import {
  appendSample,
  type LoadProgressView,
  type ProgressSample,
  type ShownLoad,
} from './load/progress.ts';

const PROGRESS_BAR_COLUMNS = 24;
/** A log gets one line for this many samples. */
const SAMPLES_PER_LOG_LINE = 5;

/** Each line has the figures since the previous one, so that a stall stands out. */
export function showLoadProgress(control: ExperimentControl, load: ShownLoad): LoadProgressView {
  const { operation, connections, measuredMs, isWarmUp } = load;
  const title = isWarmUp ? 'warming up' : `${operation.name}, connections ${connections}`;
  const describe = (sample: ProgressSample): string =>
    `${Math.round(sample.elapsedMs / 1000)} of ${Math.round(measuredMs / 1000)} s  ${describeFigures(sample)}`;
  let unlogged: ProgressSample | undefined;
  let samples = 0;
  return {
    show(sample) {
      unlogged = appendSample(unlogged, sample);
      const isDue = ++samples % SAMPLES_PER_LOG_LINE === 0;
      const bar = progressBar(sample.elapsedMs / measuredMs, PROGRESS_BAR_COLUMNS);
      const lines = [`  ${bar}  ${title}`, `  ${describe(sample)}`];
      sendProgress(control, lines, isDue ? `  ${title}  ${describe(unlogged)}\n` : '');
      if (isDue) unlogged = undefined;
    },
    [Symbol.dispose]() {
      if (samples > 0) sendProgress(control, []);
    },
  };
}

function describeFigures({ durationMs, succeeded, errors, latencies }: ProgressSample): string {
  const at = (fraction: number): string =>
    formatDuration(quantileNs(latencies, fraction, Infinity));
  return [
    `${Math.round((1000 * succeeded) / Math.max(1, durationMs))} ok/s`,
    succeeded === 0 ? 'no successful operations' : `p50 ${at(0.5)}  p99 ${at(0.99)}`,
    ...(errors === 0 ? [] : [`errors ${errors}`]),
  ].join('  ');
}
