import { formatDuration } from '../../lib/duration.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

/** An undecided check may have stopped while it read the history, so its time includes the reading. */
export function formatCheckTime({
  valid,
  readNs,
  elapsedNs,
}: Pick<JudgeVerdict, 'valid' | 'readNs' | 'elapsedNs'>): string {
  return valid === 'unknown'
    ? `stopped after ${formatDuration(readNs + elapsedNs)}`
    : `decided in ${formatDuration(elapsedNs)}`;
}
