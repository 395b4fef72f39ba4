import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type { Asked, Draw, Generator, Workload } from '../src/contracts/workload.ts';
import { invoke } from './generator/draws.ts';
import { SECOND } from '../src/lib/duration.ts';
import type { Random } from '../src/lib/prng.ts';
import { READ, readOf, registerEffects } from './register-keys.ts';

/** A value that the counter never has, so a CAS that expects it must fail. */
const NEVER = -1;
const NEVER_EVERY_NS = SECOND;

/**
 * One client counts a register up, and all others read it on every node. The number that a read
 * returns shows how old it is. If reads promise to be linearizable, an old number is a violation.
 * If they promise less, its age is measured, and only a number that the register never held is a
 * violation.
 *
 * *One writer.* Each step is a CAS that expects the number before it. So the counter grows by one
 * even after crashes: a late step finds another number and fails. A client that gets no answer or
 * is refused leaves the counting to the next client, on another node, which finds the current
 * number with its first or second step.
 *
 * *The other clients* now and then try a CAS that must fail. It needs a quorum, as writes do. So it
 * shows that a node is cut off, even if that node still answers stale reads.
 */
export const staleness: Workload = {
  name: 'staleness',
  about: 'a number that one client counts up and all others read, on every node',
  finds: 'stale reads, and how stale: in time and in versions, for each node',
  model: 'cas-register',
  laggingModel: 'lagging-register',
  functions: ['read', 'cas'],
  mutations: ['cas'],
  hasLastingKeys: true,
  countsUp: true,
  effects: registerEffects,
  lookAt: readOf,
  generator: ({ concurrency }, random) => new Counting(concurrency, random),
};

class Counting implements Generator {
  readonly #concurrency: number;
  readonly #random: Random;
  /** When each client next tries a CAS that must fail. */
  readonly #dueNs = new Map<number, number>();
  #writer = 0;
  #counters = 1;
  /**
   * The number of the counter, or the one before it if the last step was applied without an answer.
   */
  #stands = 0;
  #refused = 0;

  constructor(concurrency: number, random: Random) {
    this.#concurrency = concurrency;
    this.#random = random;
  }

  get #key(): string {
    return `k${this.#counters - 1}`;
  }

  next({ client, nowNs }: Asked): Draw {
    const isAlone = this.#concurrency === 1 && this.#random.float() < 0.5;
    if (client === this.#writer && !isAlone) return invoke(this.#step(this.#stands));
    const dueNs = this.#dueNs.get(client) ?? nowNs + this.#random.integer(1, NEVER_EVERY_NS);
    const isDue = nowNs >= dueNs;
    this.#dueNs.set(client, isDue ? nowNs + NEVER_EVERY_NS : dueNs);
    return invoke(isDue ? this.#step(NEVER) : READ(this.#key));
  }

  #step(from: number): Invocation {
    return { f: 'cas', key: this.#key, value: [from === 0 ? null : from, from + 1] };
  }

  completed(_: number, { f, key, value }: Invocation, completion: Completion): void {
    if (f !== 'cas' || key !== this.#key || fromOf(value) === NEVER) return;
    if (completion.type !== 'ok') {
      this.#writer = (this.#writer + 1) % this.#concurrency;
      return;
    }
    const isDone = completion.applied !== false;
    this.#refused = isDone ? 0 : this.#refused + 1;
    // If the step was refused, an earlier one that crashed had been applied after all.
    this.#stands++;
    if (this.#refused < 2) return;
    // The counter has neither of its possible numbers, so the store has lost something. Begin a new
    // counter.
    [this.#stands, this.#refused] = [0, 0];
    this.#counters++;
  }

  finalReads(): readonly Invocation[] {
    return Array.from({ length: this.#counters }, (_, i) => READ(`k${i}`)).slice(-32);
  }

  takeFinishedKeys(): readonly string[] {
    return [];
  }
}

function fromOf(value: Json): Json {
  return Array.isArray(value) ? ((value as readonly Json[])[0] ?? null) : null;
}
