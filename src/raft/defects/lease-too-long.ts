import type { Defect } from './defect.ts';

/** A lease lasts longer than the followers wait before they elect a new leader. */
export const leaseTooLong: Defect = {
  name: 'lease-too-long',
  source: 'thesis §6.4.1; Consul 2014 (aphyr.com/posts/316)',
  clientSees: 'a lease read returns a stale value',
  breaks: 'safety',
  sought: { readsByLease: true },
  rules: {
    // Otherwise a partitioned leader would step down before its lease expires.
    mustStepDown: ({ nowNs, quorumHeardNs, electionTimeoutNsMin }) =>
      nowNs - quorumHeardNs >= 3 * electionTimeoutNsMin,
    leaseEndNs: ({ sentNs, patienceNs }) => sentNs + 3 * patienceNs,
  },
};
