import { hasQuorum } from '../core/configuration.ts';
import type { Defect } from './defect.ts';

/** A leader confirms a read with responses to the previous heartbeat round. */
export const readByEarlierRound: Defect = {
  name: 'read-by-earlier-round',
  source: 'thesis §6.4; etcd#20418, d-engine#381',
  clientSees: 'a read returns a stale value',
  breaks: 'safety',
  rules: {
    isReadConfirmed: ({ configuration, round, acknowledgedRound }) =>
      hasQuorum(configuration, (voter) => acknowledgedRound(voter) >= round - 1),
  },
};
