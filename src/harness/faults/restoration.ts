import type { Clock } from '../../contracts/clock.ts';
import type { NodeId } from '../../contracts/names.ts';
import { SECOND } from '../../lib/duration.ts';
import type { ClusterStatusPoller } from '../observer.ts';

/** How long a wiped node may need to recover. It receives all data again, while the load continues. */
const RESTORE_TIMEOUT_NS = 30 * SECOND;

interface RestorationContext {
  readonly clock: Clock;
  readonly observer: ClusterStatusPoller;
  /** Returns when the last fault healed; `Infinity` while one is under way. */
  readonly quietSinceNs: () => number;
}

/**
 * Waits until the victims of a wipe have their data again, and returns false if they do not in time.
 * Another fault may keep them from their peers or hide their lag, so only the time and the probes
 * after the last heal count.
 */
export async function waitForRestoration(
  victims: readonly NodeId[],
  { clock, observer, quietSinceNs }: RestorationContext,
  signal: AbortSignal,
): Promise<boolean> {
  const isRestored = (): boolean =>
    [...victims, ...observer.voters].every((node) =>
      observer.hasRespondedSince(node, quietSinceNs()),
    ) &&
    observer.isSettled() &&
    observer.laggingVoters().length === 0;
  const isLate = (): boolean => clock.now() - quietSinceNs() >= RESTORE_TIMEOUT_NS;
  let hasRecovered = false;
  await observer.waitUntil(() => (hasRecovered = isRestored()) || isLate(), Infinity, signal);
  return hasRecovered;
}
