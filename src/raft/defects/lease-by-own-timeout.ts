import { leaseEndNs } from '../core/rules.ts';
import type { Defect } from './defect.ts';

/** A leader assumes that every voter has its own election timeout, whatever the voter reports. */
export const leaseByOwnTimeout: Defect = {
  name: 'lease-by-own-timeout',
  source: 'thesis §6.4.1',
  clientSees:
    'a lease read returns a stale value during a rolling change of `raft.electionTimeout`',
  breaks: 'safety',
  sought: { readsByLease: true, changesTimeout: true },
  rules: {
    leaseEndNs: (state) => leaseEndNs({ ...state, patienceNs: state.electionTimeoutNsMin }),
  },
};
