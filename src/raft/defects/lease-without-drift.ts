import type { Defect } from './defect.ts';

/** A lease does not allow for clock drift. */
export const leaseWithoutDrift: Defect = {
  name: 'lease-without-drift',
  source: 'thesis §6.4.1',
  clientSees:
    'a lease read returns a stale value when clocks drift',
  breaks: 'safety',
  sought: { readsByLease: true },
  rules: {
    leaseEndNs: ({ sentNs, patienceNs }) => sentNs + patienceNs,
  },
};
