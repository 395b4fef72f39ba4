import type { Defect } from './defect.ts';

/** A follower grants votes while the lease of its leader relies on it not to. */
export const voteAgainstALease: Defect = {
  name: 'vote-against-a-lease',
  source: 'Raft §6, thesis §6.4.1',
  clientSees: 'a lease read returns a stale value',
  breaks: 'safety',
  sought: { readsByLease: true },
  rules: { refusesDisturbance: () => false },
};
