import type { Json } from '../../../checker/index.ts';
import type { SimFault } from '../faults/faults.ts';
import type { SimProfile } from '../profile.ts';

/** A fault in a scenario. Its victims are drawn from its own seed. */
export interface ScheduledFault {
  /** The start time, relative to the start of the clients. */
  readonly atNs: number;
  readonly durationNs: number;
  readonly seed: string;
  readonly what: NemesisOrSimFault;
}

export type NemesisOrSimFault =
  /** A fault from `nemesis/`, as in a real run. */
  | {
      readonly type: 'nemesis';
      readonly kind: string;
      readonly shape: string;
      /** Fixed victims. If absent, the shape chooses the victims at injection. */
      readonly pinned?: PinnedVictimsAndValue;
    }
  /** A simulator-only fault. */
  | { readonly type: 'sim'; readonly fault: SimFault };

/** The fixed victims and value of a nemesis fault, as its shape once resolved them. */
export interface PinnedVictimsAndValue {
  readonly victims: readonly string[];
  readonly value: Json;
}

/** A scripted operation, which a dedicated client sends at a fixed time. */
export interface ScheduledOperation {
  /** The send time, relative to the start of the clients. */
  readonly atNs: number;
  /** The node that receives the request. */
  readonly node: string;
  readonly f: string;
  readonly key?: string;
  readonly value: Json;
}

export interface ClientLoadSettings {
  readonly workload: string;
  readonly concurrency: number;
  readonly keyOps: number;
  /** The number of distinct written values, or null for values that are unique per key. */
  readonly values: number | null;
  readonly settings: Readonly<Record<string, number>>;
  /** The total rate of all clients, or null for a closed loop. */
  readonly ratePerSecond: number | null;
  /** The mean think time between operations in a closed loop. Defaults to 0. */
  readonly thinkNs?: number;
  readonly deadlineNs: number;
  /** The fraction of reads that request lease consistency, from 0 (the default) to 1. */
  readonly leaseShare?: number;
  /**
   * Scripted operations in time order. They replace the workload's generator, so concurrency, rate
   * and settings are ignored.
   */
  readonly operations?: readonly ScheduledOperation[];
}

/**
 * All inputs of a simulated run, as plain JSON. The same scenario always produces the same events.
 * `seed` derives a separate PRNG stream for each purpose, so removing one fault changes nothing
 * else about the run.
 */
export interface Scenario {
  readonly seed: string;
  /** The number of initial members. */
  readonly nodes: number;
  /** The number of extra nodes that start empty and outside the cluster. Defaults to 0. */
  readonly spares?: number;
  /** The simulated time for which clients and faults run. */
  readonly durationNs: number;
  readonly profile: SimProfile;
  readonly load: ClientLoadSettings;
  /** The faults, in any order. They may overlap. */
  readonly faults: readonly ScheduledFault[];
}

/** Returns the node names: the initial members, then the spares. */
export function scenarioNodeNames({
  nodes,
  spares = 0,
}: Pick<Scenario, 'nodes' | 'spares'>): readonly string[] {
  return Array.from({ length: nodes + spares }, (_, i) => `n${i + 1}`);
}
