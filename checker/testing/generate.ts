import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import type { CallResponse } from './object-simulation.ts';

export interface WorkloadOptions {
  readonly seed: number;
  /** The number of operations to invoke. */
  readonly operations: number;
  readonly processes: number;
  /** The fraction of operations that end in `info`. */
  readonly crashRate?: number;
  /** The number of distinct values to write. By default, every value is unique. */
  readonly values?: number;
  /** The fraction of operations that are reads, dequeues or pops. */
  readonly readRate?: number;
  /** If true, a CAS mismatch is recorded as `ok` with `applied: false` instead of as `fail`. */
  readonly isCasObserved?: boolean;
  /** Whether the kv model appends strings instead of using CAS. */
  readonly hasAppends?: boolean;
}

export interface GenerateOptions extends WorkloadOptions {
  readonly model: 'register' | 'cas-register' | 'kv';
  /** The number of keys, or 0 for a single object without a key. */
  readonly keys?: number;
  /** Plants a stale read or a lost write at about the fraction `at` of the history. */
  readonly plant?: { readonly kind: 'stale-read' | 'lost-write'; readonly at: number };
}

interface RegisterVersion {
  readonly value: Json;
  readonly invoke: number;
  /** The position of the writer's completion. */
  return: number;
}

interface SimulatedRegister {
  readonly key: string | undefined;
  readonly versions: RegisterVersion[];
}

export interface ClientCall {
  readonly f: string;
  readonly value: Json;
  readonly process: number;
  /** The response, once the call has taken effect. */
  answer?: CallResponse | undefined;
}

export type EventOutcomeFields = Omit<CallResponse, 'type'> & {
  readonly type: HistoryEvent['type'];
};

/** The system that simulated clients call. It also records their events. */
interface SimulatedSystem<Call> {
  invoke(process: number): Call;
  /** Sets the call's `answer`, unless the call is blocked. */
  takeEffect(call: Call): void;
  complete(call: Call, completion: EventOutcomeFields): void;
  /** If true, every crash is recorded. Otherwise some invocations have no completion event. */
  readonly recordsAllCrashes?: boolean;
  /** Does background work, such as replication, after each step of a client. */
  afterClientStep?(): void;
}

/**
 * Runs concurrent clients. Each call takes effect at a random point between its invocation and its
 * completion. A crashed call takes effect at any later time, or never. A blocked call may time out.
 */
export function runClients<Call extends ClientCall>(
  options: WorkloadOptions,
  random: () => number,
  system: SimulatedSystem<Call>,
): void {
  const processes = Array.from({ length: options.processes }, (_, i) => i);
  const pending = new Map<number, Call>();
  /** Crashed calls that may still take effect. */
  const crashedCalls: Call[] = [];
  let invoked = 0;
  while (invoked < options.operations || pending.size > 0) {
    const slot = Math.floor(random() * processes.length);
    const process = defined(processes[slot], 'a slot');
    const call = pending.get(process);
    if (call === undefined) {
      if (invoked++ < options.operations) pending.set(process, system.invoke(process));
    } else if (random() < (options.crashRate ?? 0) / 2) {
      if (system.recordsAllCrashes === true || random() < 0.8)
        system.complete(call, { type: 'info', value: call.value });
      pending.delete(process);
      processes[slot] = process + options.processes;
      if (call.answer === undefined) crashedCalls.push(call);
    } else if (call.answer !== undefined) {
      system.complete(call, call.answer);
      pending.delete(process);
    } else {
      system.takeEffect(call);
      if (call.answer === undefined && random() < 0.2) {
        system.complete(call, { type: 'fail', value: call.value });
        pending.delete(process);
      }
    }
    system.afterClientStep?.();
    if (crashedCalls.length > 0 && random() < 0.05) {
      const [crashed] = crashedCalls.splice(Math.floor(random() * crashedCalls.length), 1);
      if (crashed !== undefined && random() < 0.7) system.takeEffect(crashed);
    }
  }
}

interface PendingCall extends ClientCall {
  /** The position of the invocation. */
  readonly invoke: number;
  readonly store: SimulatedRegister;
  version?: RegisterVersion;
}

/** Simulates clients of a correct register. */
export function generateRegisterHistory(options: GenerateOptions): readonly HistoryEvent[] {
  return new RegisterSimulation(options).generateEvents();
}

class RegisterSimulation implements SimulatedSystem<PendingCall> {
  readonly #options: GenerateOptions;
  readonly #random: () => number;
  readonly #events: HistoryEvent[] = [];
  readonly #stores: SimulatedRegister[];
  #time = 0;
  #invoked = 0;
  #written = 0;
  #isPlanted: boolean;

  constructor(options: GenerateOptions) {
    this.#options = options;
    this.#random = mulberry32(options.seed);
    this.#isPlanted = options.plant === undefined;
    const keys = options.keys ?? 0;
    this.#stores = Array.from({ length: Math.max(1, keys) }, (_, i) => ({
      key: keys === 0 ? undefined : `k${i}`,
      versions: [{ value: null, invoke: -1, return: -1 }],
    }));
  }

  generateEvents(): readonly HistoryEvent[] {
    runClients(this.#options, this.#random, this);
    return this.#events;
  }

  invoke(process: number): PendingCall {
    const store = pickRandom(this.#random, this.#stores);
    const { f, value } = this.#generateRandomCall();
    const call = { f, value, process, store, invoke: this.#events.length };
    this.#recordEvent(call, { type: 'invoke', value });
    this.#invoked++;
    return call;
  }

  #generateRandomCall(): { readonly f: string; readonly value: Json } {
    const isKv = this.#options.model === 'kv';
    if (this.#random() < (this.#options.readRate ?? 0.5)) {
      return { f: isKv ? 'get' : 'read', value: null };
    }
    const others = {
      register: ['write'],
      'cas-register': ['write', 'cas'],
      kv:
        this.#options.hasAppends === true ? ['put', 'append', 'delete'] : ['put', 'cas', 'delete'],
    }[this.#options.model];
    const f = pickRandom(this.#random, others);
    if (f === 'delete') return { f, value: null };
    if (f !== 'cas') return { f, value: this.#nextValueToWrite() };
    // A CAS that expects a recent value is likely to succeed.
    const { versions } = pickRandom(this.#random, this.#stores);
    const from = pickRandom(this.#random, versions.slice(-3)).value;
    return { f, value: [from, this.#nextValueToWrite()] };
  }

  #nextValueToWrite(): Json {
    const { values, model, hasAppends } = this.#options;
    const number = values === undefined ? ++this.#written : this.#randomIntBelow(values);
    return model === 'kv' && hasAppends === true ? `${number} ` : number;
  }

  takeEffect(call: PendingCall): void {
    const { f, value } = call;
    const { versions } = call.store;
    const state = defined(versions.at(-1), 'the current version').value;
    const set = (next: Json, answer: Json): void => {
      const isLost = this.#isInjectedBugDue('lost-write');
      call.version = { value: next, invoke: call.invoke, return: Infinity };
      if (!isLost) versions.push(call.version);
      call.answer = { type: 'ok', value: answer };
    };
    if (f === 'read' || f === 'get') {
      const stale = this.#staleVersion(call);
      call.answer = { type: 'ok', value: stale === undefined ? state : stale.value };
    } else if (f === 'append') {
      set(`${typeof state === 'string' ? state : ''}${value as string}`, value);
    } else if (f === 'delete') {
      set(null, null);
    } else if (f === 'cas') {
      const [from, to] = value as readonly [Json, Json];
      if (from === state) set(to, value);
      else if (this.#options.isCasObserved === true) {
        call.answer = { type: 'ok', value, applied: false };
      } else call.answer = { type: 'fail', value };
    } else {
      set(value, value);
    }
  }

  /** Returns a version that was overwritten before the read began, if a stale read is due. */
  #staleVersion(call: PendingCall): RegisterVersion | undefined {
    const { versions } = call.store;
    const newer = versions.findLast((version) => version.return < call.invoke);
    if (newer === undefined || newer.invoke < 0) return undefined;
    const older = versions.findLast((version) => version.return < newer.invoke);
    return older !== undefined && this.#isInjectedBugDue('stale-read') ? older : undefined;
  }

  /** Returns true once, at the first opportunity after the planned point. */
  #isInjectedBugDue(kind: 'stale-read' | 'lost-write'): boolean {
    const { plant, operations } = this.#options;
    if (this.#isPlanted || plant?.kind !== kind) return false;
    this.#isPlanted = this.#invoked >= plant.at * operations;
    return this.#isPlanted;
  }

  complete(call: PendingCall, completion: EventOutcomeFields): void {
    if (call.version !== undefined && completion.type !== 'info') {
      call.version.return = this.#events.length;
    }
    this.#recordEvent(call, completion);
  }

  #recordEvent(
    { process, f, store: { key } }: PendingCall,
    { type, value, applied }: EventOutcomeFields,
  ): void {
    this.#time += 1_000 + this.#randomIntBelow(2_000_000);
    this.#events.push({
      index: this.#events.length,
      time: this.#time,
      type,
      process,
      f,
      ...(key === undefined ? undefined : { key }),
      value,
      node: `n${((process % this.#options.processes) % 5) + 1}`,
      ...(applied === undefined ? undefined : { applied }),
    });
  }

  #randomIntBelow(bound: number): number {
    return Math.floor(this.#random() * bound);
  }
}

/** Returns a random element. It draws one number, and returns undefined for an empty list. */
export function tryPickRandom<T>(random: () => number, from: readonly T[]): T | undefined {
  return from[Math.floor(random() * from.length)];
}

export function pickRandom<T>(random: () => number, from: readonly T[]): T {
  return defined(tryPickRandom(random, from), 'cannot pick from an empty list');
}

/** Returns a seeded pseudorandom generator of numbers in [0, 1). */
export function mulberry32(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  };
}
