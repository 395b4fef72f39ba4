import { SECOND } from '../lib/duration.ts';
import { type FaultInterval, RECOVERY_PHASE_NS } from '../analysis/statistics/phase.ts';
import type { FinishedOperation } from './recorder.ts';

/** A write acknowledged up to this long before a fault may not be replicated or synced yet. */
const PRE_FAULT_RISK_WINDOW_NS = 2 * SECOND;
/** The checker holds the operations of retained keys in memory until the end of the run. */
const RETAINED_KEYS_MAX = 1_000;
const RETAINED_OPERATIONS_MAX = 200_000;

interface KeyWriteStats {
  readonly key: string;
  operations: number;
  /** The interval from the start of the first acknowledged write to the end of the last one. */
  firstWriteNs: number;
  lastWriteNs: number;
}

export interface AtRiskKeyRetainerOptions {
  readonly mutations: readonly string[];
  readonly nowNs: () => number;
  readonly faults: () => readonly FaultInterval[];
  /** Called once for each key that gets no final read. */
  readonly release: (key: string) => void;
}

/**
 * Retains the finished keys whose writes a fault may have lost, so that the final reads cover them.
 * Beyond the limits it releases the oldest ones.
 */
export class AtRiskKeyRetainer {
  readonly #options: AtRiskKeyRetainerOptions;
  readonly #active = new Map<string, KeyWriteStats>();
  /** Finished keys, oldest first, whose last write a new fault could still affect. */
  readonly #recent = new Set<KeyWriteStats>();
  readonly #exposed = new Set<KeyWriteStats>();
  #operations = 0;

  constructor(options: AtRiskKeyRetainerOptions) {
    this.#options = options;
  }

  trackKeyUsage({
    invocation: { key, f },
    completion,
    invokedNs,
    completedNs,
  }: FinishedOperation): void {
    if (key === undefined) return;
    let use = this.#active.get(key);
    if (use === undefined) {
      use = { key, operations: 0, firstWriteNs: Infinity, lastWriteNs: -Infinity };
      this.#active.set(key, use);
    }
    use.operations++;
    if (completion.type !== 'ok' || !this.#options.mutations.includes(f)) return;
    use.firstWriteNs = Math.min(use.firstWriteNs, invokedNs);
    use.lastWriteNs = completedNs;
  }

  /** Reports that the workload will not use this key again. */
  finishKey(key: string): void {
    const use = this.#active.get(key);
    this.#active.delete(key);
    if (use === undefined) this.#options.release(key);
    else this.#recent.add(use);
    this.#retainOrReleaseKeys(this.#options.nowNs() - PRE_FAULT_RISK_WINDOW_NS);
  }

  /** Returns the retained keys, newest first. Must be called after the last fault. */
  takeRetainedKeys(): readonly string[] {
    this.#retainOrReleaseKeys(Infinity);
    return Array.from(this.#exposed, ({ key }) => key).reverse();
  }

  #retainOrReleaseKeys(writtenBeforeNs: number): void {
    const { faults, release } = this.#options;
    for (const use of this.#recent) {
      if (use.lastWriteNs >= writtenBeforeNs) break;
      this.#recent.delete(use);
      const isExposed = faults().some(
        ({ beganNs, healedNs }) =>
          use.lastWriteNs >= beganNs - PRE_FAULT_RISK_WINDOW_NS &&
          use.firstWriteNs <= (healedNs ?? Infinity) + RECOVERY_PHASE_NS,
      );
      if (isExposed) {
        this.#exposed.add(use);
        this.#operations += use.operations;
      } else release(use.key);
    }
    for (const oldest of this.#exposed) {
      if (this.#exposed.size <= RETAINED_KEYS_MAX && this.#operations <= RETAINED_OPERATIONS_MAX)
        break;
      this.#exposed.delete(oldest);
      this.#operations -= oldest.operations;
      release(oldest.key);
    }
  }
}
