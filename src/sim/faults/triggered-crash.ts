import { MILLISECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import type { CrashSideOfCall, PortCall } from '../node-ports.ts';

/**
 * Crashes each node in the step of a trigger event or a few port calls later. A crash at a random
 * time would miss these windows of microseconds.
 *
 * - `young-leader`: a new leader crashes, and the next one must not treat its first entries as
 *   committed (Raft §5.4.2, Figure 8).
 * - `young-voter`: a voter crashes and restarts immediately, so that another candidate of the same
 *   term may request its vote (§5.2, Figure 2: `votedFor` is durable before the response).
 * - `snapshot-sender`: the sender crashes, and the next leader continues from its own file (§7).
 */
export interface TriggeredCrashFault {
  readonly type: 'young-leader' | 'young-voter' | 'snapshot-sender';
  readonly how: 'kill' | 'power-failure';
  readonly call: PortCall | 'any';
  /** The crash happens at a random one of the next `nthMax` matching calls. */
  readonly nthMax: number;
  readonly moment: CrashSideOfCall;
}

const TRIGGER_BY_FAULT_TYPE = {
  'young-leader': 'elected',
  'young-voter': 'voted',
  'snapshot-sender': 'snapshot-read',
} as const;

/** Disposal disarms the pending crashes and restarts the nodes that this fault stopped. */
export function injectTriggeredCrash(
  cluster: SimCluster,
  { type, how, call, nthMax, moment }: TriggeredCrashFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const { restartNs } = cluster.profile;
  const immediateNs = { minNs: MILLISECOND, maxNs: Math.max(MILLISECOND, restartNs.minNs) };
  const { minNs, maxNs } = type === 'young-voter' ? immediateNs : restartNs;
  const ends: (() => void)[] = [];
  const stopListening = cluster.addTriggerListener(TRIGGER_BY_FAULT_TYPE[type], (id) => {
    const node = cluster.node(id);
    const disarm = node.armCrashPoint({
      call,
      nth: random.integer(1, nthMax),
      moment,
      how,
      onCrash: () => ends.push(node.startAfter(random.integer(minNs, maxNs))),
    });
    ends.push(disarm);
  });
  return {
    [Symbol.asyncDispose]: async () => {
      stopListening();
      for (const end of ends) end();
    },
  };
}
