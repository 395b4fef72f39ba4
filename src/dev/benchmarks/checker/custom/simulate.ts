import type { Json } from '../../../../../checker/index.ts';
import { makeRandom } from '../../../../lib/prng.ts';

/** The options of a history. Further members are options of the simulated store. */
export interface SimulationOptions {
  readonly ops: number;
  /** Default 10. */
  readonly clients?: number;
  /** The share of operations that end as `info`. Half of these take effect. */
  readonly timeouts?: number;
  /** The share of the other half that take effect later, after 100 operations on average. */
  readonly late?: number;
  /** Makes one result impossible, at this share of the history. */
  readonly wrong?: number;
  readonly [name: string]: number | undefined;
}

interface StoreCall {
  readonly f: string;
  readonly key?: string;
  readonly value?: Json;
}

/** A file in `stores` or `models`: a correct store, written independently of any model. */
export interface StoreModule {
  simulate(context: {
    readonly clients: number;
    /** Returns a number in [0, 1). */
    readonly random: () => number;
    /** Returns an integer in [0, end). */
    readonly below: (end: number) => number;
  }): {
    next(client: number): StoreCall;
    /** Executes a call atomically, and returns its result. */
    apply(call: StoreCall, client: number): Json;
    /** Returns an impossible result, if the call has one. */
    spoil?(call: StoreCall, result: Json): Json | undefined;
    /** The calls that follow a long pause at the end. */
    finalCalls?(): Iterable<StoreCall>;
  };
}

export interface SimulatedEvent extends StoreCall {
  readonly index: number;
  readonly time: number;
  readonly type: 'invoke' | 'ok' | 'info';
  readonly process: number;
  readonly value: Json;
}

const MEDIAN_LATENCY_NS = 1e6;
const FINAL_PAUSE_NS = 11e9;

/** Yields the history of busy clients whose latencies have a log-normal distribution. */
export function* simulateHistory(
  module: StoreModule,
  options: SimulationOptions,
  seed: number | string,
): Generator<SimulatedEvent, void> {
  const { ops, clients = 10, timeouts = 0, late = 0 } = options;
  const source = makeRandom(seed);
  // With a stream of their own, timeouts change neither the calls nor their times.
  const losses = source.fork('timeouts');
  const random = (): number => source.float();
  const store = module.simulate({
    ...options,
    clients,
    random,
    below: (end) => source.integer(0, Math.max(0, end - 1)),
  });
  const events: SimulatedEvent[] = [];
  const delayed = new Set<{ readonly call: StoreCall; readonly client: number }>();
  let [index, time, started, wrongAfter] = [0, 0, 0, (options.wrong ?? Infinity) * ops];
  const emit = (
    type: SimulatedEvent['type'],
    process: number,
    { f, key }: StoreCall,
    value: Json = null,
  ): void =>
    void events.push({
      index: index++,
      time,
      type,
      process,
      f,
      ...(key !== undefined && { key }),
      value,
    });

  /** Yields the time until the client acts again. */
  function* runClient(client: number): Generator<number, number> {
    for (let process = client; started++ < ops;) {
      const call = store.next(client);
      const isLost = losses.float() < timeouts;
      emit('invoke', process, call, call.value);
      const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
      const [latency, share] = [MEDIAN_LATENCY_NS * Math.exp(0.6 * normal), random()];
      yield latency * share;
      const isPrompt = !isLost || losses.float() < 0.5;
      if (!isPrompt && late > 0 && losses.float() < late) delayed.add({ call, client });
      for (const one of delayed)
        if (losses.float() < 0.01 && delayed.delete(one)) store.apply(one.call, one.client);
      let result = isPrompt ? store.apply(call, client) : null;
      const spoiled = !isLost && started > wrongAfter ? store.spoil?.(call, result) : undefined;
      if (spoiled !== undefined) [result, wrongAfter] = [spoiled, Infinity];
      yield latency * (1 - share);
      emit(isLost ? 'info' : 'ok', process, call, isLost ? call.value : result);
      if (isLost) process += clients;
      yield 0.2 * MEDIAN_LATENCY_NS * random();
    }
    return Infinity;
  }

  const running = Array.from({ length: clients }, (_, client) => ({
    steps: runClient(client),
    at: random() * MEDIAN_LATENCY_NS,
  }));
  for (;;) {
    const next = running.reduce((a, b) => (b.at < a.at ? b : a));
    if (next.at === Infinity) break;
    time = Math.max(time + 1, Math.round(next.at));
    next.at = time + next.steps.next().value;
    yield* events.splice(0);
  }
  if (wrongAfter !== Infinity) throw new Error('the store has no result that could be made wrong');
  time += FINAL_PAUSE_NS;
  for (const call of store.finalCalls?.() ?? []) {
    time += 1000;
    emit('invoke', 0, call, call.value);
    time += 1000;
    emit('ok', 0, call, store.apply(call, 0));
  }
  yield* events;
}
