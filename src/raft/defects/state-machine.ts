import { decodePeerMessage } from '../driver/peer-message.ts';
import type { Defect } from './defect.ts';

export const STATE_MACHINE_DEFECTS: readonly Defect[] = [
  // The state machine does not deduplicate the writes of a session.
  {
    name: 'retry-applied-twice',
    source: 'Raft §8, thesis §6.3',
    clientSees: 'a retried write takes effect twice',
    breaks: 'safety',
    sought: { workload: 'sessions' },
    activeWith: { sessions: true },
    stateRules: { cachedResponse: () => undefined },
    seenWith:
      '--nodes 3 --workload sessions --nemesis reset:all --duration 45s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
  },
  // The state machine accepts a write from an expired session as new.
  {
    name: 'write-without-session',
    source: 'thesis §6.3; jetcd#1444',
    clientSees: 'a retried write takes effect twice',
    breaks: 'safety',
    sought: { workload: 'sessions' },
    activeWith: { sessions: true, set: ['raft.sessionExpiry=1s'] },
    stateRules: { refusesUnknownSession: () => false },
  },
  // A session treats a sequence number whose response it has discarded as new.
  {
    name: 'number-forgotten',
    source: 'thesis §6.3',
    clientSees: 'a retried write takes effect twice',
    breaks: 'safety',
    sought: { workload: 'sessions' },
    activeWith: { sessions: true },
    stateRules: { isDiscardedSequence: () => false },
  },
  // The state machine grants a lock that is already held.
  {
    name: 'lock-granted-while-held',
    source: 'Chubby (Burrows 2006) §2.4; etcd#11456',
    clientSees: 'two clients hold the same lock at the same time',
    breaks: 'safety',
    sought: { workload: 'lock' },
    stateRules: { mayAcquireLock: () => true },
    seenWith: '--nodes 3 --workload lock',
  },
  // Any client can release a lock, not only its holder.
  {
    name: 'lock-released-by-others',
    source: 'Chubby (Burrows 2006) §2.4',
    clientSees: 'two clients hold the same lock at the same time',
    breaks: 'safety',
    sought: { workload: 'lock' },
    stateRules: { isLockHolder: ({ deadlineMs, nowMs }) => deadlineMs > nowMs },
    seenWith: '--nodes 3 --workload lock',
  },
  // Fencing tokens restart at 1 after a lock is released.
  {
    name: 'token-starts-again',
    source: 'Chubby (Burrows 2006) §2.4',
    clientSees: 'a former lock holder is accepted as the current one',
    breaks: 'safety',
    sought: { workload: 'lock' },
    stateRules: { fencingToken: ({ before }) => (before ?? 0) + 1 },
    seenWith: '--nodes 3 --workload lock',
  },
  // A follower forwards each write to the leader twice.
  {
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
      knowsAddressOf: (node) => network.knowsAddressOf?.(node) ?? true,
    }),
    seenWith: '--nodes 3 --workload counter',
  },
];
