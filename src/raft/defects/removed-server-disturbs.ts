import type { Defect } from './defect.ts';

/** A removed node keeps campaigning, and the other nodes grant its requests. */
export const removedServerDisturbs: Defect = {
  name: 'removed-server-disturbs',
  source: 'Raft §6, thesis §4.2.3; hashicorp/raft#524',
  clientSees: 'elections repeat, and requests fail between them',
  breaks: 'liveness',
  sought: { changesMembers: true },
  rules: {
    mayStand: () => true,
    refusesDisturbance: () => false,
    mayGrantPreVote: () => true,
  },
};
