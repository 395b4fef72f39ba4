import type { Defect } from './defect.ts';

/** A node grants a pre-vote only to a candidate with a strictly longer log. */
export const preVoteForLongerLogsOnly: Defect = {
  name: 'pre-vote-for-longer-logs-only',
  source: 'thesis §9.6; hashicorp/raft PR#605',
  clientSees: 'the cluster is unavailable after the first leader fails, although a quorum is up',
  breaks: 'liveness',
  rules: {
    mayGrantPreVote: ({ ownLog, candidateLog }) =>
      candidateLog.index > ownLog.index || ownLog.index === 0,
  },
};
