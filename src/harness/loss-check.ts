import { type IsolationLevel, MODELS } from '../../checker/index.ts';
import { hasClassificationRules } from '../analysis/anomalies/classify-key.ts';
import { FINAL_READ_ROUNDS_MIN } from '../analysis/anomalies/convergence.ts';
import type { Invocation } from '../contracts/client.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Workload, WorkloadOptions } from '../contracts/workload.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import { isReservedClient } from '../results/reserved-clients.ts';
import { MissedCommitDetector } from './commit-log.ts';
import { AtRiskKeyRetainer, type AtRiskKeyRetainerOptions } from './exposed-keys.ts';
import {
  type FinalReadsOptions,
  readFromEveryNode,
  readInParallel,
} from './interpreter/final-reads.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import { KeySample } from './key-sample.ts';
import { isMarkerKey } from './marker-keys.ts';
import type { FinishedOperation } from './recorder.ts';
import { listKeys, UnreadKeyTracker } from './unread-keys.ts';
import { MissedWriteDetector, type WriteLog } from './write-log.ts';
import { needsOf } from '../analysis/checks/table.ts';

const SUSPECT_KEYS_MAX = 256;
/** Every run reads these keys, so they must be few enough for a slow store. */
const OLD_KEYS_MAX = 32;
/** An audit reads more marker keys, because one diverged entry damages only one key. */
const MARKER_KEYS_MAX = { plain: 256, audited: 2_000 };
/** Each round of an audit sends about this many reads of retained keys. */
const REPEATED_READS_MAX = 1_000;
/** A store may apply a write that it has reported as failed. */
const FAILED_MARKER_KEYS_MAX = 64;

/** The time limit for reading the retained keys, and for repeated reads that make no progress. */
const READ_PHASE_TIMEOUT_NS = 10 * SECOND;
/** The time limit for repeated reads that keep returning new values. */
const CONVERGENCE_TIMEOUT_NS = 30 * SECOND;
const STALENESS_WAIT_NS_MAX = 10 * SECOND;
/** Reads are repeated for this many keys at a time, so that a slow store still gets a conclusion. */
const KEYS_PER_READ_BATCH = 32;
const REREAD_PAUSE_NS = 20 * MILLISECOND;
/** While repeated reads return nothing new, the pause between them grows to this share of the wait. */
const REREAD_PAUSE_SHARE = 1 / 8;
/** The number of dequeues sent to each node per round, until the queue is empty. */
const DEQUEUES_PER_ROUND = 4;
const KEYS_PER_RETRY_BATCH = 256;
const RETRY_PAUSE_NS_MAX = SECOND;
const CHECKER_SEARCH_BUDGET_NS = SECOND;
const CHECKER_SEARCH_BYTES_MAX = 64 * 1024 ** 2;

export interface LossCheckOptions extends Omit<AtRiskKeyRetainerOptions, 'mutations'> {
  readonly workload: Workload;
  readonly load: WorkloadOptions;
  /** The level to check; undefined if the workload is not checked for isolation. */
  readonly isolation?: IsolationLevel | undefined;
  /** Receives the keys whose reads still miss a write when their repetition ends. */
  readonly onMissingWrites?: ((keys: readonly string[]) => void) | undefined;
  /** Whether the run plans any fault. */
  readonly hasFaults: boolean;
  readonly hasAudit?: boolean;
  /** The number of workloads that share the limits on marker keys and repeated reads. By default 1. */
  readonly workloads?: number;
  /** If true, no final reads follow a violation, so the checker must get a suspect key immediately. */
  readonly stopsOnViolation?: boolean;
}

export interface ExtraFinalReadOptions extends ClientDependencies {
  readonly nodes: readonly NodeId[];
  /** How long a read that misses a write is repeated after the last progress. */
  readonly convergeNs: number;
  readonly signal: AbortSignal;
}

/** How the final reads of keys that no node has served are repeated. */
export interface UnreadKeyRetryOptions {
  /** Returns the nodes that accept reads now. The leader may change after the last heal. */
  readonly selectNodes: () => readonly NodeId[];
  /** The reads end after this time without a success, and after `limitNs` in any case. */
  readonly patienceNs: number;
  readonly limitNs: number;
  /** Returns true if further reads cannot change the result of the run. */
  readonly isFutile: () => boolean;
  readonly onServed?: ((read: Invocation) => void) | undefined;
}

/** A key whose final reads have all missed a write so far. */
interface SuspectKeyRereadState {
  readonly read: Invocation;
  rounds: number;
  /** The values that the reads have returned, as JSON. */
  readonly values: Set<string>;
}

export interface FailedRead {
  readonly invocation: Invocation;
  readonly error: string;
}

/**
 * Extends the final reads of a workload, so that they can prove a write lost. It also reads the keys
 * that a fault may have hit, those whose last read missed a write, and samples of the marker keys and
 * of all other written keys. It repeats the reads of a key while every node misses one of its writes.
 */
export class LostWriteProber {
  readonly unreadKeys: UnreadKeyTracker;
  /** The nodes that have served a final read. */
  readonly servingNodes: Set<NodeId> = new Set();
  readonly #options: LossCheckOptions;
  readonly #isQueue: boolean;
  readonly #exposed: AtRiskKeyRetainer | undefined;
  readonly #writes: WriteLog | undefined;
  readonly #suspects = new KeySample(SUSPECT_KEYS_MAX, (key) => this.#releaseKey(key));
  /** A store may lose data without any fault, long after the workload has left a key. */
  readonly #old = new KeySample(OLD_KEYS_MAX, (key) => this.#releaseKey(key));
  readonly #markers: KeySample;
  readonly #failedMarkers = new KeySample(FAILED_MARKER_KEYS_MAX, (key) => this.#releaseKey(key));
  /** The reads of all retained keys. Empty until the workload has ended. */
  #retainedReads: readonly Invocation[] = [];
  readonly #missing = new Map<string, SuspectKeyRereadState>();
  /** The longest time for which a write was missed that a final read then returned. */
  #stalenessNs = 0;
  /** When a repeated read last returned a new value. */
  #advancedNs = 0;
  /** The successful final reads since the last round began. Undefined while the clients work. */
  #reads: FinishedOperation[] | undefined;
  #servedReads = 0;
  /** The keys that any final read has read. */
  readonly #readable = new Set<string | undefined>();
  /** The first failed read of each key in this round; undefined once a read has succeeded. */
  readonly #unread = new Map<string | undefined, FailedRead | undefined>();
  #nextProcess = 0;

  constructor(options: LossCheckOptions) {
    this.#options = options;
    const { workload, isolation, hasFaults, hasAudit = false, workloads = 1 } = options;
    this.unreadKeys = new UnreadKeyTracker(workload, options.load);
    const markersMax = MARKER_KEYS_MAX[hasAudit ? 'audited' : 'plain'] / workloads;
    this.#markers = new KeySample(markersMax, (key) => this.#releaseKey(key));
    const { isPerKey, hasLevels } = needsOf(workload);
    const model = (isPerKey ?? hasLevels) ? MODELS.get(workload.model) : undefined;
    this.#isQueue = model?.structure === 'queue';
    if (isolation !== undefined) this.#writes = new MissedCommitDetector(isolation);
    else if (model === undefined || !hasClassificationRules(model)) return;
    else if (model.functions.includes('acquire')) return;
    else if (!this.#isQueue) this.#writes = new MissedWriteDetector(model);
    if (!hasFaults) return;
    const release = (key: string): void => this.#retireKey(key);
    this.#exposed = new AtRiskKeyRetainer({ ...options, mutations: workload.mutations, release });
  }

  trackFinishedOperation(operation: FinishedOperation): void {
    if (!isReservedClient(operation.process))
      this.#nextProcess = Math.max(this.#nextProcess, operation.process + 1);
    if (this.#reads === undefined) {
      if (!isMarkerKey(operation.invocation.key)) this.#exposed?.trackKeyUsage(operation);
      this.#writes?.trackReadOrWrite(operation);
      this.unreadKeys.trackWorkloadOperation(operation);
      return;
    }
    this.unreadKeys.trackFinalRead(operation);
    if (operation.completion.type === 'ok') {
      this.servingNodes.add(operation.node);
      this.#reads.push(operation);
      this.#servedReads++;
      this.#readable.add(operation.invocation.key);
      this.#unread.set(operation.invocation.key, undefined);
    } else if (!this.#unread.has(operation.invocation.key)) {
      const { invocation, completion } = operation;
      this.#unread.set(invocation.key, { invocation, error: completion.error });
    }
  }

  /** The keys that an earlier round read, but whose reads have all failed since `readAgain` began. */
  get failedReads(): readonly FailedRead[] {
    return [...this.#unread].flatMap(([key, failed]) =>
      this.#readable.has(key) ? (failed ?? []) : [],
    );
  }

  /** Repeats `failedReads`, and returns the number of successful reads. */
  retryFailedReads(limitNs: number, options: ExtraFinalReadOptions): Promise<number> {
    return this.#readUntilConverged(
      this.failedReads.map(({ invocation }) => invocation),
      limitNs,
      options,
    );
  }

  /** Whether the last final reads of some key all missed a write. */
  get hasMissingWrites(): boolean {
    return this.#missing.size > 0;
  }

  /** Reports that the workload will not use this key again. */
  finishKey(key: string): void {
    if (this.#exposed === undefined || isMarkerKey(key)) this.#retireKey(key);
    else this.#exposed.finishKey(key);
  }

  /** Must be called before the workload's final reads. */
  beginFinalReads(reads: readonly Invocation[]): void {
    this.#reads = [];
    this.unreadKeys.require(reads);
  }

  /**
   * Performs the additional reads. Must be called after the workload's final reads.
   *
   * @param catchUp - waits for the nodes that are behind, and returns false if a write that they all
   *   miss may still arrive
   * @returns for how long no node has served the keys that remain in `unreadKeys`
   */
  async performExtraReads(
    options: Omit<ExtraFinalReadOptions, 'nodes'>,
    retry: UnreadKeyRetryOptions,
    catchUp?: (nodes: readonly NodeId[]) => Promise<boolean>,
  ): Promise<number> {
    const { workload, load } = this.#options;
    const exposed = this.#exposed?.takeRetainedKeys() ?? [];
    // A slow store gets only the first keys of the list, so the small samples come first.
    const keys = [this.#suspects.keys, this.#old.keys, interleave(exposed, this.#markers.keys)];
    this.#retainedReads = [...keys, this.#failedMarkers.keys]
      .flat()
      .flatMap((key) => workload.finalReadsFor(key, load));
    this.unreadKeys.require(this.#retainedReads);
    const onServingNodes = () => ({ ...options, nodes: [...this.servingNodes].toSorted() });
    const readByNs = options.clock.now() + READ_PHASE_TIMEOUT_NS;
    await this.#readWithin(this.#retainedReads, READ_PHASE_TIMEOUT_NS, onServingNodes());
    if (options.clock.now() >= readByNs) this.unreadKeys.waiveUnsent(this.#retainedReads);
    const refusedNs = await this.#retryUnreadKeys(options, retry);
    if ((await catchUp?.(onServingNodes().nodes)) !== false) await this.#converge(onServingNodes());
    return refusedNs;
  }

  async #retryUnreadKeys(
    options: Omit<ExtraFinalReadOptions, 'nodes'>,
    { selectNodes, patienceNs, limitNs, isFutile, onServed }: UnreadKeyRetryOptions,
  ): Promise<number> {
    const { clock, signal } = options;
    const endNs = clock.now() + limitNs;
    let [servedNs, pauseNs] = [clock.now(), REREAD_PAUSE_NS];
    while (this.unreadKeys.count > 0 && !signal.aborted && !isFutile()) {
      if (clock.now() >= Math.min(endNs, servedNs + patienceNs)) break;
      const before = this.unreadKeys.count;
      await this.#readInParallel(this.unreadKeys.planRetries(KEYS_PER_RETRY_BATCH), {
        ...options,
        nodes: selectNodes(),
        startsSession: mayChangeEpoch,
        ...(onServed && { onServed }),
      });
      if (this.unreadKeys.count < before) [servedNs, pauseNs] = [clock.now(), REREAD_PAUSE_NS];
      else await clock.sleep((pauseNs = Math.min(2 * pauseNs, RETRY_PAUSE_NS_MAX)), signal);
    }
    return clock.now() - servedNs;
  }

  /**
   * Reads a sample of the retained keys again, after `performExtraReads`. `hasMissingWrites` then concerns only
   * these reads.
   *
   * @param finalReads - the final reads of the workload
   * @returns the number of successful reads, without the repeated ones
   */
  async readAgain(
    finalReads: readonly Invocation[],
    limitNs: number,
    options: ExtraFinalReadOptions,
  ): Promise<number> {
    const all = this.#retainedReads;
    const stride = Math.ceil(
      (all.length * options.nodes.length * (this.#options.workloads ?? 1)) / REPEATED_READS_MAX,
    );
    const sample = all.filter(({ key = '' }, i) => i % stride === 0 || this.#missing.has(key));
    this.#reads = [];
    this.#missing.clear();
    this.#unread.clear();
    return this.#readUntilConverged([...finalReads, ...sample], limitNs, options);
  }

  /** The first process id that no client has used. */
  get nextProcess(): number {
    return this.#nextProcess;
  }

  async #readUntilConverged(
    reads: readonly Invocation[],
    readLimitNs: number,
    options: ExtraFinalReadOptions,
  ): Promise<number> {
    const servedBefore = this.#servedReads;
    await this.#readWithin(reads, readLimitNs, options);
    const served = this.#servedReads - servedBefore;
    await this.#converge(options);
    return served;
  }

  async #readWithin(
    reads: readonly Invocation[],
    limitNs: number,
    options: ExtraFinalReadOptions,
  ): Promise<void> {
    const readByNs = options.clock.now() + limitNs;
    await runWithDeadline(
      () => readByNs,
      options,
      (step) =>
        this.#isQueue ? this.#drainQueues(reads, step) : this.#readInParallel(reads, step),
    );
  }

  async #converge(options: ExtraFinalReadOptions): Promise<void> {
    const { clock } = options;
    const startNs = clock.now();
    const settledNs = (): number =>
      Math.max(this.#advancedNs, startNs + Math.min(this.#stalenessNs, STALENESS_WAIT_NS_MAX));
    const patienceNs = Math.max(READ_PHASE_TIMEOUT_NS, options.convergeNs + SECOND);
    const limitNs = (): number =>
      Math.min(settledNs() + patienceNs, startNs + CONVERGENCE_TIMEOUT_NS);
    await runWithDeadline(limitNs, options, (step) => this.#awaitConvergence(settledNs, step));
    if (this.hasMissingWrites && !options.signal.aborted)
      this.#options.onMissingWrites?.([...this.#missing.keys()]);
  }

  #retireKey(key: string): void {
    const mutations = this.unreadKeys.countChanges(key);
    const writes = this.#writes;
    const isSuspect = writes?.oldestMissedWriteAgeNs(key) !== undefined;
    if (isSuspect && this.#options.stopsOnViolation !== true)
      this.#suspects.retainOrReleaseKey(key, writes.countWrites(key));
    else if (!isSuspect && isMarkerKey(key)) {
      const count = writes?.countWrites(key) ?? 0;
      (count > 0 ? this.#markers : this.#failedMarkers).retainOrReleaseKey(key, count);
    } else if (!isSuspect && mutations > 0) this.#old.retainOrReleaseKey(key, mutations);
    else this.#releaseKey(key);
  }

  #releaseKey(key: string): void {
    this.#writes?.deleteKey(key);
    this.unreadKeys.forgetKey(key);
    this.#options.release(key);
  }

  async #drainQueues(
    dequeues: readonly Invocation[],
    options: ExtraFinalReadOptions,
  ): Promise<void> {
    for (let left = dequeues; left.length > 0 && !options.signal.aborted;) {
      this.#reads = [];
      const batch = left.flatMap((each) => Array.from({ length: DEQUEUES_PER_ROUND }, () => each));
      await readFromEveryNode({ ...options, invocations: batch, firstProcess: this.#nextProcess });
      const byKey = Map.groupBy(this.#reads, ({ invocation }) => invocation.key);
      const isEmpty = ({ completion }: FinishedOperation): boolean =>
        completion.type === 'ok' && completion.value === null;
      left = left.filter(({ key }) => byKey.get(key)?.some(isEmpty) === false);
    }
  }

  /** @param settledNs - returns the time after which no missing write is expected to appear */
  async #awaitConvergence(settledNs: () => number, options: ExtraFinalReadOptions): Promise<void> {
    const { clock, convergeNs, signal } = options;
    const startNs = clock.now();
    const choosePauseNs = (): number => {
      const waitedNs = clock.now() - Math.max(startNs, this.#advancedNs);
      const leftNs = settledNs() + convergeNs - clock.now();
      return Math.max(REREAD_PAUSE_NS, Math.min(Math.ceil(waitedNs * REREAD_PAUSE_SHARE), leftNs));
    };
    await this.#updateMissingWrites(options);
    while (this.#missing.size > 0 && !signal.aborted) {
      const all = [...this.#missing.values()];
      const unfinished = all.filter(({ rounds }) => rounds < FINAL_READ_ROUNDS_MIN);
      const batch = unfinished.length > 0 ? unfinished.slice(0, KEYS_PER_READ_BATCH) : all;
      if (batch.length >= unfinished.length) await clock.sleep(choosePauseNs(), signal);
      const beganNs = clock.now();
      for (const each of batch) each.rounds++;
      const reads = batch.map(({ read }) => read);
      await this.#readInParallel(reads, { ...options, startsSession: mayChangeEpoch });
      await this.#updateMissingWrites(options);
      const isLast =
        batch.length === all.length && all.every(({ rounds }) => rounds >= FINAL_READ_ROUNDS_MIN);
      if (isLast && beganNs >= settledNs() + convergeNs) return;
    }
  }

  /** Evaluates the reads of the last round. A key without a successful read keeps its state. */
  async #updateMissingWrites({ clock, signal }: ExtraFinalReadOptions): Promise<void> {
    const byKey = new Map<string, FinishedOperation[]>();
    for (const read of this.#reads ?? []) {
      for (const key of listKeys(read.invocation)) getOrCreate(byKey, key, () => []).push(read);
    }
    this.#reads = [];
    const writes = this.#writes;
    if (writes === undefined) return;
    const limits = {
      now: () => clock.now(),
      leftNs: CHECKER_SEARCH_BUDGET_NS,
      memoryBytesMax: CHECKER_SEARCH_BYTES_MAX,
    };
    for (const [key, reads] of byKey) {
      // The watch of a namespace does not show whether its node has caught up.
      const first = reads.find(({ invocation }) => invocation.f === 'list') ?? reads[0];
      if (signal.aborted || first === undefined) break;
      const known = this.#missing.get(key);
      const read = known?.read ?? this.#narrowRead(first.invocation, key);
      const missing = known ?? { read, rounds: 1, values: new Set<string>() };
      const valuesBefore = missing.values.size;
      for (const { completion } of reads) {
        if (completion.type === 'ok') missing.values.add(JSON.stringify(completion.value));
      }
      const isUnchanged = known !== undefined && missing.values.size === valuesBefore;
      if (known !== undefined && !isUnchanged) this.#advancedNs = clock.now();
      if (isUnchanged || (await writes.allReadsMissWrite(key, reads, { ...limits, signal }))) {
        this.#missing.set(key, missing);
        writes.trackReadOrWrite(first);
      } else {
        this.#missing.delete(key);
        this.#stalenessNs = Math.max(this.#stalenessNs, writes.oldestMissedWriteAgeNs(key) ?? 0);
      }
    }
  }

  /** A transaction that reads several keys is repeated for each key that misses a write. */
  #narrowRead(read: Invocation, key: string): Invocation {
    const { workload, load } = this.#options;
    return read.key === undefined ? (workload.finalReadsFor(key, load)[0] ?? read) : read;
  }

  async #readInParallel(
    reads: readonly Invocation[],
    options: ExtraFinalReadOptions & Pick<FinalReadsOptions, 'startsSession' | 'onServed'>,
  ): Promise<void> {
    await readInParallel({ ...options, invocations: reads, firstProcess: this.#nextProcess });
  }
}

/** The keys of transactions may belong to several epochs, which no session may link. */
function mayChangeEpoch({ key }: Invocation): boolean {
  return key === undefined;
}

function interleave(first: readonly string[], second: readonly string[]): readonly string[] {
  const length = Math.max(first.length, second.length);
  return Array.from({ length }, (_, i) => [first[i] ?? [], second[i] ?? []]).flat(2);
}

/** Runs `work` and aborts it at a deadline, which may be extended in the meantime. */
async function runWithDeadline(
  limitNs: () => number,
  options: ExtraFinalReadOptions,
  work: (options: ExtraFinalReadOptions) => Promise<void>,
): Promise<void> {
  const ended = new AbortController();
  const { clock } = options;
  const watch = async (): Promise<void> => {
    while (!ended.signal.aborted && clock.now() < limitNs()) {
      await clock.sleep(limitNs() - clock.now(), ended.signal);
    }
    ended.abort();
  };
  const signal = AbortSignal.any([ended.signal, options.signal]);
  await Promise.all([work({ ...options, signal }).finally(() => ended.abort()), watch()]);
}
