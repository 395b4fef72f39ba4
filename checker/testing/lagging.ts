import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { mulberry32 } from './generate.ts';

export interface LaggingOptions {
  readonly seed: number;
  /** The number of operations to invoke. */
  readonly operations: number;
  readonly processes: number;
  /** The fraction of reads that a lagging replica serves. */
  readonly staleRate: number;
  /** The fraction of operations whose client gets no response. */
  readonly crashRate: number;
  /** The number of distinct values to write, or Infinity for unique values. */
  readonly values: number;
}

/** A history with its ground truth, which the checker does not see. */
export interface LaggingTruth {
  readonly events: readonly HistoryEvent[];
  /** The log index of each mutation that took effect, keyed by its invocation position. */
  readonly indexOf: ReadonlyMap<number, number>;
  /** The log index that each read saw, keyed by its invocation position. */
  readonly seenBy: ReadonlyMap<number, number>;
}

interface Flight {
  readonly id: number;
  readonly f: 'read' | 'write' | 'cas';
  readonly value: Json;
  answer: { readonly type: 'ok' | 'fail'; readonly value: Json } | undefined;
}

/**
 * Simulates clients of a `cas-register` with stale reads. Each mutation is appended to one log at a
 * random point between its invocation and its completion (a crashed one later, or never). Some
 * reads are served by replicas that have applied only a prefix of the log.
 */
export function generateLagging(options: LaggingOptions): LaggingTruth {
  const random = mulberry32(options.seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const events: HistoryEvent[] = [];
  const log: Json[] = [null];
  const indexOf = new Map<number, number>();
  const seenBy = new Map<number, number>();
  const replicas = [0, 0];
  /** The probability per step that each replica catches up. */
  const rates = [0.1, 0.01];
  const flights = new Map<number, Flight>();
  const processes = Array.from({ length: options.processes }, (_, i) => i);
  let ghosts: Flight[] = [];
  let invoked = 0;
  let written = 0;

  const record = (type: HistoryEvent['type'], process: number, f: string, value: Json): number => {
    const index = events.length;
    events.push({ index, time: index * 1_000_000, type, process, f, value });
    return index;
  };
  const newValue = (): Json => (options.values === Infinity ? ++written : below(options.values));
  const invoke = (process: number): void => {
    invoked++;
    const f = defined((['read', 'read', 'write', 'cas'] as const)[below(4)], 'a function');
    const from = defined(log[Math.max(0, log.length - 1 - below(2))], 'a recent value');
    const value = f === 'read' ? null : f === 'write' ? newValue() : [from, newValue()];
    flights.set(process, { id: record('invoke', process, f, value), f, value, answer: undefined });
  };
  const takeEffect = (flight: Flight): void => {
    const last = log.length - 1;
    if (flight.f === 'read') {
      const isStale = random() < options.staleRate;
      const at = isStale ? defined(replicas[below(replicas.length)], 'a replica') : last;
      seenBy.set(flight.id, at);
      flight.answer = { type: 'ok', value: defined(log[at], 'a log entry') };
      return;
    }
    const pair = flight.f === 'cas' ? (flight.value as readonly [Json, Json]) : undefined;
    if (pair !== undefined && pair[0] !== log[last]) {
      flight.answer = { type: 'fail', value: flight.value };
      return;
    }
    log.push(pair === undefined ? flight.value : pair[1]);
    indexOf.set(flight.id, log.length - 1);
    flight.answer = { type: 'ok', value: flight.value };
  };
  const step = (): void => {
    const slot = below(processes.length);
    const process = defined(processes[slot], 'a slot');
    const flight = flights.get(process);
    if (flight === undefined) {
      if (invoked < options.operations) invoke(process);
    } else if (random() < options.crashRate / 2) {
      record('info', process, flight.f, flight.value);
      flights.delete(process);
      processes[slot] = process + options.processes;
      if (flight.answer === undefined) ghosts.push(flight);
    } else if (flight.answer === undefined) {
      takeEffect(flight);
    } else {
      record(flight.answer.type, process, flight.f, flight.answer.value);
      flights.delete(process);
    }
  };
  while (invoked < options.operations || flights.size > 0) {
    step();
    for (const [i, applied] of replicas.entries()) {
      if (random() < (rates[i] ?? 0)) replicas[i] = applied + below(log.length - applied);
    }
    if (ghosts.length > 0 && random() < 0.05) {
      const ghost = defined(ghosts[below(ghosts.length)], 'a crashed operation');
      ghosts = ghosts.filter((each) => each !== ghost);
      if (random() < 0.7) takeEffect(ghost);
    }
  }
  return { events, indexOf, seenBy };
}
