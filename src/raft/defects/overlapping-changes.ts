import type { Defect } from './defect.ts';

/** A leader starts a membership change while another one is in progress. */
export const overlappingChanges: Defect = {
  name: 'overlapping-changes',
  source: 'Raft §6, thesis §4.1; openraft PR#2051, etcd#12359',
  clientSees: 'an acknowledged write is lost after two membership changes',
  breaks: 'safety',
  rules: { mayBeginChange: () => true },
};
