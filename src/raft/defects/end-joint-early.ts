import type { Defect } from './defect.ts';

/** A leader appends C_new before C_old,new is committed. */
export const endJointEarly: Defect = {
  name: 'end-joint-early',
  source: 'Raft §6, Figure 11',
  clientSees: 'an acknowledged write is lost after a membership change',
  breaks: 'safety',
  rules: { mayEndJoint: () => true },
};
