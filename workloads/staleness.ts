import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  NextOperationRequest,
  GeneratorDecision,
  Generator,
  Workload,
} from '../src/contracts/workload.ts';
import { invokeInstruction } from './generator/base.ts';
import { SECOND } from '../src/lib/duration.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { readInvocation, finalRead, registerEffects } from './register-keys.ts';

/** A value that the counter never has, so a CAS that expects it must fail. */
const IMPOSSIBLE_COUNTER_VALUE = -1;
const FAILING_CAS_INTERVAL_NS = SECOND;
/**
 * For a slow client, that interval has passed at every turn. Until the client has sent this many
 * reads, it therefore sends a CAS that is due only with this probability.
 */
const READS_PER_FAILING_CAS = 10;
const EARLY_CAS_PROBABILITY = 0.15;

/**
 * One client increments a register while all others read it from every node, so each value shows
 * how stale a read is. For linearizable reads, an old value is a violation. For weaker reads, the
 * staleness is measured, and only a value that was never written is a violation.
 *
 * *One writer.* Each increment is a CAS on the previous value, so the counter grows by one even
 * after crashes: a late CAS finds another value and fails. After an error, the next client takes
 * over on another node and finds the current value within two attempts.
 *
 * *The other clients* occasionally try a CAS that must fail. It needs a quorum, so it reveals that
 * a node is cut off even if the node still serves stale reads.
 */
export const staleness: Workload = {
  name: 'staleness',
  about: 'one client increments a counter while all others read it from every node',
  finds: 'stale reads, and their staleness in time and versions for each node',
  model: 'cas-register',
  laggingModel: 'lagging-register',
  functions: ['read', 'cas'],
  mutations: ['cas'],
  countsUp: true,
  hasPermanentKeys: true,
  effects: registerEffects,
  finalReadsFor: finalRead,
  generator: ({ concurrency }, random) => new StalenessOpGenerator(concurrency, random),
};

class StalenessOpGenerator implements Generator {
  readonly #concurrency: number;
  readonly #random: SeededRandomGenerator;
  /** When each client next tries a CAS that must fail, and its reads since the last one. */
  readonly #readers = new Map<number, { dueNs: number; reads: number }>();
  #startNs: number | undefined;
  #writer = 0;
  #counters = 1;
  /** The counter's value, or one less if an increment was applied without a response. */
  #value = 0;
  #mismatches = 0;

  constructor(concurrency: number, random: SeededRandomGenerator) {
    this.#concurrency = concurrency;
    this.#random = random;
  }

  get #key(): string {
    return `k${this.#counters - 1}`;
  }

  next({ client, nowNs }: NextOperationRequest): GeneratorDecision {
    const isAlone = this.#concurrency === 1 && this.#random.float() < 0.5;
    if (client === this.#writer && !isAlone)
      return invokeInstruction(this.#incrementByCas(this.#value));
    this.#startNs ??= nowNs;
    const { dueNs, reads } = this.#readers.get(client) ?? {
      dueNs: this.#startNs + this.#random.integer(1, FAILING_CAS_INTERVAL_NS),
      reads: 0,
    };
    const isDue =
      nowNs >= dueNs &&
      (reads >= READS_PER_FAILING_CAS || this.#random.float() < EARLY_CAS_PROBABILITY);
    this.#readers.set(
      client,
      isDue ? { dueNs: nowNs + FAILING_CAS_INTERVAL_NS, reads: 0 } : { dueNs, reads: reads + 1 },
    );
    return invokeInstruction(
      isDue ? this.#incrementByCas(IMPOSSIBLE_COUNTER_VALUE) : readInvocation(this.#key),
    );
  }

  #incrementByCas(from: number): Invocation {
    return { f: 'cas', key: this.#key, value: [from === 0 ? null : from, from + 1] };
  }

  onCompletion(_: number, { f, key, value }: Invocation, completion: Completion): void {
    if (f !== 'cas' || key !== this.#key || casExpectedValue(value) === IMPOSSIBLE_COUNTER_VALUE)
      return;
    if (completion.type !== 'ok') {
      this.#writer = (this.#writer + 1) % this.#concurrency;
      return;
    }
    const isDone = completion.applied !== false;
    this.#mismatches = isDone ? 0 : this.#mismatches + 1;
    // If the CAS did not apply, an earlier indeterminate one must have been applied.
    this.#value++;
    if (this.#mismatches < 2) return;
    // The counter has neither possible value, so the store has lost data. Start a new counter.
    [this.#value, this.#mismatches] = [0, 0];
    this.#counters++;
  }

  finalReads(): readonly Invocation[] {
    return Array.from({ length: this.#counters }, (_, i) => readInvocation(`k${i}`)).slice(-32);
  }

  takeFinishedKeys(): readonly string[] {
    return [];
  }
}

function casExpectedValue(value: Json): Json {
  return Array.isArray(value) ? ((value as readonly Json[])[0] ?? null) : null;
}
