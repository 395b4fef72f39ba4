import type { Defect } from './defect.ts';

/** The state machine grants a lock that is already held. */
export const lockGrantedWhileHeld: Defect = {
  name: 'lock-granted-while-held',
  source: 'Chubby (Burrows 2006) §2.4; etcd#11456',
  clientSees: 'two clients hold the same lock at the same time',
  breaks: 'safety',
  sought: { workload: 'lock' },
  stateRules: { mayAcquire: () => true },
  seenWith: '--nodes 3 --workload lock',
};
