import { decodePeerMessage } from '../driver/peer-message.ts';
import type { Defect } from './defect.ts';

/** A follower forwards each write to the leader twice. */
export const forwardedTwice: Defect = {
  name: 'forwarded-twice',
  source: 'Raft §8; redisraft#13, jetcd#1444',
  clientSees: 'a write takes effect twice',
  breaks: 'safety',
  network: (network) => ({
    send(to, bytes) {
      if (decodePeerMessage(bytes).type === 'forward') network.send(to, bytes);
      return network.send(to, bytes);
    },
    flush: () => network.flush?.(),
    knows: (node) => network.knows?.(node) ?? true,
  }),
  seenWith: '--nodes 3 --workload counter',
};
