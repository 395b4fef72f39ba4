import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { Json } from '../../checker/index.ts';
import type { AbsentKeyRequest } from './absent-keys.ts';
import type { Completion, Invocation } from './client.ts';
import type { NodeId } from './names.ts';

export interface WorkloadOptions {
  /** The number of operations on a key before a new key replaces it. */
  readonly keyOps: number;
  /** The number of concurrent logical clients. */
  readonly concurrency: number;
  /** Written values range from 0 to `values - 1`, or are unique per key if this is undefined. */
  readonly values: number | undefined;
  /** The values of the workload's own settings, by name. Omitted settings have their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
  /** For a workload with `testsAbsentKeys`: the requests that it may send. The list may grow during a run. */
  readonly absentKeyRequests?: readonly AbsentKeyRequest[];
  /** For a workload with `polling`: the number of nodes that serve reads, and the rate of the writes. */
  readonly polling?: {
    readonly nodes: number;
    readonly writesPerSecond: number;
    /** Present if each node holds only the keys of one shard. The shards share the rate of the writes. */
    readonly shards?: readonly PolledShard[] | undefined;
  };
}

/** A shard, for which a polling workload has one key. */
export interface PolledShard {
  /** See `Shard.keySuffix`. */
  readonly keySuffix: string;
  /** The node that gets the writes, unless another member reports that it leads. */
  readonly primary: NodeId;
  readonly members: readonly NodeId[];
  /** The nodes to read from. The clients are assigned round-robin to those of all shards, in this order. */
  readonly nodes: readonly NodeId[];
}

/**
 * Where an operation goes: to the node that accepts writes, to each of the other nodes in turn, to
 * each node in turn, or to the node of its client.
 */
export type PollingRoute = 'primary' | 'replicas' | 'nodes' | 'own';

/** How a workload polls every node at its own pace. `--rate` then sets the rate of its writes. */
export interface Polling {
  /** The rate without `--rate`. */
  readonly writesPerSecond: number;
  /** Returns the time after which the client replaces a connection. */
  connectionNs(client: number): number;
  /** @param connections - the value of `--concurrency`, which applies to each node */
  countClients(nodes: number, connections: number): number;
  route(client: number, f: string): PollingRoute;
}

/** A numeric workload setting, set with `--set workload.NAME=VALUE`. */
export interface WorkloadSetting {
  readonly name: string;
  /** A short description for the help text. */
  readonly what: string;
  readonly fallback: number;
  readonly min: number;
  readonly max: number;
  readonly isWhole?: boolean;
  /** True if the setting switches on a feature, and results list it only when the user sets it. */
  readonly isOptIn?: boolean;
  /** Each trial of a hunt draws one of these values. */
  readonly huntValues?: readonly number[];
}

/** A workload may list this setting if its values are unique within a key. See `LargeValueSender`. */
export const LARGE_SHARE_SETTING: WorkloadSetting = {
  name: 'largeShare',
  what: 'the fraction of written values that exceed 64 KiB',
  fallback: 0,
  min: 0,
  max: 1,
  isOptIn: true,
};

export const FILL_SETTING: WorkloadSetting = {
  name: 'fillMiB',
  what: 'the mebibytes to write as large values, one for each key, so that the store checkpoints or compacts',
  fallback: 0,
  min: 0,
  max: 65_536,
  isWhole: true,
  isOptIn: true,
};

export const LARGE_VALUE_SETTINGS: readonly WorkloadSetting[] = [LARGE_SHARE_SETTING, FILL_SETTING];

/** The role of an operation that starts together with another. Both should use the same key. */
export interface PairRole {
  /** Whether both should be changes that compete, such as two CAS that expect the current value. */
  readonly isRace: boolean;
  /** Whether the previous operation was the first of the pair. */
  readonly isSecond: boolean;
}

/** A client's request for its next operation. */
export interface NextOperationRequest {
  /** The process id of the operation. It increases after each unknown outcome. */
  readonly process: number;
  /** The stable index of the logical client, from 0 to `concurrency - 1`. */
  readonly client: number;
  /** The current time, in nanoseconds since the run began. */
  readonly nowNs: number;
  /** True while a fault is active or has just healed. Some keys should then stay in use. */
  readonly isUnderFault?: boolean;
  /** How long a key should stay in use, so that it outlives the lag of the reads. */
  readonly keyAgeNsMin?: number;
  /** Undefined if the operation starts alone. */
  readonly pair?: PairRole | undefined;
}

/** A generator's response to a client: invoke an operation, wait or stop. */
export type GeneratorDecision =
  | { readonly type: 'invoke'; readonly invocation: Invocation }
  | {
      readonly type: 'wait';
      /** The time at which to ask again; Infinity if time alone changes nothing. */
      readonly untilNs: number;
      /** Whether to ask again as soon as any client's operation completes. */
      readonly orCompletion: boolean;
    }
  /** No client will get any more operations. */
  | { readonly type: 'done' };

/**
 * A deterministic source of operations: the same seed and calls give the same results. Only an
 * `invoke` result consumes anything, so a waiting client may poll freely.
 */
export interface OperationSource {
  next(request: NextOperationRequest): GeneratorDecision;
  /** Called once for every completion, including those of operations from other sources. */
  onCompletion?(
    process: number,
    invocation: Invocation,
    completion: Completion,
    nowNs?: number,
  ): void;
}

/** Generates the operations of one run. */
export interface Generator extends OperationSource {
  /** Returns the reads that are sent to every node after all faults have healed. */
  finalReads(): readonly Invocation[];
  /**
   * If present, each node gets such a sequence instead of `finalReads`.
   *
   * @param isLate - returns true once the node has had its time to catch up
   */
  createFinalReads?(isLate: () => boolean): FinalReadSequence;
  /**
   * Returns the keys, new since the last call, that `next` and `finalReads` will never use again.
   * Once their pending operations complete, their histories can be checked.
   */
  takeFinishedKeys(): readonly string[];
  /** Returns the numbers of notable events, by names such as `resumedWatches`, for the results. */
  countEvents?(): WorkloadEventCounts;
  /** Present if transactions connect the keys, so that they can only retire together. */
  readonly epochs?: KeyEpochs;
}

/**
 * Final reads that depend on the earlier responses of their node. Each `yield` returns the
 * completion. After `pause`, the sequence continues only while the node may still catch up. After
 * `wait`, it always continues.
 */
export type FinalReadSequence = Iterator<
  Invocation | 'pause' | 'wait',
  void,
  Completion | undefined
>;

/** Divides the keys of a run into epochs. No transaction uses the keys of two epochs. */
export interface KeyEpochs {
  /** Retires all keys. `next` and `finalReads` then use only the keys of the next epoch. */
  endEpoch(): void;
  /** Returns reads of all keys of an epoch. Epochs count from 0. */
  listReads(epoch: number): readonly Invocation[];
}

export type WorkloadEventCounts = Readonly<Record<string, number>>;

/** A sanity gate on the result of `Generator.countEvents`. */
export interface WorkloadGate {
  readonly gate: string;
  /** Returns the explanation and the remedy if the run proves nothing. */
  describeFailure(counts: WorkloadEventCounts): string | undefined;
}

/** A value that a successful operation wrote to its key or read there, possibly among others. */
export interface ReadOrWriteEffect {
  readonly type: 'wrote' | 'read';
  /** The key, if the operation is a transaction and has no key of its own. */
  readonly key?: string;
  readonly value: Json;
}

/** The operations that clients perform, and the model that defines their correct results. */
export interface Workload {
  readonly name: string;
  /** A short description of what the workload does. */
  readonly about: string;
  /** A short description of the bugs that the workload can find. */
  readonly finds: string;
  /** The name of the checker model for this workload, or the path of the file with a custom one. */
  readonly model: string;
  /**
   * The model to use if the target does not promise linearizable reads and staleness is measured.
   * Defaults to `model`, under which a stale read is a violation that the setting allows.
   */
  readonly laggingModel?: string;
  /**
   * The check of the history: `dependencies`, `balances` or `key-groups` for an isolation level, or the name of a
   * check of the whole history, for which `model` only tells the clients which kind of object they
   * use. The path of a workload file stands for its invariants and its model. By default, each key
   * is checked for linearizability.
   */
  readonly check?: string;
  /** True for a workload file with nothing but invariants. */
  readonly lacksModel?: boolean;
  /** The function of the final reads, if the generator never produces it. */
  readonly finalFunction?: string;
  /** For how long the final reads may be repeated, if the workload determines that. */
  readonly finalReadPatienceNs?: number;
  /** Set if work may complete after its response: the part of that time which precedes the first read. */
  readonly lateWorkWaitNs?: number;
  /** Whether a target's promise must list the model, because its functions do not show its support. */
  readonly needsListedModel?: boolean;
  /** Whether one transaction may write several keys. A hunt prefers such workloads. */
  readonly writesSeveralKeys?: boolean;
  /** Whether the generator uses `absentKeyRequests`. A plan with deletes adds them only to `mutations`. */
  readonly testsAbsentKeys?: boolean;
  /** Whether a counter also decreases, so that a sum does not show which updates it includes. */
  readonly hasDecrements?: boolean;
  /** The rate without `--rate`. By default, the clients run in a closed loop. */
  readonly defaultRatePerSecond?: number;
  readonly polling?: Polling;
  /**
   * The functions that the generator may produce. Gates require a minimum of ok operations for
   * each.
   */
  readonly functions: readonly string[];
  /** The model and the function names that the clients receive, where they differ from the history. */
  readonly sentAs?: {
    readonly model: string;
    readonly functions: Readonly<Record<string, string>>;
  };
  /** The functions that may change the object. Their unavailability is measured separately. */
  readonly mutations: readonly string[];
  /** For a custom model: the functions whose result a client must report. */
  readonly resultFunctions?: readonly string[];
  /** Set if the workload cannot read the state of a key: the steps that a run therefore omits. */
  readonly omission?: string;
  /** Whether the keys stay in use for the whole run, so that the checker can free none of them. */
  readonly hasPermanentKeys?: boolean;
  /** Whether every operation must succeed, unless a fault keeps a node from responding. */
  readonly needsEveryResponse?: boolean;
  readonly gates?: readonly WorkloadGate[];
  /** The type of Kubernetes object on which the workload operates. See `Target.resources`. */
  readonly resource?: string;
  /** The workload's settings in addition to `WorkloadOptions`. */
  readonly settings?: readonly WorkloadSetting[];
  /**
   * Whether clients hold sessions and retry unanswered requests with the same sequence number. The
   * store must deduplicate them, and the history records one operation. Default: no retries.
   */
  readonly inSessions?: boolean;
  /** In an open loop, this many operations start together. They then overlap even at a low rate. */
  readonly burstSize?: number;
  /**
   * Whether each key is written with sequentially increasing integers, so that the run can measure
   * read staleness from `effects`.
   */
  readonly countsUp?: boolean;
  /**
   * Returns the values that an operation wrote or read. If present, the run verifies that reads
   * observed the writes of other clients.
   */
  effects?(
    invocation: Invocation,
    ok: Extract<Completion, { type: 'ok' }>,
  ): readonly ReadOrWriteEffect[];
  /**
   * Returns the reads that reveal a key's state, for a key that no generator uses.
   *
   * @param options - those of the generator that wrote the key. By default, the default settings apply
   */
  readonly finalReadsFor: (key: string, options?: WorkloadOptions) => readonly Invocation[];
  /**
   * Returns a write of a marker key, which no generator uses. A marker key is written once or twice
   * and then left for the final reads. Absent if the workload's keys allow no such write.
   *
   * @param version - 0 for the first write of the key, and 1 for the second
   */
  readonly markerWrite?: (key: string, version: number, options: WorkloadOptions) => Invocation;
  generator(options: WorkloadOptions, random: SeededRandomGenerator): Generator;
}
