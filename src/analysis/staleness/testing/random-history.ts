import type { Json } from '../../../../checker/index.ts';
import { mulberry32 } from '../../../../checker/testing/generate.ts';

/** One operation, in a representation that is independent of the code under test. */
export interface Call {
  readonly key: string;
  /** Processes with the same session belong to one client, whose operations may overlap. */
  readonly process: number;
  readonly session: number;
  readonly f: 'read' | 'write' | 'delete' | 'cas' | 'append';
  /** `mismatch`: a compare-and-set that completed and was not applied. */
  outcome: 'ok' | 'mismatch' | 'fail' | 'info';
  /** The value that a compare-and-set expects. */
  readonly expected: Json;
  /** The value that was written or appended, or that a read returned. */
  value: Json;
  /** The positions of the invocation and the completion in the event order. */
  readonly invoke: number;
  complete: number;
  /** For table formats: the start and end times, which order the calls of one session. */
  interval?: readonly [number, number];
}

export interface RandomHistory {
  readonly model: 'cas-register' | 'kv';
  readonly calls: readonly Call[];
  /** The time of each event; undefined if the history has none. */
  readonly times: readonly number[] | undefined;
  /** The initial value of every key; undefined if it is unknown. */
  readonly initial: Json | undefined;
}

/**
 * Generates a small history of a store with stale replicas. Depending on the seed it has crashed and
 * failed operations, deletes, appends, repeated values, a known or unknown initial value, two keys,
 * equal or no times, or spans more than 2^53 ns. Some stores also lose writes or invent values.
 */
export function randomHistory(seed: number): RandomHistory {
  const random = mulberry32(seed);
  const isKv = random() < 0.3;
  const hasAppends = isKv && random() < 0.25;
  const first = random() < 0.25 ? 'v0' : null;
  const isInitialKnown = hasAppends || random() < 0.85;
  const calls = new StaleReplicaSimulator(random, { isKv, hasAppends, first }).run();
  const scale = random() < 0.1 ? 2 ** 52 : 1;
  const leastStep = random() < 0.3 ? 0 : 1;
  let time = 0;
  const times = Array.from({ length: 2 * calls.length }, () => {
    time += scale * (leastStep + Math.floor(random() * 3));
    return time;
  });
  const hasTimes = random() >= 0.1;
  for (const call of hasTimes && leastStep === 0 && random() < 0.7 ? calls : []) {
    call.interval = [times[call.invoke] ?? 0, times[call.complete] ?? 0];
  }
  return {
    model: isKv ? 'kv' : 'cas-register',
    calls,
    times: hasTimes ? times : undefined,
    initial: isInitialKnown ? first : undefined,
  };
}

interface StoreOptions {
  readonly isKv: boolean;
  readonly hasAppends: boolean;
  readonly first: Json;
}

class StaleReplicaSimulator {
  readonly #random: () => number;
  readonly #options: StoreOptions;
  /** Every value that each key has held, oldest first. */
  readonly #logs: ReadonlyMap<string, Json[]>;
  readonly #distinctValues: number;
  readonly #staleShare: number;
  readonly #bugShare: number;
  #written = 0;

  constructor(random: () => number, options: StoreOptions) {
    this.#random = random;
    this.#options = options;
    const keys = random() < 0.15 ? ['x', 'y'] : ['x'];
    this.#logs = new Map(keys.map((key) => [key, [options.first]]));
    this.#distinctValues = random() < 0.2 ? 3 : Infinity;
    this.#staleShare = this.#pickRandomChoice([0.2, 0.6, 0.9]);
    this.#bugShare = random() < 0.15 ? 0.3 : 0;
  }

  run(): readonly Call[] {
    const random = this.#random;
    const size = 4 + Math.floor(random() * 6) + 2 * (this.#logs.size - 1);
    const processes = this.#pickRandomChoice([
      [0],
      [0, 1],
      [0, 1],
      [0, 1, 2],
      [0, 1, 2],
      [0, 1, 2, 3],
    ]);
    const sessions = random() < 0.15 ? 2 : Infinity;
    const calls: Call[] = [];
    const open = new Map<number, Call>();
    const unapplied = new Set<Call>();
    for (let position = 0; position < 2 * size;) {
      const late = this.#pickRandomChoice([...unapplied, undefined, undefined]);
      if (late !== undefined && unapplied.delete(late)) this.#applyCall(late);
      const process = this.#pickRandomChoice(processes);
      const call = open.get(process);
      if (call === undefined) {
        if (calls.length === size) continue;
        const invoked = this.#generateInvocation(process, process % sessions, position++);
        calls.push(invoked);
        open.set(process, invoked);
        unapplied.add(invoked);
        continue;
      }
      open.delete(process);
      call.complete = position++;
      if (random() < 0.1) {
        // The call may still take effect later. The client continues as a new process.
        call.outcome = 'info';
        processes[processes.indexOf(process)] = process + 4;
      } else if (unapplied.delete(call)) {
        if (random() < 0.08) call.outcome = 'fail';
        else this.#applyCall(call);
      }
    }
    return calls;
  }

  #generateInvocation(process: number, session: number, invoke: number): Call {
    const { isKv, hasAppends } = this.#options;
    const f = this.#pickRandomChoice<Call['f']>([
      ...(['read', 'read', 'read', 'read', 'write', 'write', 'cas', 'cas'] as const),
      ...(isKv ? (['delete'] as const) : []),
      ...(hasAppends ? (['append', 'append'] as const) : []),
    ]);
    const key = this.#pickRandomChoice([...this.#logs.keys()]);
    const expected =
      this.#random() < 0.7 ? this.#pickRecentValue(key, 0.3) : this.#pickArbitraryValue();
    const isValued = f !== 'read' && f !== 'delete';
    const value = isValued ? `v${++this.#written % this.#distinctValues}` : null;
    return { key, process, session, f, outcome: 'ok', expected, value, invoke, complete: invoke };
  }

  #applyCall(call: Call): void {
    const log = this.#logs.get(call.key) ?? [];
    const isBuggy = this.#random() < this.#bugShare;
    if (call.f === 'read') {
      const value = isBuggy
        ? this.#pickArbitraryValue()
        : this.#pickRecentValue(call.key, this.#staleShare);
      // A store with appends may report an absent key as an empty string.
      call.value = this.#options.hasAppends && this.#random() < 0.5 ? (value ?? '') : value;
    } else if (call.f === 'cas' && (log.at(-1) === call.expected) === isBuggy) {
      if (call.outcome === 'ok') call.outcome = this.#random() < 0.7 ? 'mismatch' : 'fail';
    } else {
      log.push(call.f === 'append' ? appendSuffix(log.at(-1) ?? null, call.value) : call.value);
    }
  }

  #pickRecentValue(key: string, staleShare: number): Json {
    const log = this.#logs.get(key) ?? [];
    return this.#pickRandomChoice(log.slice(this.#random() < staleShare ? -3 : -1));
  }

  /** Returns a value that may be already written, written later, or never written. */
  #pickArbitraryValue(): Json {
    return `v${Math.max(0, this.#written + this.#pickRandomChoice([-1, 0, 0, 0, 1]))}`;
  }

  #pickRandomChoice<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#random() * choices.length)] as T;
  }
}

export function appendSuffix(value: Json, suffix: Json): string {
  return [value, suffix].filter((part) => typeof part === 'string').join('');
}
