import type { Defect } from './defect.ts';

/** The state machine does not deduplicate the writes of a session. */
export const retryAppliedTwice: Defect = {
  name: 'retry-applied-twice',
  source: 'Raft §8, thesis §6.3',
  clientSees: 'a retried write takes effect twice',
  breaks: 'safety',
  sought: { workload: 'sessions' },
  stateRules: { keptAnswer: () => undefined },
  seenWith:
    '--nodes 3 --workload sessions --nemesis reset:all --duration 45s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
};
