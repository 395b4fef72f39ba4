/** One pass of the audit over the retained keys. */
export interface AuditRound {
  /** The start of the reads, in nanoseconds since the run began. */
  readonly startNs: number;
  readonly isAfterRestart: boolean;
  /** Null if the target reports no leader. */
  readonly leader: string | null;
  /** The nodes that the audit kept apart from the others during the reads. */
  readonly isolated: readonly string[];
  /** The number of successful reads. */
  readonly reads: number;
  /** Whether the reads of some key still missed a write when they were repeated. */
  readonly missesWrites: boolean;
}

export type AuditStep = 'change-leader' | 'restart';

export interface AuditOmission {
  readonly step: AuditStep;
  readonly why: string;
}

/** The faults that the audit of a run was to inject. A replay confirms a fix only with the same ones. */
export interface AuditTerms {
  /** The value of `--audit-faults` that selects these faults, whatever the target survives. */
  readonly faults: string;
  /** True if a step is omitted that an earlier run with the same options may have had. */
  readonly mayLackFault: boolean;
}

/** The reads that follow the final reads of a run with `--audit`. */
export interface AuditRecord {
  /** The leader during the final reads; null if none was known. */
  readonly firstLeader: string | null;
  readonly rounds: readonly AuditRound[];
  /** The steps that were not attempted, or had no effect. */
  readonly omitted: readonly AuditOmission[];
  /** The ways in which the store failed to serve the audit. Each fails the sanity check `audit`. */
  readonly failures?: readonly string[];
}

/** Returns the nodes under whose leadership the run read the retained keys. */
export function listAuditedLeaders({ firstLeader, rounds }: AuditRecord): readonly string[] {
  const leaders = rounds.filter(({ reads }) => reads > 0).map(({ leader }) => leader);
  return [...new Set([firstLeader, ...leaders])].flatMap((leader) => leader ?? []).toSorted();
}

/** Returns whether the audit read under a second leader. Without a status, it must have isolated every node. */
export function hasChangedLeader(audit: AuditRecord): boolean {
  const leaders = listAuditedLeaders(audit);
  if (leaders.length > 0) return leaders.length > 1;
  const wasCutShort = audit.omitted.some(({ step }) => step === 'change-leader');
  const isolated = audit.rounds.filter(({ reads }) => reads > 0).flatMap((one) => one.isolated);
  return !wasCutShort && new Set(isolated).size > 2;
}
