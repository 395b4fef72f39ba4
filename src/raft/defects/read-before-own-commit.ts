import type { Defect } from './defect.ts';

/** A new leader serves reads before it has committed an entry of its term. */
export const readBeforeOwnCommit: Defect = {
  name: 'read-before-own-commit',
  source: 'Raft §8, thesis §6.4; etcd#7331, redisraft#18',
  clientSees: 'a read just after an election misses an acknowledged write',
  breaks: 'safety',
  rules: { mayOpenReadRound: () => true },
};
