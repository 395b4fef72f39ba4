import type { StartedOperation } from '../interpreter/ports.ts';
import type { FinishedOperation } from '../recorder.ts';

const WAITING_KEYS_MAX = 1_000;
/** If this many keys get no response before the first one does, the fault has blocked all keys. */
const OUTAGE_KEYS_MIN = 6;
/** A single failure may be a conflict, so a key is blocked only after this many in a row. */
const FAILURES_MIN = 3;
/** On a busy machine, single requests are often slow, so one key must wait this much longer than an outage. */
const SINGLE_KEY_WAITS = 3;
/** A fault blocks part of the store if at least this share of the operations has not succeeded. */
const BLOCKED_SHARE_MIN = 0.1;

/**
 * Finds the keys that a fault has blocked for the clients of the other nodes. In a sharded store,
 * most keys stay available, so a write to any key shows no failover.
 */
export class BlockedKeys {
  readonly #startedNs: number;
  readonly #waitNsMin: number;
  /** The first operation on each key since its last success, and the failures since then. */
  readonly #waiting = new Map<string, { readonly sinceNs: number; failures: number }>();
  #invoked = 0;
  #succeeded = 0;
  #wasOutage = false;

  /** @param waitNsMin - a key is blocked only after this time without a success */
  constructor(startedNs: number, waitNsMin: number) {
    this.#startedNs = startedNs;
    this.#waitNsMin = waitNsMin;
  }

  /** Whether the fault evidently leaves the other nodes at full service. */
  areNone(nowNs: number): boolean {
    const isServed = this.#succeeded > (1 - BLOCKED_SHARE_MIN) * this.#invoked;
    const isRefused = this.#waiting.values().some(({ failures }) => failures >= FAILURES_MIN);
    return isServed && !isRefused && nowNs - this.#startedNs >= this.#waitNsMin;
  }

  recordInvocation(operation: StartedOperation): void {
    const key = identify(operation);
    this.#invoked++;
    if (this.#waiting.size < WAITING_KEYS_MAX && !this.#waiting.has(key))
      this.#waiting.set(key, { sinceNs: operation.invokedNs, failures: 0 });
  }

  /** Returns whether the operation succeeded on a key that the fault had blocked. */
  recordCompletion(operation: FinishedOperation): boolean {
    const { invokedNs, completedNs, completion } = operation;
    const key = identify(operation);
    const waiting = this.#waiting.get(key) ?? { sinceNs: invokedNs, failures: 0 };
    if (completion.type !== 'ok') {
      waiting.failures++;
      return false;
    }
    const faultNs = completedNs - this.#startedNs;
    // A wait that began long after the fault has another cause, such as a busy machine.
    const waitNsMin = Math.max(SINGLE_KEY_WAITS * this.#waitNsMin, faultNs / 2);
    const hasWaited = completedNs - waiting.sinceNs >= waitNsMin;
    const isLate = faultNs >= this.#waitNsMin;
    const isFirst = this.#succeeded++ === 0;
    this.#wasOutage ||= isLate && isFirst && this.#waiting.size >= OUTAGE_KEYS_MIN;
    const wasBlocked = hasWaited || (isLate && waiting.failures >= FAILURES_MIN);
    if (!wasBlocked) this.#waiting.delete(key);
    return wasBlocked || this.#wasOutage;
  }
}

/** A transaction without a key of its own counts as a key. */
function identify({ invocation, process, invokedNs }: StartedOperation): string {
  return invocation.key ?? `${process} ${invokedNs}`;
}
