// Small services with one race each, and a simulation that knows which operations raced.
import type { HistoryEvent, Json, OwnModel } from '../../../../checker/index.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';

type Request = readonly [f: string, input: Json];

/** Handles a request, and lets other requests run at its `yield`. */
type Handler = (request: Request) => Generator<void, Json>;

export interface RacingService {
  readonly race: string;
  readonly model: OwnModel<never>;
  /** @param id - unique in the history */
  draw(random: SeededRandomGenerator, id: number): Request;
  /** Starts one object. `touch` marks the accesses to a part of its data. */
  start(touch: (part: Json, isWrite: boolean) => void): Handler;
}

function defineModel<State>(
  name: string,
  initial: State,
  steps: Record<string, (state: State, input: never) => readonly [State, Json]>,
): OwnModel<never> {
  const model: OwnModel<State> = {
    name,
    initial,
    functions: Object.keys(steps),
    isReadOnly: ({ f }) => f === 'get',
    step(before, { f, input }) {
      const [state, output] = steps[f]?.(before, input as never) ?? [before, null];
      return [{ state, output }];
    },
  };
  return model as unknown as OwnModel<never>;
}

const wallet: RacingService = {
  race: 'a withdrawal checks the balance, and subtracts later',
  model: defineModel('wallet', 0, {
    get: (balance) => [balance, balance],
    deposit: (balance, amount: number) => [balance + amount, true],
    withdraw: (balance, amount: number) =>
      amount > balance ? [balance, false] : [balance - amount, true],
  }),
  draw: (random) =>
    random.pick<Request>([
      ['get', null],
      ['deposit', random.integer(1, 10)],
      ['withdraw', random.integer(1, 20)],
    ]),
  start(touch) {
    let balance = 0;
    return function* ([f, input]) {
      const amount = Number(input);
      if (f === 'get') return balance;
      if (f === 'withdraw') {
        if (amount > balance) return false;
        touch('balance', false);
        yield;
        touch('balance', true);
      }
      balance += f === 'deposit' ? amount : -amount;
      return true;
    };
  },
};

const score: RacingService = {
  race: 'an addition reads the total, and writes the sum later',
  model: defineModel('score', 0, {
    get: (total) => [total, total],
    add: (total, points: number) => [total + points, null],
  }),
  draw: (random) => (random.float() < 0.5 ? ['get', null] : ['add', random.integer(1, 999)]),
  start(touch) {
    let total = 0;
    return function* ([f, input]) {
      if (f === 'get') return total;
      const sum = total + Number(input);
      touch('total', false);
      yield;
      touch('total', true);
      total = sum;
      return null;
    };
  },
};

type Seats = Readonly<Record<string, string | null>>;
type Booking = { readonly seat: string; readonly guest: string };

const EMPTY_SEATS: Seats = Object.fromEntries(['A1', 'A2', 'B1', 'B2'].map((seat) => [seat, null]));

const seats: RacingService = {
  race: 'a booking finds the seat free, and takes it later',
  model: defineModel('seats', EMPTY_SEATS, {
    get: (all, seat: string) => [all, all[seat] ?? null],
    release: (all, seat: string) => [{ ...all, [seat]: null }, null],
    book: (all, { seat, guest }: Booking) =>
      all[seat] === null ? [{ ...all, [seat]: guest }, true] : [all, false],
  }),
  draw(random, id) {
    const seat = random.pick(Object.keys(EMPTY_SEATS));
    const booking: Request = ['book', { seat, guest: `g${id}` }];
    return random.pick<Request>([['get', seat], ['release', seat], booking, booking]);
  },
  start(touch) {
    const taken = new Map<Json, string>();
    return function* ([f, input]) {
      if (f === 'get') return taken.get(input) ?? null;
      if (f === 'release') {
        taken.delete(input);
        return null;
      }
      const { seat, guest } = input as Booking;
      if (taken.has(seat)) return false;
      touch(seat, false);
      yield;
      touch(seat, true);
      taken.set(seat, guest);
      return true;
    };
  },
};

const jobs: RacingService = {
  race: 'a worker selects the oldest job, and deletes it later',
  model: defineModel<readonly Json[]>('jobs', [], {
    submit: (waiting, job: string) => [[...waiting, job], null],
    claim: (waiting) => [waiting.slice(1), waiting[0] ?? null],
  }),
  draw: (random, id) => (random.float() < 0.5 ? ['claim', null] : ['submit', `job${id}`]),
  start(touch) {
    const waiting = new Set<Json>();
    return function* ([f, input]) {
      if (f === 'submit') {
        waiting.add(input);
        return null;
      }
      const [job = null] = waiting;
      if (job === null) return null;
      touch(job, false);
      yield;
      touch(job, true);
      waiting.delete(job);
      return job;
    };
  },
};

const profile: RacingService = {
  race: 'a read loads the name, and fills the cache after a rename has cleared it',
  model: defineModel<Json>('profile', 'nobody', {
    get: (name) => [name, name],
    rename: (_, name: string) => [name, null],
  }),
  draw: (random, id) => (random.float() < 0.7 ? ['get', null] : ['rename', `name${id}`]),
  start(touch) {
    let stored: Json = 'nobody';
    let cached: Json | undefined;
    return function* ([f, input]) {
      if (f === 'rename') {
        touch('name', true);
        [stored, cached] = [input, undefined];
        return null;
      }
      if (cached !== undefined) return cached;
      const loaded = stored;
      touch('name', false);
      yield;
      cached = loaded;
      return loaded;
    };
  },
};

export const RACING_SERVICES: readonly RacingService[] = [wallet, score, seats, jobs, profile];

export interface RacingRun {
  readonly events: readonly HistoryEvent[];
  /** The lines of an operation that read some data, and of one that wrote it before the first ended. */
  readonly races: readonly (readonly [number, number])[];
}

const CLIENTS = 5;

/** Runs five clients against each key in turn. Equal seeds give equal histories. */
export function simulateService(
  service: RacingService,
  {
    seed,
    keys,
    operations,
  }: { readonly seed: number; readonly keys: number; readonly operations: number },
): RacingRun {
  const random = makeRandom(seed);
  const events: HistoryEvent[] = [];
  const races: [number, number][] = [];
  const readers = new Map<number, Json>();
  let [time, line] = [0, 0];
  const touch = (part: Json, isWrite: boolean): void => {
    if (!isWrite) readers.set(line, part);
    for (const [reader, read] of isWrite ? readers : [])
      if (reader !== line && read === part) races.push([reader, line]);
  };
  /** Yields the longest time in milliseconds until its next step. */
  function* runClient(process: number, key: string, handle: Handler): Generator<number> {
    for (let i = 0; i < operations / CLIENTS; i++) {
      yield 20;
      const request = service.draw(random, events.length);
      const record = (type: 'invoke' | 'ok', value: Json): number =>
        events.push({ index: events.length, time, type, process, f: request[0], key, value });
      const own = record('invoke', request[1]);
      const handling = handle(request);
      let step: IteratorResult<void, Json>;
      do {
        yield 4;
        line = own;
        step = handling.next();
      } while (step.done !== true);
      readers.delete(own);
      yield 4;
      record('ok', step.value);
    }
  }
  for (let key = 0; key < keys; key++) {
    const handle = service.start(touch);
    const clients = Array.from({ length: CLIENTS }, (_, process) => ({
      steps: runClient(process, `k${key}`, handle),
      dueNs: time,
    }));
    for (let next = clients[0]; next !== undefined; next = clients[0]) {
      time = next.dueNs;
      const step = next.steps.next();
      if (step.done === true) clients.shift();
      else next.dueNs += random.integer(1, step.value * MILLISECOND);
      clients.sort((a, b) => a.dueNs - b.dueNs);
    }
  }
  return { events, races };
}
