import { defined } from '../../assert.ts';
import type { HistoryEvent, Json } from '../../history/history.ts';
import { generateRegisterHistory, mulberry32 } from '../../testing/generate.ts';
import { simulateEvents } from '../../testing/simulate.ts';

/** A seeded random source: the same seed gives the same file. */
export class SeededRandom {
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = mulberry32(seed);
  }

  integerBelow(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  nextBoolean(share: number): boolean {
    return this.#random() < share;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.integerBelow(from.length)] as T;
  }
}

/** One operation from the client's point of view. */
export interface RecordedClientCall {
  readonly client: number;
  readonly f: string;
  readonly key: string | undefined;
  readonly input: Json;
  /** Null if there was no response. */
  readonly output: Json;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** False if the operation observed that its condition did not hold. */
  readonly applied: boolean;
  /** Ticks since the start. All timestamps in a history are distinct. */
  readonly start: number;
  /** Undefined if the client never got a response. */
  readonly end: number | undefined;
}

/** A history, both as events and as client calls. */
export interface RecordedHistory {
  readonly model: string;
  readonly events: readonly HistoryEvent[];
  readonly calls: readonly RecordedClientCall[];
}

/** Maps numbers to realistic values that stay distinct in every notation. */
const SAMPLE_VALUE_MAPPERS: readonly ((n: number) => Json)[] = [
  (n) => n,
  (n) => n,
  (n) => -n * 1000,
  (n) => 1_000_000 * n + 1,
  (n) => n + 0.5,
  (n) => Number((n * 4e-5).toPrecision(3)),
  (n) => 1234.125 * n,
  (n) => `v${n}`,
  (n) => `value ${n}`,
  (n) => `${n} apples, "red"`,
  (n) => `a;b\t${n}`,
  (n) => `0${n}`,
  (n) => `Größe ${n}`,
  (n) => `two\nlines ${n}`,
  (n) => `2026-03-0${n}`,
];
/** The models that treat values as opaque, so that values can be substituted. */
const OPAQUE_VALUE_MODELS = [
  'register',
  'cas-register',
  'queue',
  'unordered-queue',
  'stack',
  'set',
];
const KEYED_MODELS = ['register', 'cas-register', 'kv'];
export const RECORDABLE_MODEL_NAMES: readonly string[] = [
  ...OPAQUE_VALUE_MODELS,
  'kv',
  'counter',
  'mutex',
];

export interface HistoryGeneratorOptions {
  readonly seed: number;
  readonly model: string;
  readonly operations: number;
  /** The number of responses to corrupt, which usually makes the history invalid. */
  readonly changes: number;
}

/** Generates the history of a few clients, including failed and indeterminate operations. */
export function generateRecording({
  seed,
  model,
  operations,
  changes,
}: HistoryGeneratorOptions): RecordedHistory {
  const dice = new SeededRandom(seed);
  const common = { seed, operations, processes: 1 + dice.integerBelow(4), values: 4 } as const;
  const more = { crashRate: dice.pick([0, 0.1, 0.3]), isCasObserved: dice.nextBoolean(0.5) };
  const keys = KEYED_MODELS.includes(model) && dice.nextBoolean(0.7) ? 1 + dice.integerBelow(3) : 0;
  const simulated =
    keys > 0
      ? generateRegisterHistory({ ...common, ...more, keys, model: model as 'kv' })
      : simulateEvents({ ...common, ...more, model });
  const valueOf =
    OPAQUE_VALUE_MODELS.includes(model) || model === 'kv'
      ? dice.pick(SAMPLE_VALUE_MAPPERS)
      : SAMPLE_VALUE_MAPPERS[0];
  const events = corruptResults(simulated, changes, dice).map((event) => ({
    ...event,
    value: substituteValues(event.value, defined(valueOf, 'no value style was chosen')),
  }));
  return { model, events, calls: eventsToClientCalls(events, dice) };
}

function substituteValues(value: Json, valueOf: (n: number) => Json): Json {
  if (typeof value === 'number') return valueOf(value);
  return Array.isArray(value) ? value.map((each: Json) => substituteValues(each, valueOf)) : value;
}

/** Replaces the results of some reads and removals with those of others. */
function corruptResults(
  events: readonly HistoryEvent[],
  changes: number,
  dice: SeededRandom,
): readonly HistoryEvent[] {
  const all = [...events];
  const answers = all.filter(
    ({ type, f }) => type === 'ok' && ['read', 'get', 'dequeue', 'pop'].includes(f),
  );
  for (let i = 0; i < changes && answers.length > 1; i++) {
    const { index } = dice.pick(answers);
    all[index] = {
      ...defined(all[index], 'a response has no event'),
      value: dice.pick(answers).value,
    };
  }
  return all;
}

function eventsToClientCalls(
  events: readonly HistoryEvent[],
  dice: SeededRandom,
): readonly RecordedClientCall[] {
  const calls: RecordedClientCall[] = [];
  const pending = new Map<HistoryEvent['process'], number>();
  let tick = 0;
  for (const { type, process, f, key, value, applied } of events) {
    tick += 1 + dice.integerBelow(30);
    if (type === 'invoke') {
      const call = { client: Number(process), f, key, input: value, output: null, applied: true };
      pending.set(
        process,
        calls.push({ ...call, outcome: 'info', start: tick, end: undefined }) - 1,
      );
      continue;
    }
    const at = defined(pending.get(process), 'a completion has no invocation');
    const output = type === 'ok' ? value : null;
    const call = defined(calls[at], 'an invocation has no call');
    calls[at] = { ...call, outcome: type, output, applied: applied ?? true, end: tick };
  }
  return calls;
}
