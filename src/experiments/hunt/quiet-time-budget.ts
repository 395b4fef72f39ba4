import { type FaultDescription, wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { SECOND } from '../../lib/duration.ts';
import { findLongestWindowNs, listExcusedLosses } from '../../plan/faults/quiet-time.ts';
import { awaitsServerSettings } from '../../plan/workloads.ts';
import type { WorkloadMix } from './workload-rotation.ts';

/** A trial needs this much time after its quiet time. */
const FAULTS_NS_MIN = 3 * SECOND;

/** Decides which trials get the quiet time before a loss. With a long window, it takes about half of the hunt. */
export class QuietTimeBudget {
  /** By how much the time of the faults exceeds that of the quiet times. */
  #creditNs = 0;

  /**
   * Returns `Trial.quietTimeNs` for a trial with these faults.
   *
   * @param leftNs - the rest of the hunt's budget
   */
  offer(mix: WorkloadMix, faults: readonly FaultDescription[], leftNs: number): number | undefined {
    if (faults.length === 0) return undefined;
    const allowDocumented = mix.some((one) => one.hasDocumentedAnomalies);
    const losses = mix
      .flatMap((one) => listExcusedLosses(one, { allowDocumented }))
      .filter((one) => wasFaultInjected(one.faults, faults));
    const windowNs = findLongestWindowNs(losses);
    // Only the trial learns the window from the servers.
    if (windowNs === undefined) return awaitsServerSettings(mix[0].system) ? 0 : undefined;
    return this.#creditNs >= 0 && windowNs + FAULTS_NS_MIN <= leftNs ? windowNs : undefined;
  }

  spend(quietTimeNs: number, faultsNs: number): void {
    this.#creditNs += faultsNs - quietTimeNs;
  }
}
