import { operationsOf } from '../initial-state/begin-parts.ts';
import type { Beginning } from '../initial-state/beginning.ts';
import type { Json, Operation } from '../history/history.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { mulberry32 } from './generate.ts';

interface Call {
  readonly f: string;
  readonly inputs: readonly Json[];
  /** The possible results. Defaults to the input. */
  readonly outputs?: readonly Json[];
  /** True if the call has a condition and may report that it did not hold. */
  readonly isConditional?: boolean;
}

export interface BegunKind {
  readonly model: string;
  readonly calls: readonly Call[];
  /** The initial states that these calls can distinguish. */
  readonly states: readonly Json[];
  readonly operations?: number;
}

const NOTHING = [null];
const NUMBERS = [1, 2, 3];
/** The ids of the initial processes and of their replacements after crashes. */
const PROCESSES = [0, 1, 2, 3, 4, 5, 6, 7, 8];

/** Returns all lists of up to `most` elements. */
function lists(elements: readonly Json[], most: number): readonly (readonly Json[])[] {
  if (most === 0) return [[]];
  const shorter = lists(elements, most - 1);
  const longest = shorter.filter((each) => each.length === most - 1);
  return [...shorter, ...longest.flatMap((each) => elements.map((one) => [...each, one]))];
}

const SUBSETS = [[], [1], [2], [3], [1, 2], [1, 3], [2, 3], [1, 2, 3]];
const TEXTS = lists(['a', 'b', '?'], 3).map((each) => each.map(String).join(''));

function pairs(of: readonly Json[]): readonly (readonly [Json, Json])[] {
  return of.flatMap((x) => of.map((y) => [x, y] as const));
}

function cells(values: readonly Json[]): readonly Json[] {
  return pairs(values).map(([x, y]) => Object.entries({ x, y }));
}

const read = (key: string, value: Json): Json => ['read', key, value];
const write = (key: string, value: Json): Json => ['write', key, value];
const compare = (key: string, value: Json): Json => ['if', key, value];

const LOCK_CALLS = ['acquire', 'release'].map((f) => ({ f, inputs: NOTHING }));

const QUEUE = [
  { f: 'enqueue', inputs: [1, 2] },
  { f: 'dequeue', inputs: NOTHING, outputs: [1, 2, null] },
];

/** The models that support an initial state, each with calls over a small set of values. */
export const BEGUN_KINDS: readonly BegunKind[] = [
  {
    model: 'register',
    calls: [
      { f: 'read', inputs: NOTHING, outputs: [null, ...NUMBERS] },
      { f: 'write', inputs: NUMBERS },
    ],
    states: [null, ...NUMBERS, 9],
  },
  {
    model: 'cas-register',
    calls: [
      { f: 'read', inputs: NOTHING, outputs: [null, ...NUMBERS] },
      { f: 'write', inputs: [1, 2] },
      { f: 'cas', inputs: [[null, 1], ...pairs([1, 2, 3])], isConditional: true },
    ],
    states: [null, ...NUMBERS, 9],
  },
  {
    model: 'kv',
    calls: [
      { f: 'get', inputs: NOTHING, outputs: [null, ...TEXTS, 'aab', 'abab', 'aaab'] },
      { f: 'put', inputs: ['a', 'b', ''] },
      { f: 'append', inputs: ['a', 'b', 'ab'] },
      { f: 'delete', inputs: NOTHING, isConditional: true },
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
    states: [null, 'zz', ...TEXTS, 'abab', 'aaab', 1],
  },
  {
    model: 'set',
    calls: [
      { f: 'add', inputs: NUMBERS },
      { f: 'read', inputs: NOTHING, outputs: [null, ...SUBSETS] },
    ],
    states: SUBSETS,
  },
  {
    model: 'append-list',
    calls: [
      { f: 'append', inputs: [1, 2] },
      { f: 'read', inputs: NOTHING, outputs: lists([1, 2], 4) },
    ],
    states: lists([1, 2], 4),
  },
  {
    model: 'counter',
    calls: [
      { f: 'add', inputs: [-1, 1, 2] },
      { f: 'incr', inputs: [1, 2], outputs: [-3, -2, -1, 0, 1, 2, 3, 4, 5] },
      { f: 'read', inputs: NOTHING, outputs: [-3, -2, -1, 0, 1, 2, 3, 4, 5] },
    ],
    states: Array.from({ length: 31 }, (_, i) => i - 15),
  },
  {
    model: 'grow-counter',
    calls: [
      { f: 'add', inputs: [0, 1, 2] },
      { f: 'read', inputs: NOTHING, outputs: [0, 1, 2, 3, 4, 5] },
    ],
    states: [0, 1, 2, 3, 4, 5],
  },
  { model: 'queue', calls: QUEUE, states: lists([1, 2], 4), operations: 7 },
  { model: 'unordered-queue', calls: QUEUE, states: lists([1, 2], 4), operations: 7 },
  {
    model: 'stack',
    calls: [
      { f: 'push', inputs: [1, 2] },
      { f: 'pop', inputs: NOTHING, outputs: [1, 2, null] },
    ],
    states: lists([1, 2], 4),
    operations: 7,
  },
  { model: 'mutex', calls: LOCK_CALLS, states: [false, true] },
  {
    model: 'reentrant-mutex',
    calls: LOCK_CALLS,
    states: [
      null,
      ...PROCESSES.flatMap((process) => [1, 2, 3, 4].map((depth) => [process, depth])),
    ],
  },
  {
    model: 'fenced-lock',
    calls: [
      { f: 'acquire', inputs: NOTHING, outputs: [0, 1, 2, 3, 4] },
      { f: 'release', inputs: NOTHING },
    ],
    states: [
      -1,
      0,
      1,
      ...PROCESSES.flatMap((process) => [0, 1, 2].map((token) => [process, token])),
    ],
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
        outputs: pairs([null, 0, 1, 2]).map(([x, y]) => [
          read('x', x),
          write('x', 1),
          read('y', y),
        ]),
      },
    ],
    states: cells([null, 0, 1, 2, 9]),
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
        outputs: pairs([null, 1, 2]).map(([x, y]) => [read('x', x), read('y', y)]),
      },
    ],
    states: cells([null, 1, 2, 9]),
  },
];

/** Simulates clients of an object with a random initial state. Half the seeds corrupt results. */
export function begunHistory(kind: BegunKind, model: Model, seed: number): readonly Operation[] {
  const random = mulberry32(seed);
  const drawn = <T>(from: readonly T[]): T => {
    const one = from[Math.floor(random() * from.length)];
    if (one === undefined) throw new Error('cannot pick from an empty list');
    return one;
  };
  const isRight = random() < 0.5;
  let state = model.initial;
  for (const operation of startOf(model, drawn(kind.states))) {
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
    const answers = (call?.outputs ?? [operation.input]).flatMap((output) =>
      (isConditional ? [true, false] : [true]).map((applied): Operation => ({
        ...operation,
        output,
        applied,
        outcome: 'ok',
      })),
    );
    const possible = answers.filter((each) => model.step(state, each) !== REJECTED);
    const answer =
      possible.length === 0 || (!isRight && random() < 0.2) ? undefined : drawn(possible);
    const told = answer ?? drawn(answers);
    // A client of a held lock usually keeps waiting.
    if (answer === undefined && possible.length === 0 && random() < 0.9) return false;
    const next = model.step(state, told);
    if (next !== REJECTED) state = next;
    operations[at] = { ...operation, output: told.output, applied: told.applied };
    return true;
  };
  for (let steps = 0; steps < 60; steps++) {
    const process = drawn(free);
    const its = pending.get(process);
    if (its === undefined) {
      if (operations.length === most) continue;
      const { f, inputs } = drawn(kind.calls);
      pending.set(process, { at: operations.length, isDone: false });
      operations.push({
        id: position,
        process,
        f,
        key: undefined,
        input: drawn(inputs),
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
      if (!its.isDone) crashed.push(its.at);
    } else if (!its.isDone) {
      its.isDone = takeEffect(its.at);
    } else {
      const operation = operations[its.at] as Operation;
      operations[its.at] = { ...operation, outcome: 'ok', return: position++, returnTime: 0 };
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
export function startOf(model: Model, state: Json): readonly Operation[] {
  const beginning = model.begins?.at(state, () => []);
  if (typeof beginning !== 'object')
    throw new Error(`the model cannot start in this state: ${beginning}`);
  return placed(beginning);
}

/** Returns the setup operations of an initial state, positioned before the history. */
export function placed(beginning: Beginning): readonly Operation[] {
  return operationsOf(beginning, { key: undefined, invokeTime: 0 });
}
