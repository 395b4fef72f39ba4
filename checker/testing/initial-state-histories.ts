import { operationsOf } from '../initial-state/prepend-setup.ts';
import type { Beginning } from '../initial-state/setup.ts';
import type { Json, Operation } from '../history/history.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { mulberry32, pickRandom } from './generate.ts';

interface CallTemplate {
  readonly f: string;
  readonly inputs: readonly Json[];
  /** The possible results. Defaults to the input. */
  readonly outputs?: readonly Json[];
  /** True if the call has a condition and may report that it did not hold. */
  readonly isConditional?: boolean;
}

export interface InitialStateCase {
  readonly model: string;
  readonly calls: readonly CallTemplate[];
  /** The initial states that these calls can distinguish. */
  readonly states: readonly Json[];
  readonly operations?: number;
}

const NULL_ONLY_INPUTS = [null];
const SAMPLE_NUMBERS = [1, 2, 3];
/** The ids of the initial processes and of their replacements after crashes. */
const PROCESS_IDS = [0, 1, 2, 3, 4, 5, 6, 7, 8];

function allListsUpToLength(elements: readonly Json[], most: number): readonly (readonly Json[])[] {
  if (most === 0) return [[]];
  const shorter = allListsUpToLength(elements, most - 1);
  const longest = shorter.filter((each) => each.length === most - 1);
  return [...shorter, ...longest.flatMap((each) => elements.map((one) => [...each, one]))];
}

const SAMPLE_NUMBER_SUBSETS = [[], [1], [2], [3], [1, 2], [1, 3], [2, 3], [1, 2, 3]];
const SAMPLE_LISTS = allListsUpToLength([1, 2], 4);
const SAMPLE_STRINGS = allListsUpToLength(['a', 'b', '?'], 3).map((each) =>
  each.map(String).join(''),
);

function allOrderedPairs(of: readonly Json[]): readonly (readonly [Json, Json])[] {
  return of.flatMap((x) => of.map((y) => [x, y] as const));
}

function allTwoKeyStates(values: readonly Json[]): readonly Json[] {
  return allOrderedPairs(values).map(([x, y]) => Object.entries({ x, y }));
}

/** Pairs each process, as the owner of a lock, with each depth or token. */
function heldLockStates(numbers: readonly number[]): readonly Json[] {
  return PROCESS_IDS.flatMap((process) => numbers.map((number) => [process, number]));
}

const read = (key: string, value: Json): Json => ['read', key, value];
const write = (key: string, value: Json): Json => ['write', key, value];
const compare = (key: string, value: Json): Json => ['if', key, value];

const LOCK_CALLS = ['acquire', 'release'].map((f) => ({ f, inputs: NULL_ONLY_INPUTS }));

const QUEUE_CALLS = [
  { f: 'enqueue', inputs: [1, 2] },
  { f: 'dequeue', inputs: NULL_ONLY_INPUTS, outputs: [1, 2, null] },
];

/** The models that support an initial state, each with calls over a small set of values. */
export const INITIAL_STATE_CASES: readonly InitialStateCase[] = [
  {
    model: 'register',
    calls: [
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: [null, ...SAMPLE_NUMBERS] },
      { f: 'write', inputs: SAMPLE_NUMBERS },
    ],
    states: [null, ...SAMPLE_NUMBERS, 9],
  },
  {
    model: 'cas-register',
    calls: [
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: [null, ...SAMPLE_NUMBERS] },
      { f: 'write', inputs: [1, 2] },
      { f: 'cas', inputs: [[null, 1], ...allOrderedPairs([1, 2, 3])], isConditional: true },
    ],
    states: [null, ...SAMPLE_NUMBERS, 9],
  },
  {
    model: 'kv',
    calls: [
      {
        f: 'get',
        inputs: NULL_ONLY_INPUTS,
        outputs: [null, ...SAMPLE_STRINGS, 'aab', 'abab', 'aaab'],
      },
      { f: 'put', inputs: ['a', 'b', ''] },
      { f: 'append', inputs: ['a', 'b', 'ab'] },
      { f: 'delete', inputs: NULL_ONLY_INPUTS, isConditional: true },
      {
        f: 'cas',
        inputs: [
          [null, 'a'],
          ['a', 'b'],
          ['ab', 'a'],
          ['', 'b'],
        ],
        isConditional: true,
      },
    ],
    states: [null, 'zz', ...SAMPLE_STRINGS, 'abab', 'aaab', 1],
  },
  {
    model: 'set',
    calls: [
      { f: 'add', inputs: SAMPLE_NUMBERS },
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: [null, ...SAMPLE_NUMBER_SUBSETS] },
    ],
    states: SAMPLE_NUMBER_SUBSETS,
  },
  {
    model: 'append-list',
    calls: [
      { f: 'append', inputs: [1, 2] },
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: SAMPLE_LISTS },
    ],
    states: SAMPLE_LISTS,
  },
  {
    model: 'counter',
    calls: [
      { f: 'add', inputs: [-1, 1, 2] },
      { f: 'incr', inputs: [1, 2], outputs: [-3, -2, -1, 0, 1, 2, 3, 4, 5] },
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: [-3, -2, -1, 0, 1, 2, 3, 4, 5] },
    ],
    states: Array.from({ length: 31 }, (_, i) => i - 15),
  },
  {
    model: 'grow-counter',
    calls: [
      { f: 'add', inputs: [0, 1, 2] },
      { f: 'read', inputs: NULL_ONLY_INPUTS, outputs: [0, 1, 2, 3, 4, 5] },
    ],
    states: [0, 1, 2, 3, 4, 5],
  },
  { model: 'queue', calls: QUEUE_CALLS, states: SAMPLE_LISTS, operations: 7 },
  { model: 'unordered-queue', calls: QUEUE_CALLS, states: SAMPLE_LISTS, operations: 7 },
  {
    model: 'stack',
    calls: [
      { f: 'push', inputs: [1, 2] },
      { f: 'pop', inputs: NULL_ONLY_INPUTS, outputs: [1, 2, null] },
    ],
    states: SAMPLE_LISTS,
    operations: 7,
  },
  { model: 'mutex', calls: LOCK_CALLS, states: [false, true] },
  { model: 'reentrant-mutex', calls: LOCK_CALLS, states: [null, ...heldLockStates([1, 2, 3, 4])] },
  {
    model: 'fenced-lock',
    calls: [
      { f: 'acquire', inputs: NULL_ONLY_INPUTS, outputs: [0, 1, 2, 3, 4] },
      { f: 'release', inputs: NULL_ONLY_INPUTS },
    ],
    states: [-1, 0, 1, ...heldLockStates([0, 1, 2])],
  },
  {
    model: 'multi-register',
    calls: [
      { f: 'txn', inputs: [[write('x', 1)], [write('x', 0)], [write('x', 2), write('y', 1)]] },
      {
        f: 'txn',
        inputs: [[read('x', null)]],
        outputs: [null, 0, 1, 2].map((x) => [read('x', x)]),
      },
      {
        f: 'txn',
        inputs: [[read('x', null), write('x', 1), read('y', null)]],
        outputs: allOrderedPairs([null, 0, 1, 2]).map(([x, y]) => [
          read('x', x),
          write('x', 1),
          read('y', y),
        ]),
      },
    ],
    states: allTwoKeyStates([null, 0, 1, 2, 9]),
  },
  {
    model: 'txn-kv',
    calls: [
      {
        f: 'txn',
        inputs: [
          [compare('x', 1), write('x', 2)],
          [compare('x', null), compare('y', 1), write('y', 2)],
          [compare('y', 2), ['delete', 'x', null]],
        ],
        isConditional: true,
      },
      { f: 'txn', inputs: [[write('x', 1)], [['delete', 'y', null]]] },
      {
        f: 'txn',
        inputs: [[read('x', null), read('y', null)]],
        outputs: allOrderedPairs([null, 1, 2]).map(([x, y]) => [read('x', x), read('y', y)]),
      },
    ],
    states: allTwoKeyStates([null, 1, 2, 9]),
  },
];

/** Simulates clients of an object with a random initial state. Half the seeds corrupt results. */
export function simulateFromInitialState(
  kind: InitialStateCase,
  model: Model,
  seed: number,
): readonly Operation[] {
  const random = mulberry32(seed);
  const pick = <T>(from: readonly T[]): T => pickRandom(random, from);
  const isRight = random() < 0.5;
  let state = model.initial;
  for (const operation of operationsToReachState(model, pick(kind.states))) {
    const next = model.step(state, operation);
    if (next !== REJECTED) state = next;
  }
  const operations: Operation[] = [];
  const pending = new Map<number, { at: number; isDone: boolean }>();
  const crashed: number[] = [];
  let position = 0;
  let processes = 3;
  const free = [0, 1, 2];
  const most = kind.operations ?? 6;
  const takeEffect = (at: number): boolean => {
    const operation = operations[at] as Operation;
    const call = kind.calls.find(
      ({ f, inputs }) => f === operation.f && inputs.includes(operation.input),
    );
    const isConditional = call?.isConditional === true;
    const responses = (call?.outputs ?? [operation.input]).flatMap((output) =>
      (isConditional ? [true, false] : [true]).map((applied): Operation => ({
        ...operation,
        output,
        applied,
        outcome: 'ok',
      })),
    );
    const possible = responses.filter((each) => model.step(state, each) !== REJECTED);
    const legalResponse =
      possible.length === 0 || (!isRight && random() < 0.2) ? undefined : pick(possible);
    const response = legalResponse ?? pick(responses);
    // A client of a held lock usually keeps waiting.
    if (legalResponse === undefined && possible.length === 0 && random() < 0.9) return false;
    const next = model.step(state, response);
    if (next !== REJECTED) state = next;
    operations[at] = { ...operation, output: response.output, applied: response.applied };
    return true;
  };
  for (let steps = 0; steps < 60; steps++) {
    const process = pick(free);
    const inFlight = pending.get(process);
    if (inFlight === undefined) {
      if (operations.length === most) continue;
      const { f, inputs } = pick(kind.calls);
      pending.set(process, { at: operations.length, isDone: false });
      operations.push({
        id: position,
        process,
        f,
        key: undefined,
        input: pick(inputs),
        output: null,
        outcome: 'info',
        applied: true,
        invoke: position,
        return: Infinity,
        invokeTime: 0,
        returnTime: Infinity,
        node: undefined,
        servedBy: undefined,
      });
      position++;
    } else if (random() < 0.08) {
      pending.delete(process);
      free[free.indexOf(process)] = processes++;
      if (!inFlight.isDone) crashed.push(inFlight.at);
    } else if (!inFlight.isDone) {
      inFlight.isDone = takeEffect(inFlight.at);
    } else {
      const operation = operations[inFlight.at] as Operation;
      operations[inFlight.at] = { ...operation, outcome: 'ok', return: position++, returnTime: 0 };
      pending.delete(process);
    }
    const late = crashed[0];
    if (late !== undefined && random() < 0.2) {
      takeEffect(late);
      crashed.shift();
    }
  }
  return operations.map((each) =>
    each.outcome === 'ok' ? each : { ...each, output: null, applied: true },
  );
}

/** Returns the operations that take a new object to `state`. */
export function operationsToReachState(model: Model, state: Json): readonly Operation[] {
  const initialState = model.begins?.at(state, () => []);
  if (typeof initialState !== 'object')
    throw new Error(`the model cannot start in this state: ${initialState}`);
  return setupOperations(initialState);
}

/** Returns the setup operations of an initial state, positioned before the history. */
export function setupOperations(initialState: Beginning): readonly Operation[] {
  return operationsOf(initialState, { key: undefined, invokeTime: 0 });
}
