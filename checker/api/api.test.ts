import { expect, test } from 'vitest';
import { defined } from '../assert.ts';
import * as api from '../index.ts';
import { buildHistory, parseTransactionShorthand } from '../transactions/testing/small-history.ts';

const BUDGET = { now: () => 0, deadlineNs: 1, memoryBytesMax: 2 ** 26 };
const register = defined(api.MODELS.get('register'), 'the model');

type Call = readonly [f: string, input: unknown, output?: unknown];

function sequence(...calls: readonly Call[]): readonly api.Operation[] {
  const events = calls.flatMap(([f, input, output]) => [
    { type: 'invoke', f, value: input },
    { type: 'ok', f, value: output },
  ]);
  const paired = api.pair(
    events.map((one, index) => ({ ...one, index, time: index, process: 4 }) as api.HistoryEvent),
  );
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

class Point {
  x: number;
  constructor(x: number) {
    this.x = x;
  }
}

class Secret extends Point {
  readonly #y = 1;
  get y(): number {
    return this.#y;
  }
}

const circular: unknown[] = [];
circular.push(circular);

test.each<[string, Call]>([
  ['f is "store"', ['store', 1]],
  ['undefined', ['read', undefined, 1]],
  ['Date', ['write', { at: [new Date(5)] }]],
  ['Map', ['read', null, new Map()]],
  ['bigint', ['write', 2n]],
  ['NaN', ['read', null, Number.NaN]],
  ['Secret', ['write', new Secret(1)]],
])('every check names an operation with %s', (problem, call) => {
  const operations = sequence(['write', 1], call);
  const message = new RegExp(`^operation 2 \\(${call[0]} by process 4\\): .*${problem}`);
  expect(() => api.checkHistory(operations, register, BUDGET)).toThrow(message);
  for (const history of [operations, api.Table.of(operations)]) {
    expect(() => api.checkKey(history, register, BUDGET)).toThrow(message);
    expect(() => api.decideKey(history, register, BUDGET)).toThrow(message);
    expect(() => api.findStaleReads(history, register)).toThrow(message);
    expect(() => api.verifyWitness(history, register, [0, 2])).toThrow(message);
  }
  expect(api.findMalformed(operations, register)).toEqual({
    line: 3,
    message: expect.stringContaining(problem),
  });
});

test('arguments of the wrong kind are rejected', () => {
  const check =
    (history: unknown, model: unknown = register) =>
    () =>
      api.checkHistory(history as never, model as never, BUDGET);
  expect(check([], 'register')).toThrow('expected a model');
  expect(check(api.pair([]))).toThrow('expected an array');
  expect(check([{ type: 'ok', f: 'read', value: 1 }])).toThrow('with pair');
  expect(check(sequence(['write', circular]))).toThrow('circular');
  expect(check(sequence(['write', 1]).map((one) => ({ ...one, key: [1] })))).toThrow('the key');
});

test.each<[string, unknown, Call, unknown]>([
  ['bytes', Uint8Array.of(1), ['write', Uint8Array.of(2)], Uint8Array.of(2)],
  ['instances', new Point(1), ['write', new Point(2)], new Point(2)],
  ['infinities', -Infinity, ['write', Infinity], Infinity],
  ['an undefined member', 1, ['write', { a: 2, b: undefined }], { a: 2 }],
  ['an ignored result', 1, ['write', 2, new Date(0)], 2],
  ['a write of null', 1, ['write', null], undefined],
  ['a cas', 1, ['cas', [1, 2]], 2],
])('a register with %s gets the right verdicts', (_, old, update, current) => {
  const verdicts = [current, old].map(
    (read) =>
      api.checkHistory(sequence(['write', old], update, ['read', null, read]), register, BUDGET)
        .valid,
  );
  expect(verdicts).toEqual([true, false]);
});

test.each([
  { initial: new Map(), outcome: { state: 1 }, problem: /Map.*equal and hash/ },
  { initial: 0, outcome: { state: { seen: new Set([1]) } }, problem: /Set.*equal and hash/ },
  { initial: 0, outcome: { state: 1, output: new Set() as never }, problem: /output.*Set/ },
])('a custom model that leaves JSON is rejected: $problem', ({ initial, outcome, problem }) => {
  const own: api.OwnModel<unknown> = {
    name: 'm',
    functions: ['go'],
    initial,
    step: () => [outcome],
  };
  const check = () => api.checkHistory(sequence(['go', null]), api.modelOf(own), BUDGET);
  expect(check).toThrow(api.ModelFault);
  expect(check).toThrow(problem);
  expect(api.checkModel(own, [{ f: 'go' }])[0]?.message).toMatch(problem);
});

test('checkHistory partitions by the keyOf of a custom model', () => {
  const model = api.modelOf<number>({
    name: 'visits',
    functions: ['visit'],
    initial: 0,
    keyOf: ({ input }) => input as string,
    step: (count) => [{ state: count + 1, output: { count, error: undefined as never } }],
  });
  const check = (count: number) =>
    api.checkHistory(
      sequence(['visit', 'a', { count: 0 }], ['visit', 'b', { count }]),
      model,
      BUDGET,
    ).valid;
  expect([check(0), check(1)]).toEqual([true, false]);
});

test('the isolation checks name an invalid argument', () => {
  const history = buildHistory(parseTransactionShorthand(['ru av1', 'rv au1']), 'lists');
  const allow = ['write-skew'];
  expect(() => api.judgeIsolation(history, 'serial' as never)).toThrow('level "serial"');
  expect(() => api.checkTransactions(history, { wanted: 'SI' as never })).toThrow('level "SI"');
  expect(() => api.checkTransactions([] as never)).toThrow('expected a history');
  expect(() => api.judgeIsolation(history, 'serializable', { allow })).toThrow('"write-skew"');
  expect(api.judgeIsolation(history, 'read-committed', { allow })).toMatchObject({ valid: true });
  expect(() =>
    api.judgeIsolation(history, 'serializable', { allow: 'G2-item-process' as never }),
  ).toThrow('array');
});

test('the readers reject a string', () => {
  expect(() => new api.HistoryScanner().push('{}' as never)).toThrow('expected bytes');
  expect(() => new api.TransactionReader().push('{}' as never)).toThrow('expected bytes');
});

test.each([...api.WRITERS])('the %s writer keeps a Date and rejects a Set', (_, create) => {
  const write = (value: unknown) =>
    create().write({ index: 3, time: 0, type: 'ok', process: 0, f: 'read', value: value as never });
  expect(write(new Date(0))).toContain('1970');
  expect(() => write([new Set([1])])).toThrow(/event 3.*Set/);
});

test('pair names an unknown event type', () => {
  const events = ['invoke', 'return'].map((type, index) => ({
    index,
    time: 0,
    type,
    process: 0,
    f: 'read',
    value: null,
  }));
  expect(() => api.pair(events as api.HistoryEvent[])).toThrow('event 1: type is "return"');
});

test('a cas that returns false does not count as applied', () => {
  expect(() => api.checkHistory(sequence(['cas', [null, 2], false]), register, BUDGET)).toThrow(
    'applied: false',
  );
});

test("a custom model's undefined output does not accept every result", () => {
  const model = api.modelOf<number[]>({
    name: 'head',
    functions: ['peek'],
    initial: [],
    step: (state) => [{ state, output: state[0] as number }],
  });
  expect(api.checkHistory(sequence(['peek', null, null]), model, BUDGET).valid).toBe(true);
  expect(() => api.checkHistory(sequence(['peek', null, 9]), model, BUDGET)).toThrow(
    'output undefined',
  );
});

test('a custom model that starts as undefined is rejected', () => {
  const model = { name: 'one', functions: ['next'], initial: undefined, step: () => [] };
  expect(() => api.modelOf(model)).toThrow('a state contains undefined');
});

test('the reader of transactions refuses an ignored outcome', () => {
  const reader = new api.TransactionReader();
  const text = '{"process":1,"start":1,"end":2,"value":[["w",1,1]],"decision":"abort"}\n';
  reader.push(new TextEncoder().encode(text));
  expect(reader.finish()).toMatchObject({
    error: { message: expect.stringContaining('field decision') },
  });
});

test('a session level does not pass without sessions', () => {
  const reader = new api.TransactionReader();
  reader.push(
    new TextEncoder().encode(
      '{"start":1,"end":2,"value":[["w",1,1]]}\n{"start":3,"end":4,"value":[["r",1,null]]}\n',
    ),
  );
  const read = reader.finish();
  if (!read.ok) throw new Error(read.error.message);
  const { history } = read;
  expect(() => api.judgeIsolation(history, 'causal')).toThrow('no transaction has a process');
  expect(() => api.checkTransactions(history, { wanted: 'causal' })).toThrow(TypeError);
  expect(api.judgeIsolation(history, 'serializable')).toMatchObject({ valid: true });
  expect(api.judgeIsolation(history, 'strict-serializable')).toMatchObject({ valid: false });
});
