import type { IsolationLevel } from '../../checker/index.ts';
import { toExcuse } from '../analysis/anomalies/excuses.ts';
import { type Allowance, deriveAllowance } from '../contracts/allowance.ts';
import type { KnownViolationEntry } from '../results/expectations.ts';
import type { DocumentedAnomalies } from '../results/manifest.ts';
import { formatUtcDate } from './expectations.ts';

/**
 * Returns what the store may do to one workload.
 *
 * @param documented - what the promise for the run's read mode and settings admits
 * @param known - the entries of `--expect` for the target and the workload
 */
export function planAllowance(
  { hasWeakReads, weaknesses }: DocumentedAnomalies,
  known: readonly KnownViolationEntry[],
  isolation: IsolationLevel | undefined,
): Allowance {
  const today = formatUtcDate(new Date());
  const entries = known.filter(({ expires }) => expires >= today);
  const permissions = [...entries, ...weaknesses].map(toExcuse);
  return deriveAllowance({ hasWeakReads, permissions, isolation });
}
