import { defined } from '../assert.ts';
import { pair, type HistoryEvent, type Json, type Operation } from '../history/history.ts';
import { corruptHistory } from './corrupt.ts';
import { mulberry32 } from './generate.ts';
import {
  simulationForModel,
  type CallResponse,
  type ReferenceObject,
  type ObjectSimulation,
} from './objects.ts';

export interface SimulateOptions {
  readonly seed: number;
  readonly model: string;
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
  /** The number of results to corrupt afterwards, which usually causes a violation. */
  readonly changes?: number;
  /** Overrides the default object and clients of the model. */
  readonly kind?: ObjectSimulation;
}

/** Simulates a history of one object of any model, then corrupts `changes` results. */
export function simulate(options: SimulateOptions): readonly Operation[] {
  const paired = pair(simulateEvents(options));
  if (!paired.ok) throw new Error(`line ${paired.error.line}: ${paired.error.message}`);
  const { operations } = paired.history;
  const changes = options.changes ?? 0;
  if (changes === 0) return operations;
  return corruptHistory(operations, options.model, changes, mulberry32(options.seed + 1));
}

interface PendingCall {
  readonly f: string;
  readonly value: Json;
  readonly process: number;
  /** The response, once the call has taken effect. */
  answer: CallResponse | undefined;
}

/**
 * Simulates clients of a correct object. Each call takes effect at a random point between its
 * invocation and its completion. A crashed call takes effect at any later time, or never. A call
 * that waits for a lock may time out.
 */
export function simulateEvents(options: SimulateOptions): readonly HistoryEvent[] {
  return new Simulation(options).run();
}

class Simulation {
  readonly #options: SimulateOptions;
  readonly #random: () => number;
  readonly #kind: ObjectSimulation;
  readonly #object: ReferenceObject;
  readonly #events: HistoryEvent[] = [];
  readonly #pending = new Map<number, PendingCall>();
  /** Crashed calls that may still take effect. */
  readonly #crashedCalls: PendingCall[] = [];
  readonly #processes: number[];
  readonly #recent: Json[] = [];
  #invoked = 0;
  #written = 0;

  constructor(options: SimulateOptions) {
    this.#options = options;
    this.#random = mulberry32(options.seed);
    this.#kind = options.kind ?? simulationForModel(options.model, options.hasAppends ?? false);
    this.#object = this.#kind.make(options.isCasObserved ?? false);
    this.#processes = Array.from({ length: options.processes }, (_, i) => i);
  }

  run(): readonly HistoryEvent[] {
    const crashRate = this.#options.crashRate ?? 0;
    while (this.#invoked < this.#options.operations || this.#pending.size > 0) {
      const slot = this.#below(this.#processes.length);
      const process = defined(this.#processes[slot], 'a slot');
      const call = this.#pending.get(process);
      if (call === undefined) {
        if (this.#invoked < this.#options.operations) this.#invoke(process);
      } else if (this.#random() < crashRate / 2) {
        this.#crash(slot, call);
      } else if (call.answer !== undefined) {
        this.#complete(call, call.answer);
      } else {
        call.answer = this.#call(call);
        // A blocked call sometimes times out.
        if (call.answer === undefined && this.#random() < 0.2) {
          this.#complete(call, { type: 'fail', value: call.value });
        }
      }
      if (this.#crashedCalls.length > 0 && this.#random() < 0.05) {
        const [crashed] = this.#crashedCalls.splice(this.#below(this.#crashedCalls.length), 1);
        if (crashed !== undefined && this.#random() < 0.7) this.#call(crashed);
      }
    }
    return this.#events;
  }

  #invoke(process: number): void {
    const { model, readRate, isCasObserved, hasAppends } = this.#options;
    const isString = model === 'kv' && hasAppends === true;
    const { f, value } = this.#kind.draw({
      random: this.#random,
      values: this.#options.values,
      below: (bound) => this.#below(bound),
      value: () => {
        const { values } = this.#options;
        const number = values === undefined ? ++this.#written : this.#below(values);
        const drawn = isString ? `${number} ` : number;
        if (this.#recent.push(drawn) > 3) this.#recent.shift();
        return drawn;
      },
      recent: () => this.#recent[this.#below(4)] ?? null,
      readRate: readRate ?? 0.5,
      isCasObserved: isCasObserved ?? false,
      hasAppends: hasAppends ?? false,
      process,
    });
    this.#record('invoke', process, f, value);
    this.#invoked++;
    this.#pending.set(process, { f, value, process, answer: undefined });
  }

  #call({ f, value, process }: PendingCall): CallResponse | undefined {
    return this.#object.call(f, value, process);
  }

  #complete({ f, process }: PendingCall, { type, value, applied }: CallResponse): void {
    this.#record(type, process, f, value, applied);
    this.#pending.delete(process);
  }

  #crash(slot: number, call: PendingCall): void {
    const { f, value, process } = call;
    // Some clients get no response at all, so their invocation has no completion event.
    if (this.#random() < 0.8) this.#record('info', process, f, value);
    this.#pending.delete(process);
    this.#processes[slot] = process + this.#options.processes;
    if (call.answer === undefined) this.#crashedCalls.push(call);
  }

  #record(
    type: HistoryEvent['type'],
    process: number,
    f: string,
    value: Json,
    applied?: boolean,
  ): void {
    const index = this.#events.length;
    this.#events.push({
      index,
      time: index * 1_000_000,
      type,
      process,
      f,
      value,
      ...(applied === undefined ? undefined : { applied }),
    });
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }
}

/** Converts operations back to events. Failed operations are not included. */
export function toEvents(operations: readonly Operation[]): readonly HistoryEvent[] {
  const events: Omit<HistoryEvent, 'index'>[] = [];
  for (const { process, f, input, output, outcome, applied, ...at } of operations) {
    events[at.invoke] = { time: at.invokeTime, type: 'invoke', process, f, value: input };
    if (outcome !== 'ok') continue;
    const done = { time: at.returnTime, type: 'ok', process, f, value: output } as const;
    events[at.return] = applied ? done : { ...done, applied };
  }
  return events.filter(() => true).map((event, index) => ({ index, ...event }));
}
