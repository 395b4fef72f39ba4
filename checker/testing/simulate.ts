import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Json, Operation } from '../history/history.ts';
import { corruptHistory } from './corrupt.ts';
import { mulberry32, runClients } from './generate.ts';
import type { ClientCall, EventOutcomeFields, WorkloadOptions } from './generate.ts';
import type { ObjectSimulation } from './object-simulation.ts';
import { simulationForModel } from './objects.ts';

export interface SimulateOptions extends WorkloadOptions {
  readonly model: string;
  /** The number of results to corrupt afterwards, which usually causes a violation. */
  readonly changes?: number;
  /** Overrides the default object and clients of the model. */
  readonly kind?: ObjectSimulation;
}

/** Simulates a history of one object of any model, then corrupts `changes` results. */
export function simulateCorruptedHistory(options: SimulateOptions): readonly Operation[] {
  const paired = pair(simulateEvents(options));
  if (!paired.ok) throw new Error(`line ${paired.error.line}: ${paired.error.message}`);
  const { operations } = paired.history;
  const changes = options.changes ?? 0;
  if (changes === 0) return operations;
  return corruptHistory(operations, options.model, changes, mulberry32(options.seed + 1));
}

/** Simulates clients of a correct object. */
export function simulateEvents(options: SimulateOptions): readonly HistoryEvent[] {
  const { model, values, readRate = 0.5, isCasObserved = false, hasAppends = false } = options;
  const random = mulberry32(options.seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const kind = options.kind ?? simulationForModel(model, hasAppends);
  const object = kind.createObject(isCasObserved);
  const events: HistoryEvent[] = [];
  const recentValues: Json[] = [];
  let written = 0;
  const drawValue = (): Json => {
    const number = values === undefined ? ++written : below(values);
    const drawn = model === 'kv' && hasAppends ? `${number} ` : number;
    if (recentValues.push(drawn) > 3) recentValues.shift();
    return drawn;
  };
  const recent = (): Json => recentValues[below(4)] ?? null;
  const context = { random, values, below, recent, readRate };
  const record = (
    { process, f }: ClientCall,
    { type, value, applied }: EventOutcomeFields,
  ): void => {
    const index = events.length;
    const event = { index, time: index * 1_000_000, type, process, f, value };
    events.push(applied === undefined ? event : { ...event, applied });
  };
  runClients<ClientCall>(options, random, {
    invoke(process) {
      const call = { ...kind.generateCall({ ...context, value: drawValue, process }), process };
      record(call, { type: 'invoke', value: call.value });
      return call;
    },
    takeEffect(call) {
      call.answer = object.call(call.f, call.value, call.process);
    },
    complete: record,
  });
  return events;
}

/** Converts operations back to events. Failed operations are not included. */
export function operationsToEvents(operations: readonly Operation[]): readonly HistoryEvent[] {
  const events: Omit<HistoryEvent, 'index'>[] = [];
  for (const { process, f, input, output, outcome, applied, ...at } of operations) {
    events[at.invoke] = { time: at.invokeTime, type: 'invoke', process, f, value: input };
    if (outcome !== 'ok') continue;
    const done = { time: at.returnTime, type: 'ok', process, f, value: output } as const;
    events[at.return] = applied ? done : { ...done, applied };
  }
  return events.filter(() => true).map((event, index) => ({ index, ...event }));
}
