import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { injectNetworkFault } from './network.ts';

/**
 * Holds back the outgoing messages of each new leader, immediately or after a short delay, and
 * delivers them later. The muted leader keeps appending client writes, so its log diverges from the
 * majority that elects the next leader. This provokes Raft §5.4.2 (Figure 8), which minutes of
 * other faults rarely reach.
 *
 * It can instead mute a leader that starts a membership change, so that the others may start a
 * different one (§6).
 */
export interface MuteLeaderFault {
  readonly type: 'mute-leader';
  /** The trigger. Defaults to `elected`. */
  readonly once?: 'elected' | 'changing-members';
  /** The maximum delay before a leader is muted. Half of the leaders get no delay. */
  readonly afterNsMax: number;
  /** The maximum duration of each muting. */
  readonly lastsNsMax: number;
}

/** Disposal unmutes all nodes. */
export function injectMuteLeaderFault(
  cluster: SimCluster,
  { once = 'elected', afterNsMax, lastsNsMax }: MuteLeaderFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  let isOn = true;
  const silences = new Set<AsyncDisposable>();
  const mute = async (node: NodeId, afterNs: number, lastsNs: number): Promise<void> => {
    // With no delay, the leader is muted before it sends its first message.
    if (afterNs > 0) await cluster.sleep(afterNs);
    if (!isOn) return;
    const links = { of: [node], direction: 'sent' } as const;
    const cut = { type: 'network', links, trouble: { type: 'cut' } } as const;
    const silence = await injectNetworkFault(cluster, cut, random);
    silences.add(silence);
    if (isOn) await cluster.sleep(lastsNs);
    silences.delete(silence);
    await silence[Symbol.asyncDispose]();
  };
  const stopListening = cluster.addTriggerListener(once, (node) => {
    const afterNs = random.float() < 0.5 ? 0 : random.integer(1, afterNsMax);
    void mute(node, afterNs, random.integer(1, lastsNsMax));
  });
  return {
    [Symbol.asyncDispose]: async () => {
      isOn = false;
      stopListening();
      for (const silence of silences) await silence[Symbol.asyncDispose]();
    },
  };
}
