import type { Defect } from './defect.ts';

/** A leader keeps serving lease reads after it has sent TimeoutNow. */
export const leaseWhileHandingOver: Defect = {
  name: 'lease-while-handing-over',
  source: 'thesis §3.10, §6.4.1; openraft PR#1749',
  clientSees: 'a lease read returns a stale value',
  breaks: 'safety',
  sought: { readsByLease: true },
  rules: { holdsLease: ({ nowNs, leaseEndNs }) => nowNs < leaseEndNs },
};
