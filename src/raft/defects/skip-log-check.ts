import type { Defect } from './defect.ts';

/** A follower accepts entries without checking the term of the previous entry. */
export const skipLogCheck: Defect = {
  name: 'skip-log-check',
  source: 'Raft §5.3, Figure 2 (AppendEntries, step 2); CCF PR#6016',
  clientSees: 'reads on different nodes disagree permanently',
  breaks: 'safety',
  rules: { logMatches: (_prev, ownTermAtPrev) => ownTermAtPrev !== undefined },
};
