import { MODELS } from '../../checker/index.ts';
import { hasRules } from '../anomalies/classify-key.ts';
import { FINAL_READ_ROUNDS_MIN } from '../anomalies/convergence.ts';
import type { Invocation } from '../contracts/client.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { ExposedKeys, type ExposedKeysOptions } from './exposed-keys.ts';
import { askEveryNode } from './interpreter/final-reads.ts';
import type { ClientPorts } from './interpreter/ports.ts';
import type { FinishedOperation } from './recorder.ts';
import { WriteLog } from './write-log.ts';

/** The limit for the reads of the exposed keys, and again for the repeated reads. */
const STEP_NS_MAX = 10 * SECOND;
const PAUSE_NS = 20 * MILLISECOND;
/** How many elements each node is asked for in one round, until the queue is empty. */
const DEQUEUES_PER_ROUND = 4;
const SEARCH_NS = SECOND;
const SEARCH_BYTES_MAX = 64 * 1024 ** 2;

export interface LossCheckOptions extends Omit<ExposedKeysOptions, 'mutations'> {
  readonly workload: Workload;
  /** Whether the run plans any fault. */
  readonly hasFaults: boolean;
}

export interface LossReadOptions extends ClientPorts {
  /** The nodes that have responded to the final reads of the workload. */
  readonly nodes: readonly NodeId[];
  /** How long a read that misses a write is repeated. */
  readonly convergeNs: number;
  readonly signal: AbortSignal;
}

/**
 * Extends the final reads of a workload, so that they can prove a write lost. It also reads the keys
 * that a fault may have hit, and it repeats the reads of a key while every node misses one of its writes.
 * Locks have no reads, and the workloads of transactions read all their keys themselves.
 */
export class LossCheck {
  readonly #options: LossCheckOptions;
  readonly #isQueue: boolean;
  readonly #exposed: ExposedKeys | undefined;
  readonly #writes: WriteLog | undefined;
  /** The successful final reads since the last round began. Undefined while the clients work. */
  #reads: FinishedOperation[] | undefined;
  #nextProcess = 0;

  constructor(options: LossCheckOptions) {
    this.#options = options;
    const { workload, hasFaults } = options;
    const model = workload.isolationBy === undefined ? MODELS.get(workload.model) : undefined;
    this.#isQueue = model?.structure === 'queue';
    if (model === undefined || !hasRules(model) || model.functions.includes('acquire')) return;
    if (!this.#isQueue) this.#writes = new WriteLog(model);
    if (!hasFaults) return;
    const release = (key: string): void => this.#release(key);
    this.#exposed = new ExposedKeys({ ...options, mutations: workload.mutations, release });
  }

  record(operation: FinishedOperation): void {
    this.#nextProcess = Math.max(this.#nextProcess, operation.process + 1);
    if (this.#reads === undefined) {
      this.#exposed?.record(operation);
      this.#writes?.record(operation);
    } else if (operation.completion.type === 'ok') this.#reads.push(operation);
  }

  /** The workload will not use this key again. */
  finish(key: string): void {
    if (this.#exposed === undefined) this.#release(key);
    else this.#exposed.finish(key);
  }

  /** Call it before the final reads of the workload. */
  beginFinalReads(): void {
    this.#reads = [];
  }

  /** Call it after the final reads of the workload. */
  async readFurther(options: LossReadOptions): Promise<void> {
    if (options.nodes.length === 0) return;
    const { lookAt } = this.#options.workload;
    const exposed = (this.#exposed?.take() ?? []).flatMap((key) => lookAt(key));
    await withinStep(options, (step) =>
      this.#isQueue ? this.#drain(exposed, step) : this.#read(exposed, step),
    );
    await withinStep(options, (step) => this.#awaitConvergence(step));
  }

  #release(key: string): void {
    this.#writes?.forget(key);
    this.#options.release(key);
  }

  async #drain(dequeues: readonly Invocation[], options: LossReadOptions): Promise<void> {
    for (let left = dequeues; left.length > 0 && !options.signal.aborted;) {
      this.#reads = [];
      const batch = left.flatMap((each) => Array.from({ length: DEQUEUES_PER_ROUND }, () => each));
      await this.#read(batch, options);
      const byKey = Map.groupBy(this.#reads, ({ invocation }) => invocation.key);
      const isEmpty = ({ completion }: FinishedOperation): boolean =>
        completion.type === 'ok' && completion.value === null;
      left = left.filter(({ key }) => byKey.get(key)?.some(isEmpty) === false);
    }
  }

  async #awaitConvergence(options: LossReadOptions): Promise<void> {
    const { clock, convergeNs, signal } = options;
    const endNs = clock.now() + convergeNs;
    let missing: readonly Invocation[] = [];
    for (let round = 1; round < FINAL_READ_ROUNDS_MIN || clock.now() < endNs; round++) {
      missing = await this.#findMissing(missing, options);
      if (missing.length === 0 || signal.aborted) return;
      await clock.sleep(PAUSE_NS, signal);
      await this.#read(missing, options);
    }
  }

  /** @returns the reads whose results all missed a write, and those of `asked` that had no result */
  async #findMissing(
    asked: readonly Invocation[],
    { clock, signal }: LossReadOptions,
  ): Promise<readonly Invocation[]> {
    const byKey = Map.groupBy(this.#reads ?? [], ({ invocation }) => invocation.key ?? '');
    this.#reads = [];
    const missing = asked.filter(({ key = '' }) => !byKey.has(key));
    const limits = { now: () => clock.now(), leftNs: SEARCH_NS, memoryBytesMax: SEARCH_BYTES_MAX };
    for (const [key, reads] of byKey) {
      if (signal.aborted) break;
      const isMissed = await this.#writes?.isMissedBy(key, reads, { ...limits, signal });
      if (isMissed === true && reads[0] !== undefined) missing.push(reads[0].invocation);
    }
    return missing;
  }

  async #read(invocations: readonly Invocation[], options: LossReadOptions): Promise<void> {
    if (invocations.length === 0) return;
    await askEveryNode({ ...options, invocations, firstProcess: this.#nextProcess });
  }
}

async function withinStep(
  options: LossReadOptions,
  work: (options: LossReadOptions) => Promise<void>,
): Promise<void> {
  const ended = new AbortController();
  const limit = options.clock.sleep(STEP_NS_MAX, ended.signal).then(() => ended.abort());
  const signal = AbortSignal.any([ended.signal, options.signal]);
  await Promise.all([work({ ...options, signal }).finally(() => ended.abort()), limit]);
}
