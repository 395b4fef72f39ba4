import { MILLISECOND } from '../../lib/duration.ts';
import type { Random } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import type { CrashMoment, PortCall } from '../node-ports.ts';

/** The crash that follows a trigger event. */
interface TriggeredCrash {
  readonly how: 'kill' | 'power-failure';
  readonly call: PortCall | 'any';
  /** The crash happens at a random one of the next `nthMax` matching calls. */
  readonly nthMax: number;
  readonly moment: CrashMoment;
}

/**
 * Crashes each new leader in its first step or a few port calls later, and restarts it after the
 * profile's `restartNs`. The next leader must not treat its first entries as committed (Raft
 * §5.4.2, Figure 8). A crash at a random time would miss this window of microseconds.
 */
export interface YoungLeaderFault extends TriggeredCrash {
  readonly type: 'young-leader';
}

/**
 * Crashes each node shortly after it votes and restarts it immediately, so that another candidate
 * of the same term may request its vote (Raft §5.2, Figure 2: `votedFor` is durable before the
 * response).
 */
export interface YoungVoterFault extends TriggeredCrash {
  readonly type: 'young-voter';
}

/**
 * Crashes each node that sends a snapshot, so that the next leader continues from its own file
 * (Raft §7). Snapshot transfers are too rare for random crashes to hit.
 */
export interface SnapshotSenderFault extends TriggeredCrash {
  readonly type: 'snapshot-sender';
}

/** The cluster event that triggers each kind of crash. */
const TRIGGERS = {
  'young-leader': 'onElected',
  'young-voter': 'onVoted',
  'snapshot-sender': 'onSnapshotRead',
} as const;

/** Disposal disarms the pending crashes and restarts the nodes that this fault stopped. */
export function injectTriggeredCrash(
  cluster: SimCluster,
  { type, how, call, nthMax, moment }: YoungLeaderFault | YoungVoterFault | SnapshotSenderFault,
  random: Random,
): AsyncDisposable {
  const { restartNs } = cluster.profile;
  const immediateNs = { minNs: MILLISECOND, maxNs: Math.max(MILLISECOND, restartNs.minNs) };
  const { minNs, maxNs } = type === 'young-voter' ? immediateNs : restartNs;
  const ends: (() => void)[] = [];
  const stopListening = cluster[TRIGGERS[type]]((id) => {
    const node = cluster.node(id);
    const disarm = node.crashAt({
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
