import type { SimCluster } from '../cluster.ts';
import { deriveRecoveryBounds, checkLiveness } from '../liveness/liveness.ts';
import type { RangeNs } from '../profile.ts';
import type { Simulation } from '../simulation.ts';
import type { Scenario } from './scenario.ts';

/** Returns the intervals without an active fault, relative to the start of the clients. */
export function faultFreeIntervals({ faults, durationNs }: Scenario): readonly RangeNs[] {
  const calm: RangeNs[] = [];
  let freeNs = 0;
  for (const fault of faults.toSorted((a, b) => a.atNs - b.atNs)) {
    if (fault.atNs > freeNs) calm.push({ minNs: freeNs, maxNs: fault.atNs });
    freeNs = Math.max(freeNs, fault.atNs + fault.durationNs);
  }
  if (freeNs < durationNs) calm.push({ minNs: freeNs, maxNs: durationNs });
  return calm;
}

/**
 * Checks liveness during a run, in each fault-free interval that is longer than the liveness
 * bounds.
 *
 * @param when.ended - stops the checks
 * @param when.isRequired - whether the run still guarantees liveness
 */
export async function checkLivenessBetweenFaults(
  sim: Simulation,
  cluster: SimCluster,
  scenario: Scenario,
  { ended, isRequired }: { readonly ended: AbortSignal; readonly isRequired: () => boolean },
): Promise<void> {
  const beganNs = sim.now();
  const { profile, nodes } = scenario;
  for (const { minNs, maxNs } of faultFreeIntervals(scenario)) {
    // Faults heal exactly at `minNs`, so wait one more nanosecond.
    await sim.sleep(beganNs + minNs + 1 - sim.now(), ended);
    if (ended.aborted || !isRequired()) return;
    const entries = Math.max(0, ...cluster.nodeStatuses().map(({ log }) => log.lastIndex));
    const { leaderNs, progressNs } = deriveRecoveryBounds({ profile, nodes, entries });
    if (beganNs + maxNs - sim.now() >= leaderNs + progressNs) await checkLiveness(sim, cluster);
  }
}
