/** The nemesis event with which a run of the workload `lease` ends. Its value is a `LeaseTerms`. */
export const LEASE_TERMS_EVENT_NAME = 'lease-terms';

export type LeaseTerms = {
  readonly toleranceNs: number;
  /** The periods of the faults and elections in which the store may extend a lease. */
  readonly disturbancesNs: readonly (readonly [fromNs: number, toNs: number])[];
  /** The steps of a wall clock that the leases follow, which may also shorten them. Absent in older runs. */
  readonly clockStepsNs?: readonly (readonly [fromNs: number, toNs: number])[];
};
