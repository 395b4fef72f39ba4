import { PAPER_RULES, type RaftSafetyRules } from '../core/rules.ts';
import type { Disk, Network } from '../driver/ports.ts';
import { STATE_RULES, type SessionAndLockRules } from '../kv/state-rules.ts';

/** A deliberately planted bug, which replaces a Raft rule, a state machine rule or a port. */
export interface Defect {
  /** The kebab-case name by which users select the defect. */
  readonly name: string;
  /** The paper section of the broken rule, and real systems that had the bug. */
  readonly source: string;
  /** The symptom that clients can observe, in one sentence. */
  readonly clientSees: string;
  /** With `liveness`, histories stay linearizable but the cluster becomes unavailable. */
  readonly breaks: 'safety' | 'liveness';
  readonly rules?: Partial<RaftSafetyRules>;
  readonly stateRules?: Partial<SessionAndLockRules>;
  /** Wrappers for the disk and the network of each node. */
  readonly disk?: (disk: Disk) => Disk;
  readonly network?: (network: Network) => Network;
  /** Constraints on simulator scenarios, for a defect that random ones rarely trigger. */
  readonly sought?: {
    readonly workload?: string;
    readonly nodes?: number;
    readonly changesMembers?: true;
    readonly readsByLease?: true;
    readonly changesTimeout?: true;
    readonly compactsOften?: true;
    readonly isFar?: true;
    readonly syncsLazily?: true;
    readonly boundsLog?: true;
    /** Fault kinds that every scenario includes. */
    readonly faults?: readonly string[];
  };
  /** The options without which the faulty rule never applies in a short run. `gong hunt` sets them. */
  readonly activeWith?: { readonly sessions: true; readonly set?: readonly string[] };
  /** The `gong run` flags, if any, that expose the defect to clients within a minute. */
  readonly seenWith?: string;
}

export function rulesWithDefect({ rules, stateRules }: Defect): {
  readonly rules: RaftSafetyRules;
  readonly stateRules: SessionAndLockRules;
} {
  return { rules: { ...PAPER_RULES, ...rules }, stateRules: { ...STATE_RULES, ...stateRules } };
}
