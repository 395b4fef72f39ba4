import type { Defect } from './defect.ts';

/** A restarted node remembers its term but forgets its vote. */
export const forgetVote: Defect = {
  name: 'forget-vote',
  source: 'Raft §5.2, Figure 2 (persistent state); camunda#5356, hazelcast PR#16643',
  clientSees: 'two leaders of one term acknowledge different writes, and one of them is lost',
  breaks: 'safety',
  rules: { rememberedHardState: ({ term }) => ({ term, votedFor: undefined }) },
};
