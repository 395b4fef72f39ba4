import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import {
  type ClientCall,
  type EventOutcomeFields,
  mulberry32,
  pickRandom,
  runClients,
} from './generate.ts';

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

interface PendingCall extends ClientCall {
  /** The position of the invocation. */
  readonly id: number;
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
  let written = 0;

  const record = ({ process, f }: ClientCall, { type, value }: EventOutcomeFields): void => {
    const index = events.length;
    events.push({ index, time: index * 1_000_000, type, process, f, value });
  };
  const newValue = (): Json => (options.values === Infinity ? ++written : below(options.values));
  const invoke = (process: number): PendingCall => {
    const f = pickRandom(random, ['read', 'read', 'write', 'cas']);
    const from = defined(log[Math.max(0, log.length - 1 - below(2))], 'a recent value');
    const value = f === 'read' ? null : f === 'write' ? newValue() : [from, newValue()];
    const call = { id: events.length, process, f, value };
    record(call, { type: 'invoke', value });
    return call;
  };
  const takeEffect = (call: PendingCall): void => {
    const last = log.length - 1;
    if (call.f === 'read') {
      const isStale = random() < options.staleRate;
      const at = isStale ? pickRandom(random, replicas) : last;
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
  const afterClientStep = (): void => {
    for (const [i, applied] of replicas.entries()) {
      if (random() < (rates[i] ?? 0)) replicas[i] = applied + below(log.length - applied);
    }
  };
  const system = { invoke, takeEffect, complete: record, afterClientStep, recordsAllCrashes: true };
  runClients(options, random, system);
  return { events, indexOf, seenBy };
}
