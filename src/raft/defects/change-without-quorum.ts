import type { Defect } from './defect.ts';

/** A leader starts a membership change although the new voters do not respond. */
export const changeWithoutQuorum: Defect = {
  name: 'change-without-quorum',
  source: 'Raft §6; etcd',
  clientSees: 'the cluster is unavailable after a membership change request, although a quorum is up',
  breaks: 'liveness',
  sought: { changesMembers: true },
  rules: { canDecide: () => true },
};
