import type { SearchProgress } from '../../sim/search/index.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import type { SimContext } from './plan.ts';
import { type ExperimentControl, sendProgress } from '../control.ts';

const PROGRESS_BAR_COLUMNS = 24;
const PROGRESS_INTERVAL_NS = { terminal: 200 * MILLISECOND, log: 10 * SECOND };

/** Returns a `showStatus` that limits how often it sends progress. */
export function makeStatusSender(control: ExperimentControl): SimContext['showStatus'] {
  const intervalNs = PROGRESS_INTERVAL_NS[control.isLive === true ? 'terminal' : 'log'];
  let shownNs = -Infinity;
  return (line, share) => {
    const nowNs = performance.now() * MILLISECOND;
    if (nowNs - shownNs < intervalNs) return;
    const bar = share === undefined ? '' : `${progressBar(share, PROGRESS_BAR_COLUMNS)}  `;
    // Skip the first plain line, so that a short run prints no progress.
    sendProgress(control, [`  ${bar}${line}`], shownNs === -Infinity ? '' : `  ${line}\n`);
    shownNs = nowNs;
  };
}

/** @param all - the number of seeds; undefined if a time limit or a finding ends the search */
export function formatSearchProgress(
  { done, simulatedNs, wallNs }: SearchProgress,
  all?: number,
): string {
  const seeds = all === undefined ? `${done} seeds` : `${done} of ${all} seeds`;
  const simulated = `${Math.round(simulatedNs / SECOND)} s simulated`;
  return `${seeds} in ${formatDuration(wallNs)}, ${simulated}`;
}
