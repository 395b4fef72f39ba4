import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type {
  SimulatedOperation,
  HistoryOptions,
  InvocationContext,
  SimulatedObject,
} from './simulated-object.ts';

export interface RegisterCall extends SimulatedOperation {
  /** The value that the operation writes; 0 for a read. */
  readonly produces: number;
  /** The value that a CAS expects. */
  readonly expects: number;
  /** The stale value that this read returns, regardless of the register. */
  readonly planted: number | undefined;
}

interface AcknowledgedWrite {
  readonly value: number;
  readonly invokedAt: number;
  readonly returnedAt: number;
}

const RECENT_WRITES_MAX = 512;

/** A register with CAS. The value 0 means absent. */
export class SimulatedRegister implements SimulatedObject {
  readonly #options: HistoryOptions;
  readonly #random: SeededRandomGenerator;
  #state = 0;
  #written = 0;
  #acknowledged: AcknowledgedWrite[] = [];
  // Counts, for each value, the pending operations that may still write it.
  readonly #pending: Int32Array;
  readonly #crashed: Int32Array;
  readonly #lastReturn: Int32Array;
  #avoided = 0;
  #plantsLeft = -1;
  #lastPlantReturn = -1;
  #isPlantPending = false;

  constructor(options: HistoryOptions, random: SeededRandomGenerator) {
    this.#options = options;
    this.#random = random;
    const values = (options.values ?? 0) + 1;
    this.#pending = new Int32Array(values);
    this.#crashed = new Int32Array(values);
    this.#lastReturn = new Int32Array(values).fill(-1);
  }

  startCall({ position, isCrashed, isPlanting }: InvocationContext): RegisterCall {
    const { casShare = 0 } = this.#options;
    const drawn = this.#random.float();
    const common = { invokedAt: position, output: undefined, isFailed: false, isCrashed };
    const base = { ...common, isObservation: false, planted: undefined, expects: 0 };
    if (isPlanting && this.#plantsLeft < 0) this.#startPlantingViolation();
    if (drawn >= casShare && drawn < casShare + (1 - casShare) / 2) {
      const planted =
        this.#plantsLeft > 0 && !isCrashed ? this.#findStaleValue(position) : undefined;
      if (planted !== undefined) this.#isPlantPending = true;
      return { ...base, f: 'read', input: 'null', produces: 0, planted };
    }
    const produces = this.#pickValueToWrite();
    this.#countPendingWrite(produces, isCrashed, 1);
    if (drawn >= casShare) return { ...base, f: 'write', input: String(produces), produces };
    const expects = this.#pickCasExpectedValue();
    const input = `[${expects === 0 ? 'null' : expects},${produces}]`;
    return { ...base, f: 'cas', input, produces, expects };
  }

  tryTakeEffect(call: RegisterCall): boolean {
    if (call.f === 'read') {
      const value = call.planted ?? this.#state;
      call.output = value === 0 ? 'null' : String(value);
      return true;
    }
    call.output = call.input;
    if (call.f === 'cas' && this.#state !== call.expects) {
      call.isObservation = this.#options.isCasObserved === true;
      call.isFailed = !call.isObservation;
      return true;
    }
    this.#state = call.produces;
    return true;
  }

  onCallEnded(call: RegisterCall, position: number): void {
    if (call.planted !== undefined) {
      this.#plantsLeft--;
      this.#isPlantPending = false;
      this.#lastPlantReturn = position;
      if (this.#plantsLeft === 0) this.#avoided = 0;
    }
    if (call.produces === 0 || call.isCrashed) return;
    this.#countPendingWrite(call.produces, false, -1);
    if (call.isFailed || call.isObservation) return;
    if (this.#options.values !== undefined) this.#lastReturn[call.produces] = position;
    this.#acknowledged.push({
      value: call.produces,
      invokedAt: call.invokedAt,
      returnedAt: position,
    });
    if (this.#acknowledged.length > 2 * RECENT_WRITES_MAX) {
      this.#acknowledged = this.#acknowledged.slice(-RECENT_WRITES_MAX);
    }
  }

  #countPendingWrite(value: number, isCrashed: boolean, change: number): void {
    if (this.#options.values === undefined) return;
    const counts = isCrashed ? this.#crashed : this.#pending;
    counts[value] = (counts[value] ?? 0) + change;
  }

  #pickValueToWrite(): number {
    const { values } = this.#options;
    if (values === undefined) return ++this.#written;
    const value = this.#random.integer(1, values);
    return value === this.#avoided ? (value % values) + 1 : value;
  }

  #pickCasExpectedValue(): number {
    const { values } = this.#options;
    return values === undefined || this.#random.float() < 0.3
      ? this.#state
      : this.#random.integer(1, values);
  }

  /**
   * With few values, a read is provably stale only if no operation can have written its value
   * again. So writes now avoid the value with the fewest crashed writers, and it is read once more
   * often than they can explain.
   */
  #startPlantingViolation(): void {
    const { values } = this.#options;
    this.#plantsLeft = 1;
    if (values === undefined) return;
    let best = 1;
    for (let value = 2; value <= values; value++) {
      if ((this.#crashed[value] ?? 0) < (this.#crashed[best] ?? 0)) best = value;
    }
    this.#avoided = best;
    this.#plantsLeft = 1 + (this.#crashed[best] ?? 0);
  }

  /** Returns a value that a read invoked now cannot legally return, if there is one. */
  #findStaleValue(position: number): number | undefined {
    if (this.#isPlantPending) return undefined;
    if (this.#options.values === undefined) {
      for (const later of this.#acknowledged.toReversed()) {
        if (later.returnedAt >= position) continue;
        const earlier = this.#acknowledged.findLast((one) => one.returnedAt < later.invokedAt);
        if (earlier !== undefined) return earlier.value;
      }
      return undefined;
    }
    const value = this.#avoided;
    if ((this.#pending[value] ?? 0) > 0) return undefined;
    const over = Math.max(this.#lastReturn[value] ?? -1, this.#lastPlantReturn);
    const isOverwritten = this.#acknowledged.some(
      (one) => one.value !== value && one.invokedAt > over,
    );
    return isOverwritten ? value : undefined;
  }
}
