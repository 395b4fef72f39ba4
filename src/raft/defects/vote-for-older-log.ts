import { LOG_START } from '../core/log.ts';
import { mayGrantPreVote, mayGrantVote } from '../core/rules.ts';
import type { Defect } from './defect.ts';

/**
 * A node votes for a candidate with an outdated log. Clients of real nodes rarely see this, because
 * followers reject a leader that contradicts their committed entries.
 */
export const voteForOlderLog: Defect = {
  name: 'vote-for-older-log',
  source: 'Raft §5.4.1',
  clientSees: 'an acknowledged write is lost after the next election',
  breaks: 'safety',
  rules: {
    mayGrantVote: (question) => mayGrantVote({ ...question, ownLog: LOG_START }),
    mayGrantPreVote: (question) => mayGrantPreVote({ ...question, ownLog: LOG_START }),
  },
};
