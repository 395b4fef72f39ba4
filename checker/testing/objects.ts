import { defined } from '../assert.ts';
import type { Json } from '../history/history.ts';
import { generateEtcdCall, createReferenceEtcd } from './etcd-log.ts';
import { pickRandom } from './generate.ts';
import { namespaceSimulation } from './namespace.ts';
import type {
  CallResponse,
  SimulatedCall,
  ReferenceObject,
  CallGeneratorContext,
  ObjectSimulation,
} from './object-simulation.ts';

const TRANSACTION_KEYS = ['x', 'y', 'z'];

const ok = (value: Json): CallResponse => ({ type: 'ok', value });

const mismatch = (value: Json, isCasObserved: boolean): CallResponse =>
  isCasObserved ? { type: 'ok', value, applied: false } : { type: 'fail', value };
const read = (f = 'read'): SimulatedCall => ({ f, value: null });

function createRegister(isCasObserved: boolean): ReferenceObject {
  let state: Json = null;
  return {
    call(f, value) {
      switch (f) {
        case 'read':
        case 'get':
          return ok(state);
        case 'append':
          state = `${typeof state === 'string' ? state : ''}${value as string}`;
          return ok(value);
        case 'delete':
          if (state === null && isCasObserved) return mismatch(null, isCasObserved);
          state = null;
          return ok(null);
        case 'cas': {
          const [from, to] = value as readonly [Json, Json];
          if (from !== state) return mismatch(value, isCasObserved);
          state = to;
          return ok(value);
        }
        default:
          state = value;
          return ok(value);
      }
    },
  };
}

function registerSimulation(readF: string, functions: readonly string[]): ObjectSimulation {
  const generateCall = (draw: CallGeneratorContext): SimulatedCall => {
    if (draw.random() < draw.readRate) return read(readF);
    const f = pickRandom(draw.random, functions);
    if (f === 'delete') return read(f);
    return { f, value: f === 'cas' ? [draw.recent(), draw.value()] : draw.value() };
  };
  return { createObject: createRegister, generateCall };
}

/** Simulates a container that removes the element at the index that `at` chooses. */
function makeQueueOrStackSimulation(
  put: string,
  take: string,
  at: (length: number, turn: number) => number,
): ObjectSimulation {
  const createObject = (): ReferenceObject => {
    const elements: Json[] = [];
    let turn = 0;
    return {
      call(f, value) {
        if (f === put) {
          elements.push(value);
          return ok(value);
        }
        if (elements.length === 0) return ok(null);
        turn += 7;
        return ok(elements.splice(at(elements.length, turn), 1)[0] ?? null);
      },
    };
  };
  return { createObject, generateCall: containerCallGenerator(put, take) };
}

function containerCallGenerator(put: string, take: string) {
  return (draw: CallGeneratorContext): SimulatedCall =>
    draw.random() < draw.readRate ? read(take) : { f: put, value: draw.value() };
}

function lockSimulation(model: 'mutex' | 'reentrant-mutex' | 'fenced-lock'): ObjectSimulation {
  const createObject = (): ReferenceObject => {
    let depth = 0;
    let owner = -1;
    let token = 0;
    return {
      call(f, _, process) {
        if (f === 'acquire') {
          if (depth > 0 && !(model === 'reentrant-mutex' && owner === process)) return undefined;
          depth++;
          owner = process;
          token += 1 + (token % 3);
          return ok(model === 'fenced-lock' ? token : null);
        }
        if (depth === 0 || (model !== 'mutex' && owner !== process))
          return { type: 'fail', value: null };
        depth--;
        return ok(null);
      },
    };
  };
  // Each client mostly alternates between acquire and release.
  const holds = new Set<number>();
  const generateCall: ObjectSimulation['generateCall'] = ({ random, process }) => {
    const isHolding = holds.has(process);
    const f = isHolding !== random() < 0.15 ? 'release' : 'acquire';
    if (f === 'acquire') holds.add(process);
    else holds.delete(process);
    return read(f);
  };
  return { createObject, generateCall };
}

function createCounter(): ReferenceObject {
  let state = 0;
  return {
    call(f, value) {
      if (f !== 'read') state += Number(value);
      return ok(f === 'add' ? value : state);
    },
  };
}

/** Generates counter calls. If `values` is 2 or 3, all additions have the same amount. */
const drawCounterCall =
  (least: number) =>
  ({ random, below, readRate, values }: CallGeneratorContext): SimulatedCall => {
    if (random() < readRate) return read();
    // Only those histories use `incr`, which returns the new sum.
    const f = values === 3 || (values === 2 && random() < 0.5) ? 'incr' : 'add';
    return { f, value: values === 2 || values === 3 ? 2 : least + below(4 - least) };
  };

/** A bank with three accounts. Every fourth read returns only the total. */
const bankFactory = (least: number) => (): ReferenceObject => {
  let reads = 0;
  const balances: Record<string, number> = { a: 3, b: 0, c: 4 };
  return {
    call(f, value) {
      if (f === 'read') return ok(++reads % 4 === 0 ? 7 : { ...balances });
      const { from, to, amount } = value as { from: string; to: string; amount: number };
      const source = defined(balances[from], 'an account');
      if (source - amount < least) return { type: 'fail', value };
      balances[from] = source - amount;
      balances[to] = defined(balances[to], 'an account') + amount;
      return ok(value);
    },
  };
};

function generateBankCall({ random, readRate, below }: CallGeneratorContext): SimulatedCall {
  if (random() < readRate) return read();
  const from = below(3);
  const names = ['a', 'b', 'c'];
  const name = (at: number): string => defined(names[at % 3], 'an account');
  const value = { from: name(from), to: name(from + 1 + below(2)), amount: 1 + below(3) };
  return { f: 'transfer', value };
}

/** Returns a generator of unique ids in scrambled order. */
function createIdGenerator(): ReferenceObject {
  let given = 0;
  return { call: () => ok((++given * 7) % 1009) };
}

function createMultiRegister(): ReferenceObject {
  const states = new Map<Json, Json>();
  return {
    call(_, value) {
      const micros = value as readonly (readonly [string, string, Json])[];
      return ok(
        micros.map(([f, key, argument]) => {
          if (f === 'write') states.set(key, argument);
          // Real clients report an unwritten key as null or as 0, so this object uses both.
          const untouched = key === 'y' ? 0 : null;
          return [f, key, f === 'write' ? argument : (states.get(key) ?? untouched)];
        }),
      );
    },
  };
}

function generateTransaction(draw: CallGeneratorContext): SimulatedCall {
  const micros = Array.from({ length: 1 + draw.below(3) }, (): Json => {
    const key = pickRandom(draw.random, TRANSACTION_KEYS);
    return draw.random() < draw.readRate ? ['read', key, null] : ['write', key, draw.value()];
  });
  return { f: 'txn', value: micros };
}

/** Returns a lease lock. A lease with a time limit expires at every third call. */
function createLeaseLock(isCasObserved: boolean): ReferenceObject {
  let holder: number | undefined;
  let mayExpire = false;
  let token = 0;
  let calls = 0;
  return {
    call(f, value) {
      if (mayExpire && ++calls % 3 === 0) holder = undefined;
      if (f === 'acquire') {
        if (holder !== undefined) return mismatch(null, isCasObserved);
        token += 1 + (token % 3);
        holder = token;
        mayExpire = value !== null;
        return ok(token);
      }
      const [named, time] = f === 'renew' ? (value as readonly [Json, Json]) : [value, null];
      if (holder !== named) return mismatch(value, isCasObserved);
      if (f === 'release') holder = undefined;
      else mayExpire = time !== null;
      return ok(value);
    },
  };
}

/** Generates lease calls. Clients guess among the tokens issued so far, sometimes correctly. */
function leaseCallGenerator(): (draw: CallGeneratorContext) => SimulatedCall {
  let acquires = 0;
  return ({ random, below, values }) => {
    const time = random() < (values === 2 ? 0.8 : 0.3) ? null : 5;
    if (random() < 0.45) {
      acquires++;
      return { f: 'acquire', value: time };
    }
    const first = [1, 3, 4, 6, 7, 9, 10];
    const token = first[below(Math.min(acquires, first.length))] ?? 1;
    return random() < 0.4 ? { f: 'renew', value: [token, time] } : { f: 'release', value: token };
  };
}

/** Returns a register that counts upwards. Every third read returns an older value. */
function createLaggingRegister(isCasObserved: boolean): ReferenceObject {
  let state = 0;
  let reads = 0;
  return {
    call(f, value) {
      if (f === 'read') {
        const seen = ++reads % 3 === 0 ? Math.floor(state / 2) : state;
        return ok(seen === 0 ? null : seen);
      }
      const [from, to] = value as readonly [Json, number];
      if (Number(from) !== state) return mismatch(value, isCasObserved);
      state = to;
      return ok(value);
    },
  };
}

/** Generates CAS calls for the first few increments, since clients do not know the value. */
function generateIncrementCas({ random, readRate, below }: CallGeneratorContext): SimulatedCall {
  if (random() < readRate) return read();
  const from = below(3);
  return { f: 'cas', value: [from === 0 ? null : from, from + 1] };
}

function createTxnStore(isCasObserved: boolean): ReferenceObject {
  const states = new Map<Json, Json>();
  return {
    call(_, value) {
      const parts = value as readonly (readonly [string, string, Json])[];
      for (const [verb, key, argument] of parts) {
        if (verb !== 'if' || (states.get(key) ?? null) === argument) continue;
        return mismatch(value, isCasObserved);
      }
      return ok(
        parts.map(([verb, key, argument]): Json => {
          if (verb === 'write') states.set(key, argument);
          if (verb === 'delete') states.delete(key);
          return [verb, key, verb === 'read' ? (states.get(key) ?? null) : argument];
        }),
      );
    },
  };
}

function generateConditionalTxn(draw: CallGeneratorContext): SimulatedCall {
  const key = (): string => pickRandom(draw.random, TRANSACTION_KEYS);
  const compare = (): Json => ['if', key(), draw.random() < 0.3 ? null : draw.recent()];
  const comparisons = Array.from({ length: draw.below(3) }, compare);
  const rest = Array.from({ length: 1 + draw.below(2) }, (): Json => {
    if (draw.random() < draw.readRate) return ['read', key(), null];
    return draw.random() < 0.2 ? ['delete', key(), null] : ['write', key(), draw.value()];
  });
  return { f: 'txn', value: [...comparisons, ...rest] };
}

function makeSetOrListSimulation(f: 'add' | 'append'): ObjectSimulation {
  const createObject = (): ReferenceObject => {
    const inside: Json[] = [];
    const added = new Set<Json>();
    return {
      call(called, value) {
        if (called !== f) {
          // A set sometimes returns its elements in a different order.
          const isReversed = f === 'add' && inside.length % 2 === 1;
          return ok(isReversed ? inside.toReversed() : [...inside]);
        }
        if (f === 'append' || !added.has(value)) inside.push(value);
        added.add(value);
        return ok(value);
      },
    };
  };
  return { createObject, generateCall: containerCallGenerator(f, 'read') };
}

/** Returns the simulation of a model. Call it once per history, because some clients keep state. */
export function simulationForModel(model: string, hasAppends: boolean): ObjectSimulation {
  switch (model) {
    case 'register':
      return registerSimulation('read', ['write']);
    case 'cas-register':
      return registerSimulation('read', ['write', 'cas', 'cas']);
    case 'kv':
      return registerSimulation('get', ['put', hasAppends ? 'append' : 'cas', 'delete']);
    case 'set':
      return makeSetOrListSimulation('add');
    case 'append-list':
      return makeSetOrListSimulation('append');
    case 'counter':
      return { createObject: createCounter, generateCall: drawCounterCall(-3) };
    case 'grow-counter':
      return { createObject: createCounter, generateCall: drawCounterCall(0) };
    case 'queue':
      return makeQueueOrStackSimulation('enqueue', 'dequeue', () => 0);
    case 'stack':
      return makeQueueOrStackSimulation('push', 'pop', (length) => length - 1);
    case 'unordered-queue':
      return makeQueueOrStackSimulation('enqueue', 'dequeue', (length, turn) => turn % length);
    case 'mutex':
    case 'reentrant-mutex':
    case 'fenced-lock':
      return lockSimulation(model);
    case 'lease-lock':
      return { createObject: createLeaseLock, generateCall: leaseCallGenerator() };
    case 'bank':
      return { createObject: bankFactory(0), generateCall: generateBankCall };
    case 'overdraft-bank':
      return { createObject: bankFactory(-Infinity), generateCall: generateBankCall };
    case 'unique-ids':
      return { createObject: createIdGenerator, generateCall: () => read('generate') };
    case 'echo':
      return {
        createObject: () => ({ call: (_, value) => ({ type: 'ok', value }) }),
        generateCall: ({ value }) => ({ f: 'echo', value: value() }),
      };
    case 'txn-kv':
      return { createObject: createTxnStore, generateCall: generateConditionalTxn };
    case 'lagging-register':
      return { createObject: createLaggingRegister, generateCall: generateIncrementCas };
    case 'multi-register':
      return { createObject: createMultiRegister, generateCall: generateTransaction };
    case 'kubernetes':
      return namespaceSimulation();
    case 'etcd':
      return { createObject: createReferenceEtcd, generateCall: generateEtcdCall };
    default:
      throw new Error(`the simulation does not support the model ${model}`);
  }
}
