import type { Json } from '../../checker/index.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { AdminRequest, DiskLook, HookCall } from './cluster.ts';
import type { NodeLook } from './machine.ts';

/** A node that took over: a higher term, led by a node that the fault did not hit. */
export interface ElectionEvidence {
  readonly node: string;
  readonly term: number;
  /** Highest term seen when the fault took effect. */
  readonly termBefore: number;
  readonly atNs: number;
}

/** What became of operations that were sent to the victims while the fault was in force. */
export interface VictimOperations {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** Among the ok ones: answered by a node that was no victim, before the heal or after it. */
  readonly servedElsewhere: number;
  /** Answered by a node that was no victim, before the heal: through a real cut nothing is. */
  readonly leaked?: number;
  /**
   * Held up by the fault, and not among those that failed or are unknown: answered only after the
   * heal, or under way when the fault began, and waiting for a good while of it.
   */
  readonly delayed?: number;
  /**
   * Sent after the fault took effect and answered with success before its heal, whoever served it: a
   * node that is stopped does not do that.
   */
  readonly answered?: number;
  /** Of a fault that slows links: those that spent at least the delay waiting while it was in force. */
  readonly slowed?: number;
}

/** What the links that a fault acts on carried and held back. */
export interface LinkEvidence {
  /** How many, each direction counted. */
  readonly links: number;
  /** Bytes that crossed them while the fault was in force. */
  readonly forwardedBytes: number;
  /** Those that they crossed: `n1->n2`. */
  readonly leaked: readonly string[];
  /** Bytes held back on the links that victims dial, on those that are dialled to them, and on all. */
  readonly heldFromVictimsBytes: number;
  readonly heldToVictimsBytes: number;
  readonly heldBytes?: number;
  /** Bytes that went through late, because the links were slow. */
  readonly delayedBytes?: number;
  /** Packets that were lost, because the links lose some. */
  readonly lostPackets?: number;
  /** Bytes that waited for their turn, because the links are narrow. */
  readonly throttledBytes?: number;
  /** Connections that were reset. */
  readonly resets?: number;
  /** Connections that were made since the fault took effect. */
  readonly connections?: number;
}

export interface ProcessEvidence {
  readonly node: string;
  readonly pidBefore: number | null;
  readonly pidAfter: number | null;
}

/** A node that was added, at the end of the fault. */
export interface JoinedNode {
  readonly node: string;
  /** The highest index that it said it has applied; null when it did not tell. */
  readonly lastApplied: number | null;
}

/** Who the members were, as the leader told. */
export interface MembersEvidence {
  readonly before: readonly string[];
  /** What was asked for, last. */
  readonly asked: readonly string[];
  /** Who voted when the fault was over, no change being under way; null when nobody told. */
  readonly after: readonly string[] | null;
  readonly joined: readonly JoinedNode[];
  /** What any node knew to be committed when the change was complete; null when none told. */
  readonly committed: number | null;
}

export interface FaultName {
  /** Position in the plan, from 0. */
  readonly fault: number;
  readonly kind: string;
  readonly shape: string;
}

/** What became of a planned fault. Times in nanoseconds since the run began. */
export type FaultRecord = FaultName &
  (
    | {
        readonly outcome: 'injected';
        readonly victims: readonly string[];
        /** The leader, when it was hit because it led. */
        readonly leader: string | null;
        /** Who led when the injection began, as far as that was seen. */
        readonly leaderBefore?: string | null;
        /** The role of each node, where they differ. */
        readonly roles?: RolesByNode;
        /** See `Target.answersAlone`. */
        readonly answersAlone?: boolean;
        readonly value: Json;
        /**
         * When the injection began, counted from when clients began, and how long after that the heal
         * began: `--schedule` repeats both.
         */
        readonly atNs: number;
        readonly durationNs: number;
        /** How long the injection took; absent in records of older runs. */
        readonly injectionNs?: number;
        readonly startedNs: number;
        /** When the heal began; the fault was in force from `startedNs` until then. */
        readonly healedNs: number;
        /** What it was to leave behind: names of `Evidence`. */
        readonly required: readonly string[];
        readonly election: ElectionEvidence | null;
        readonly processes: readonly ProcessEvidence[];
        readonly victimOperations: VictimOperations;
        /**
         * Operations at nodes that are no victims, under way while the fault was in force; absent when
         * every node is a victim.
         */
        readonly otherOperations?: number;
        /** The nodes at which operations were under way while the fault was in force. */
        readonly asked?: readonly string[];
        /** Of a fault that acts on links. */
        readonly links?: LinkEvidence;
        /** Of a fault by the user's own script: each call of it, and what it said. */
        readonly hook?: readonly HookCall[];
        /** Whose votes counted when the injection began, as far as that was seen. */
        readonly voters?: readonly string[];
        /** Of a fault by which the cluster itself is changed: what was asked of it. */
        readonly requests?: readonly AdminRequest[];
        readonly members?: MembersEvidence;
        /** Of a fault of disks: what was seen of each from outside, its heal included. */
        readonly disks?: readonly DiskLook[];
        /** Of a fault that only the victims can show: what was seen of them from outside, its heal included. */
        readonly seen?: readonly NodeLook[];
      }
    /** No victims could be named in time: no leader was known, or too few voted. */
    | {
        readonly outcome: 'unresolved';
        readonly waitedNs: number;
        /** Where they were too few: who voted. */
        readonly voters?: readonly string[];
      }
    /** The run ended before its turn. */
    | { readonly outcome: 'skipped' }
  );
