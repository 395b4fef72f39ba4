import { allVoters } from '../core/configuration.ts';
import type { Defect } from './defect.ts';

/** A leader confirms a read only after all voters have responded. */
export const readsNeedEverybody: Defect = {
  name: 'reads-need-everybody',
  source: 'thesis §6.4; etcd#22214',
  clientSees: 'no read succeeds while one node is down',
  breaks: 'liveness',
  rules: {
    isReadConfirmed: ({ configuration, round, acknowledgedRound }) =>
      allVoters(configuration).every((voter) => acknowledgedRound(voter) >= round),
  },
  seenWith:
    "--nodes 5 --nemesis partition:ring --nemesis-interval 23s --duration 20s --threshold 'unavailable(read) < 2.5s'",
};
