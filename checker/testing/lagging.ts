import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { mulberry32 } from './generate.ts';

export interface StaleReadSimOptions {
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
export interface StaleReadHistory {
  readonly events: readonly HistoryEvent[];
  /** The log index of each mutation that took effect, keyed by its invocation position. */
  readonly indexOf: ReadonlyMap<number, number>;
  /** The log index that each read saw, keyed by its invocation position. */
  readonly seenBy: ReadonlyMap<number, number>;
}

interface PendingCall {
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
export function generateStaleReadHistory(options: StaleReadSimOptions): StaleReadHistory {
  const random = mulberry32(options.seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const events: HistoryEvent[] = [];
  const log: Json[] = [null];
  const indexOf = new Map<number, number>();
  const seenBy = new Map<number, number>();
  const replicas = [0, 0];
  /** The probability per step that each replica catches up. */
  const rates = [0.1, 0.01];
  const pending = new Map<number, PendingCall>();
  const processes = Array.from({ length: options.processes }, (_, i) => i);
  let crashedCalls: PendingCall[] = [];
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
    pending.set(process, { id: record('invoke', process, f, value), f, value, answer: undefined });
  };
  const takeEffect = (call: PendingCall): void => {
    const last = log.length - 1;
    if (call.f === 'read') {
      const isStale = random() < options.staleRate;
      const at = isStale ? defined(replicas[below(replicas.length)], 'a replica') : last;
      seenBy.set(call.id, at);
      call.answer = { type: 'ok', value: defined(log[at], 'a log entry') };
      return;
    }
    const pair = call.f === 'cas' ? (call.value as readonly [Json, Json]) : undefined;
    if (pair !== undefined && pair[0] !== log[last]) {
      call.answer = { type: 'fail', value: call.value };
      return;
    }
    log.push(pair === undefined ? call.value : pair[1]);
    indexOf.set(call.id, log.length - 1);
    call.answer = { type: 'ok', value: call.value };
  };
  const step = (): void => {
    const slot = below(processes.length);
    const process = defined(processes[slot], 'a slot');
    const call = pending.get(process);
    if (call === undefined) {
      if (invoked < options.operations) invoke(process);
    } else if (random() < options.crashRate / 2) {
      record('info', process, call.f, call.value);
      pending.delete(process);
      processes[slot] = process + options.processes;
      if (call.answer === undefined) crashedCalls.push(call);
    } else if (call.answer === undefined) {
      takeEffect(call);
    } else {
      record(call.answer.type, process, call.f, call.answer.value);
      pending.delete(process);
    }
  };
  while (invoked < options.operations || pending.size > 0) {
    step();
    for (const [i, applied] of replicas.entries()) {
      if (random() < (rates[i] ?? 0)) replicas[i] = applied + below(log.length - applied);
    }
    if (crashedCalls.length > 0 && random() < 0.05) {
      const crashed = defined(crashedCalls[below(crashedCalls.length)], 'a crashed operation');
      crashedCalls = crashedCalls.filter((each) => each !== crashed);
      if (random() < 0.7) takeEffect(crashed);
    }
  }
  return { events, indexOf, seenBy };
}
