import type { Defect } from './defect.ts';

/** A leader stays in office after its removal is committed. */
export const removedLeaderStays: Defect = {
  name: 'removed-leader-stays',
  source: 'Raft §6',
  clientSees: 'a removed leader responds to writes late or never',
  breaks: 'safety',
  rules: { mustLeave: () => false },
};
