import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { type CrashSideOfCall, type PortCall, RECOVERY_IO_CALLS } from '../node-ports.ts';
import type { SimNode } from '../node.ts';
import { type VictimSelector, chooseVictims, toFaultHandle } from './victims.ts';

/**
 * Crashes processes inside a port call, rather than between two events, and restarts them after the
 * profile's `restartNs`. If only recovery makes that call, the victims are first crashed and
 * restarted so that a recovery takes place.
 */
export interface CrashFault {
  readonly type: 'crash';
  readonly victims: VictimSelector;
  readonly how: 'kill' | 'power-failure';
  readonly call: PortCall | 'any';
  /** The number of the matching call that crashes, counted from 1 at the start of the fault. */
  readonly nth: number;
  readonly moment: CrashSideOfCall;
  /** How many further incarnations also crash, each within its first `nth` calls. */
  readonly again: number;
}

/** Disposal disarms the pending crashes and restarts the nodes that this fault stopped. */
export async function injectCrashFault(
  cluster: SimCluster,
  fault: CrashFault,
  random: SeededRandomGenerator,
): Promise<AsyncDisposable> {
  const ends = chooseVictims(cluster, fault.victims, random).map((victim) =>
    armNodeCrashes(cluster, cluster.node(victim), fault, random.fork(victim)),
  );
  return toFaultHandle(ends);
}

/** Arms the crashes of one node and returns a function that ends the fault. */
function armNodeCrashes(
  cluster: SimCluster,
  node: SimNode,
  { how, call, nth, moment, again }: CrashFault,
  random: SeededRandomGenerator,
): () => void {
  const { minNs, maxNs } = cluster.profile.restartNs;
  let deathsLeft = 1 + again;
  let disarm: (() => void) | undefined;
  let start: (() => void) | undefined;
  const arm = (at: number): void => {
    disarm = node.armCrashPoint({
      call,
      nth: at,
      moment,
      how,
      onCrash() {
        deathsLeft -= 1;
        start = node.startAfter(random.integer(minNs, maxNs));
        if (deathsLeft > 0) arm(random.integer(1, nth));
      },
    });
  };
  arm(nth);
  if (call !== 'any' && RECOVERY_IO_CALLS.includes(call)) {
    node.stop({ type: how === 'kill' ? 'killed' : 'power-failure' });
    node.start();
  }
  return () => {
    disarm?.();
    start?.();
  };
}
