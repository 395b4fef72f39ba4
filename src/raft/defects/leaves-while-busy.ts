import type { Defect } from './defect.ts';

/** A leader that is being removed keeps appending, so no follower can take over immediately. */
export const leavesWhileBusy: Defect = {
  name: 'leaves-while-busy',
  source: 'thesis §3.10, §4.2.2',
  clientSees: 'the cluster is unavailable for an election timeout after a busy leader is removed',
  breaks: 'liveness',
  sought: { changesMembers: true },
  rules: { mayAppendCommands: () => true },
};
