import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history/history.ts';

export interface GenerateOptions {
  readonly seed: number;
  readonly model: 'register' | 'cas-register' | 'kv';
  /** The number of operations to invoke. */
  readonly operations: number;
  readonly processes: number;
  /** The number of keys, or 0 for a single object without a key. */
  readonly keys?: number;
  /** The fraction of operations that end in `info`. */
  readonly crashRate?: number;
  /** The number of distinct values to write. By default, every value is unique. */
  readonly values?: number;
  /** The fraction of operations that are reads. */
  readonly readRate?: number;
  /** If true, a CAS mismatch is recorded as `ok` with `applied: false` instead of as `fail`. */
  readonly isCasObserved?: boolean;
  /** Whether the kv model appends strings. */
  readonly hasAppends?: boolean;
  /** Plants a stale read or a lost write at about the fraction `at` of the history. */
  readonly plant?: { readonly kind: 'stale-read' | 'lost-write'; readonly at: number };
}

interface Version {
  readonly value: Json;
  readonly invoke: number;
  /** The position of the writer's completion. */
  return: number;
}

interface Store {
  readonly key: string | undefined;
  readonly versions: Version[];
}

interface PendingCall {
  readonly invoke: HistoryEvent;
  readonly store: Store;
  /** The response, once the operation has taken effect. */
  answer:
    { readonly type: 'ok' | 'fail'; readonly value: Json; readonly applied?: boolean } | undefined;
  version: Version | undefined;
}

/**
 * Simulates clients of a correct register. Each operation takes effect at a random point between
 * its invocation and its completion. A crashed one takes effect at any later time, or never.
 */
export function generateHistory(options: GenerateOptions): readonly HistoryEvent[] {
  return new RegisterSimulation(options).run();
}

class RegisterSimulation {
  readonly #options: GenerateOptions;
  readonly #random: () => number;
  readonly #events: HistoryEvent[] = [];
  readonly #stores: Store[];
  readonly #pending = new Map<number, PendingCall>();
  /** Crashed operations that may still take effect. */
  #crashedCalls: PendingCall[] = [];
  readonly #processes: number[];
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
    this.#processes = Array.from({ length: options.processes }, (_, i) => i);
  }

  run(): readonly HistoryEvent[] {
    while (this.#invoked < this.#options.operations || this.#pending.size > 0) {
      const slot = this.#below(this.#processes.length);
      const process = defined(this.#processes[slot], 'a slot');
      const call = this.#pending.get(process);
      if (call === undefined) {
        if (this.#invoked < this.#options.operations) this.#invoke(process);
      } else if (this.#random() < (this.#options.crashRate ?? 0) / 2) {
        this.#crash(slot, process, call);
      } else if (call.answer === undefined) {
        this.#takeEffect(call);
      } else {
        this.#complete(process, call, call.answer);
      }
      if (this.#crashedCalls.length > 0 && this.#random() < 0.05) {
        const [crashed] = this.#crashedCalls.splice(this.#below(this.#crashedCalls.length), 1);
        if (crashed !== undefined && this.#random() < 0.7) this.#takeEffect(crashed);
      }
    }
    return this.#events;
  }

  #invoke(process: number): void {
    const store = defined(this.#stores[this.#below(this.#stores.length)], 'a store');
    const { f, value } = this.#draw();
    const invoke = this.#record('invoke', process, f, store.key, value);
    this.#invoked++;
    this.#pending.set(process, { invoke, store, answer: undefined, version: undefined });
  }

  #draw(): { readonly f: string; readonly value: Json } {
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
    const f = defined(others[this.#below(others.length)], 'a function');
    if (f === 'delete') return { f, value: null };
    if (f !== 'cas') return { f, value: this.#value() };
    // A CAS that expects a recent value is likely to succeed.
    const { versions } = defined(this.#stores[this.#below(this.#stores.length)], 'a store');
    const late = versions.slice(-3);
    const from = defined(late[this.#below(late.length)], 'a recent version').value;
    return { f, value: [from, this.#value()] };
  }

  #value(): Json {
    const { values, model, hasAppends } = this.#options;
    const number = values === undefined ? ++this.#written : this.#below(values);
    return model === 'kv' && hasAppends === true ? `${number} ` : number;
  }

  #takeEffect(call: PendingCall): void {
    const { f, value } = call.invoke;
    const { versions } = call.store;
    const state = defined(versions.at(-1), 'the current version').value;
    const set = (next: Json, answer: Json): void => {
      const isLost = this.#isDue('lost-write');
      call.version = { value: next, invoke: call.invoke.index, return: Infinity };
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
  #staleVersion(call: PendingCall): Version | undefined {
    const { versions } = call.store;
    const newer = versions.findLast((version) => version.return < call.invoke.index);
    if (newer === undefined || newer.invoke < 0) return undefined;
    const older = versions.findLast((version) => version.return < newer.invoke);
    return older !== undefined && this.#isDue('stale-read') ? older : undefined;
  }

  /** Returns true once, at the first opportunity after the planned point. */
  #isDue(kind: 'stale-read' | 'lost-write'): boolean {
    const { plant, operations } = this.#options;
    if (this.#isPlanted || plant?.kind !== kind) return false;
    this.#isPlanted = this.#invoked >= plant.at * operations;
    return this.#isPlanted;
  }

  #complete(process: number, call: PendingCall, answer: NonNullable<PendingCall['answer']>): void {
    const { f } = call.invoke;
    const { type, value, applied } = answer;
    const event = this.#record(type, process, f, call.store.key, value, applied);
    if (call.version !== undefined) call.version.return = event.index;
    this.#pending.delete(process);
  }

  #crash(slot: number, process: number, call: PendingCall): void {
    const { f, value } = call.invoke;
    // Some clients get no response at all, so their invocation has no completion event.
    if (this.#random() < 0.8) this.#record('info', process, f, call.store.key, value);
    this.#pending.delete(process);
    this.#processes[slot] = process + this.#options.processes;
    if (call.answer === undefined) this.#crashedCalls.push(call);
  }

  #record(
    type: HistoryEvent['type'],
    process: number,
    f: string,
    key: string | undefined,
    value: Json,
    applied?: boolean,
  ): HistoryEvent {
    this.#time += 1_000 + this.#below(2_000_000);
    const event: HistoryEvent = {
      index: this.#events.length,
      time: this.#time,
      type,
      process,
      f,
      ...(key === undefined ? undefined : { key }),
      value,
      node: `n${((process % this.#options.processes) % 5) + 1}`,
      ...(applied === undefined ? undefined : { applied }),
    };
    this.#events.push(event);
    return event;
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }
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
