import { formatDuration } from '../../lib/duration.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

/** The time of an undecided check includes the reading of the history, as its budget does. */
export function formatCheckTime({
  valid,
  readNs,
  elapsedNs,
}: Pick<JudgeVerdict, 'valid' | 'readNs' | 'elapsedNs'>): string {
  return valid === 'unknown'
    ? `stopped after ${formatDuration(readNs + elapsedNs)}`
    : `decided in ${formatDuration(elapsedNs)}`;
}
