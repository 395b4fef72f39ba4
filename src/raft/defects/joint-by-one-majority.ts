import { type Configuration, hasQuorum } from '../core/configuration.ts';
import { leaderCommitIndex } from '../core/rules.ts';
import type { Defect } from './defect.ts';

/** During joint consensus a majority of the new voters alone decides. */
export const jointByOneMajority: Defect = {
  name: 'joint-by-one-majority',
  source: 'Raft §6, Figure 11; redisraft#17, aphyr.com/posts/330',
  clientSees: 'an acknowledged write is lost after a membership change',
  breaks: 'safety',
  rules: {
    leaderCommitIndex: (state) =>
      leaderCommitIndex({ ...state, configuration: onlyNew(state.configuration) }),
    isElected: ({ configuration, hasVote }) => hasQuorum(onlyNew(configuration), hasVote),
  },
};

function onlyNew(configuration: Configuration): Configuration {
  return { ...configuration, outgoing: [] };
}
