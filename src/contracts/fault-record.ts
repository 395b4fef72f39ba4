import type { Json } from '../../checker/index.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { AdminOperationRecord, DiskObservation, FaultScriptCallResult } from './cluster.ts';
import type { CustomFaultReport } from './custom-nemesis.ts';
import type { FaultEffect } from './fault-effects.ts';
import type { NodeObservation } from './machine.ts';

/** An observed election: a node that is not a victim leads a higher term. */
export interface ElectionEvidence {
  readonly node: string;
  readonly term: number;
  /** The highest term observed when the fault took effect. */
  readonly termBefore: number;
  readonly atNs: number;
}

/** The outcomes of the operations sent to a fault's victims while the fault was active. */
export interface VictimOperationCounts {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** The ok operations that a non-victim served, before or after the heal. */
  readonly servedElsewhere: number;
  /** The operations that a victim forwarded across the cut. A working cut prevents them. */
  readonly leaked?: number;
  /**
   * The ok operations that the fault held up: they completed only after the heal, or were in flight
   * when the fault began and waited through much of it.
   */
  readonly delayed?: number;
  /** The operations that started and succeeded during the fault, which a stopped node cannot do. */
  readonly answered?: number;
  /** Those of `answered` that changed the store. */
  readonly written?: number;
  /** For a slow link, the operations that waited at least the link delay during the fault. */
  readonly slowed?: number;
}

/** The traffic on the links that a fault affects. */
export interface LinkEvidence {
  /** The number of affected links, counting each direction. */
  readonly links: number;
  /** The bytes that crossed the links during the fault. */
  readonly forwardedBytes: number;
  /** For a one-way fault, the bytes that crossed in the other direction. */
  readonly oppositeBytes?: number;
  /** The links that `forwardedBytes` crossed, such as `n1->n2`. */
  readonly leaked: readonly string[];
  /** The bytes held back on links from victims, on links to victims, and on all links. */
  readonly heldFromVictimsBytes: number;
  readonly heldToVictimsBytes: number;
  readonly heldBytes?: number;
  /** The bytes that slow links delayed. */
  readonly delayedBytes?: number;
  /** The packets that lossy links dropped. */
  readonly lostPackets?: number;
  /** The bytes that throttled links queued. */
  readonly throttledBytes?: number;
  /** The number of connections that were reset. */
  readonly resets?: number;
  /** The responses that were withheld after the delivery of their requests. Absent if none was. */
  readonly lostResponses?: number;
  /** The holds and the resets of single connections that noise started. Absent if it started none. */
  readonly noiseHolds?: number;
  readonly noiseResets?: number;
  /** The number of connections opened since the fault took effect. */
  readonly connections?: number;
  /** Only between Maelstrom nodes: the messages that were delivered twice, or were overtaken. */
  readonly duplicatedMessages?: number;
  readonly reorderedMessages?: number;
  /** See `LinkControl.isUnused`. No fault on the links can affect such nodes. */
  readonly isUnused?: true;
}

export interface PidChangeEvidence {
  readonly node: string;
  readonly pidBefore: number | null;
  readonly pidAfter: number | null;
}

/** The state of a newly added member at the end of the fault. */
export interface NewMemberProgress {
  readonly node: string;
  /** The highest applied index that the node reported; null if it reported none. */
  readonly lastApplied: number | null;
}

/** The membership before and after a change, as the store reported it. */
export interface MembershipEvidence {
  readonly before: readonly string[];
  /** The most recently requested voters. */
  readonly asked: readonly string[];
  /** The voters after the fault, with no change in progress; null if no node reported them. */
  readonly after: readonly string[] | null;
  readonly joined: readonly NewMemberProgress[];
  /** The highest commit index of any node when the change completed; null if none was reported. */
  readonly committed: number | null;
}

/**
 * The progress of a connected majority while a fault isolated the other nodes. Only such progress
 * makes the victims' data outdated.
 */
export interface FaultGoal {
  /** False if the victims are known not to include the leader. */
  readonly mayDeposeLeader: boolean;
  /** The leader among the victims, as reported or as inferred from traffic; null if unknown. */
  readonly oldLeader: string | null;
  /** Whether the fault had to last until its goal. Other faults keep their times. */
  readonly isRequired: boolean;
  readonly isReached: boolean;
  /** The writes that the majority acknowledged, after its election if it needed one. */
  readonly writes: number;
  /** The time until the first of these writes. Without an election, its key must have been blocked. */
  readonly firstWriteNs: number | null;
  /** The later reads of these keys that were sent to the old leader; null if it can get none. */
  readonly reads: number | null;
}

/** One write suffices, even if the goal of the fault was a higher number. */
export function hasTestedFailover({ goal }: { readonly goal?: FaultGoal }): boolean {
  return goal !== undefined && goal.writes > 0 && goal.reads !== 0;
}

export interface FaultIdentity {
  /** The fault's 0-based index in the plan. */
  readonly fault: number;
  readonly kind: string;
  readonly shape: string;
  readonly effects: readonly FaultEffect[];
  /** See `NemesisShape.countsAs`. */
  readonly countsAs?: string;
  /** Set if the audit injected the fault after the workload. Such a fault is not in the plan. */
  readonly isAudit?: true;
}

/** The outcome and evidence of a planned fault. Times are nanoseconds since the run began. */
export type FaultRecord = FaultIdentity &
  (
    | {
        readonly outcome: 'injected';
        readonly victims: readonly string[];
        /** The leader, if it was chosen as a victim because it was the leader. */
        readonly leader: string | null;
        /** Set if the fault waited for a candidacy, and hit the node that reported it. */
        readonly hitCandidate?: true;
        /** The last observed leader when the injection began. */
        readonly leaderBefore?: string | null;
        /** The role of each node, if the target has several roles. */
        readonly roles?: RolesByNode;
        /** See `Target.answersAlone`. */
        readonly answersAlone?: boolean;
        readonly value: Json;
        /**
         * The start of the injection relative to the clients' start, and the time from then until
         * the heal began. `--schedule` replays both.
         */
        readonly atNs: number;
        readonly durationNs: number;
        /** The duration of the injection. Absent in older runs. */
        readonly injectionNs?: number;
        readonly startedNs: number;
        /** The start of the heal. The fault was active from `startedNs` until this time. */
        readonly healedNs: number;
        /** The names of the `Evidence` that the fault was required to produce. */
        readonly required: readonly string[];
        /** Set if the fault was allowed to overlap others: whether one was active close to it. */
        readonly overlapped?: boolean;
        /** For a wipe, whether all nodes had caught up within 30 s without a fault. */
        readonly caughtUp?: boolean;
        readonly election: ElectionEvidence | null;
        readonly goal?: FaultGoal;
        /** See `PlannedFault.onlyReads`. */
        readonly onlyReads?: true;
        readonly processes: readonly PidChangeEvidence[];
        readonly victimOperations: VictimOperationCounts;
        /**
         * The number of operations in flight at non-victims during the fault. Absent if all nodes
         * are victims.
         */
        readonly otherOperations?: number;
        /** Those of `otherOperations` that did not succeed, or waited through much of the fault. */
        readonly otherAffected?: number;
        /** The writes that non-victims received and acknowledged during the fault. */
        readonly otherWrites?: number;
        /** If the fault stops processes: the victims that still responded to a probe. */
        readonly responding?: readonly string[];
        /** The nodes that had operations in flight during the fault. */
        readonly asked?: readonly string[];
        /** For a link fault, the traffic on the affected links. */
        readonly links?: LinkEvidence;
        /** For a script fault, each invocation of the script with its output. */
        readonly hook?: readonly FaultScriptCallResult[];
        readonly custom?: CustomFaultReport;
        /** The last observed voters when the injection began. */
        readonly voters?: readonly string[];
        /** For a membership change or leadership transfer, the admin requests that were sent. */
        readonly requests?: readonly AdminOperationRecord[];
        readonly members?: MembershipEvidence;
        /** For a disk fault, the observations of each disk during the fault and after the heal. */
        readonly disks?: readonly DiskObservation[];
        /**
         * For a clock, resource or restart fault, the observations of the victims, including after
         * the heal.
         */
        readonly seen?: readonly NodeObservation[];
      }
    /**
     * No victims could be chosen in time, because no leader was known or there were too few voters.
     */
    | {
        readonly outcome: 'unresolved';
        readonly waitedNs: number;
        /** The voters, if there were too few. */
        readonly voters?: readonly string[];
        /** The voters that had not caught up, if the fault needs a healthy cluster. */
        readonly lagging?: readonly string[];
      }
    /** The run ended before the fault was due, or `lostNode` had not recovered from its damage. */
    | {
        readonly outcome: 'skipped';
        readonly lostNode?: string;
        /** Set instead if a custom fault has declared that it does not apply. */
        readonly reason?: string;
      }
  );
