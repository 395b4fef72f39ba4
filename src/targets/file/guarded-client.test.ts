import { expect, test } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { Answer, ClientDefinition, TargetDefinition } from '../../contracts/target.ts';
import { NeverSentError } from '../http/http-client.ts';
import { wrapWithContractChecks } from './guarded-target.ts';
import { UserCodeBoundary } from './user-code.ts';
import { withKeyPrefix } from '../key-prefix.ts';

const SECOND = 1_000_000_000;
const READ: Invocation = { f: 'read', key: 'k', value: null };
const WRITE: Invocation = { f: 'write', key: 'k', value: 5 };
const CAS: Invocation = { f: 'cas', key: 'k', value: [5, 6] };

function targetWith(overrides: Partial<TargetDefinition>) {
  const code = new UserCodeBoundary('./my-target.ts');
  const definition: TargetDefinition = {
    functions: ['read', 'write', 'cas'],
    promises: () => ({ consistency: 'linearizable' }),
    probe: async () => ({}),
    connect: () => ({ invoke: async () => ({ type: 'ok', value: null }) }),
    ...overrides,
  };
  return { code, target: wrapWithContractChecks(definition, { code, name: 'mine' }) };
}

function clientWith(invoke: (invocation: Invocation) => unknown, close?: () => Promise<void>) {
  const client = { invoke, ...(close === undefined ? {} : { close }) };
  return targetWith({ connect: () => client as ClientDefinition }).target.connect('x:', {
    readMode: 'default',
    model: 'cas-register',
    inSessions: false,
  });
}

const invokeWithResult =
  (response: unknown) =>
  async (invocation: Invocation): Promise<Completion> =>
    clientWith(async () => response).invoke(invocation, SECOND);

test('valid results of a custom client pass through, and writes may omit their value', async () => {
  expect(await invokeWithResult({ type: 'ok', value: null })(READ)).toEqual({
    type: 'ok',
    value: null,
  });
  expect(await invokeWithResult({ type: 'ok' })(WRITE)).toEqual({ type: 'ok', value: 5 });
  expect(await invokeWithResult({ type: 'ok', value: 5, term: 3 })(WRITE)).toEqual({
    type: 'ok',
    value: 5,
    term: 3,
  });
  expect(await invokeWithResult({ type: 'ok', applied: true })(CAS)).toEqual({
    type: 'ok',
    value: [5, 6],
  });
  expect(await invokeWithResult({ type: 'ok', applied: false, servedBy: 'a' })(CAS)).toEqual({
    type: 'ok',
    value: [5, 6],
    applied: false,
    servedBy: 'a',
  });
  const add: Invocation = { f: 'add', key: 'k', value: 3 };
  expect(await invokeWithResult({ type: 'ok' })(add)).toEqual({ type: 'ok', value: 3 });
  for (const type of ['fail', 'info'] as const) {
    expect(await invokeWithResult({ type, error: 'why' })(WRITE)).toEqual({ type, error: 'why' });
  }
});

test.each<[unknown, Invocation, RegExp]>([
  [undefined, READ, /read of k must be an object/],
  [{}, WRITE, /write 5 of k must have the type/],
  [{ type: 'okay', value: 1 }, READ, /must have the type/],
  [{ type: 'ok' }, READ, /JSON value/],
  [{ type: 'ok', value: Number.NaN }, READ, /JSON value/],
  [{ type: 'ok', value: 1n }, READ, /JSON value/],
  [{ type: 'ok', value: [new Date()] }, READ, /JSON value/],
  [{ type: 'ok', value: 6 }, WRITE, /value passed to write/],
  [{ type: 'ok' }, CAS, /applied/],
])(
  'the result %o of the operation %o is rejected with GONG-E145',
  async (response, invocation, what) => {
    await expect(invokeWithResult(response)(invocation)).rejects.toMatchObject({
      name: 'UserError',
      kind: 'usage',
      code: 'GONG-E145',
      message: expect.stringMatching(what),
    });
  },
);

test('a number that is read back as a string is a target error, not a violation', async () => {
  const { target } = targetWith({
    connect: () => ({
      invoke: async ({ f }): Promise<Answer> =>
        f === 'read' ? { type: 'ok', value: '5' } : { type: 'ok' },
    }),
  });
  const client = target.connect('x:', {
    readMode: 'default',
    model: 'cas-register',
    inSessions: false,
  });
  await client.invoke(WRITE, SECOND);
  await expect(client.invoke(READ, SECOND)).rejects.toMatchObject({
    code: 'GONG-E145',
    message: expect.stringContaining('string value'),
  });
});

test("a custom client's exception completes as info, and a NeverSentError as fail", async () => {
  const rejecting = clientWith(async () => {
    throw new TypeError('x is not a function');
  });
  expect(await rejecting.invoke(WRITE, SECOND)).toEqual({
    type: 'info',
    error: 'TypeError: x is not a function',
  });
  const throwing = clientWith(() => {
    throw new Error('reset');
  });
  expect(await throwing.invoke(WRITE, SECOND)).toEqual({ type: 'info', error: 'reset' });
  const refused = clientWith(async () => {
    throw new NeverSentError('ECONNREFUSED');
  });
  expect(await refused.invoke(WRITE, SECOND)).toEqual({ type: 'fail', error: 'ECONNREFUSED' });
});

test('a client that ignores its deadline completes as info, is closed and is reconnected', async () => {
  const closed: number[] = [];
  let connections = 0;
  const { target } = targetWith({
    connect() {
      const id = ++connections;
      return {
        invoke: ({ f }) =>
          f === 'write' ? new Promise(() => {}) : Promise.resolve({ type: 'ok', value: null }),
        // `close` never settles either.
        close: () => {
          closed.push(id);
          return new Promise(() => {});
        },
      };
    },
  });
  const client = target.connect('x:', {
    readMode: 'default',
    model: 'cas-register',
    inSessions: false,
  });
  // The deadline is long enough to connect on any machine.
  expect(await client.invoke(WRITE, 2 * SECOND)).toMatchObject({
    type: 'info',
    error: expect.stringContaining('deadline'),
  });
  expect(closed).toEqual([1]);
  expect(await client.invoke(READ, SECOND)).toMatchObject({ type: 'ok' });
  expect(connections).toBe(2);
  await client[Symbol.asyncDispose]();
  expect(closed).toEqual([1, 2]);
});

test('a client that always responds immediately does not starve the event loop', async () => {
  for (const response of [
    async () => ({ type: 'ok', value: null }),
    () => Promise.reject(Error()),
  ]) {
    const client = clientWith(response);
    const turns: number[] = [];
    const others = setInterval(() => turns.push(performance.now()), 0);
    // End the test even if the event loop is starved.
    const endMs = performance.now() + 30_000;
    while (turns.length === 0 && performance.now() < endMs) await client.invoke(READ, SECOND);
    clearInterval(others);
    expect(turns).not.toHaveLength(0);
  }
});

test('a failed connection completes as fail, and an invalid connect function causes GONG-E144', async () => {
  const open = (connect: () => unknown) =>
    targetWith({ connect: connect as TargetDefinition['connect'] })
      .target.connect('x:', { readMode: 'default', model: 'cas-register', inSessions: false })
      .invoke(WRITE, SECOND / 10);
  expect(await open(() => Promise.reject(new Error('refused')))).toEqual({
    type: 'fail',
    error: 'connection failed: refused',
  });
  expect(await open(() => new Promise(() => {}))).toMatchObject({ type: 'fail' });
  const notCalled = { code: 'GONG-E144', kind: 'usage' };
  await expect(open(() => ({ invoce: 1 }))).rejects.toMatchObject(notCalled);
  await expect(
    open(() => {
      throw new Error('no such driver');
    }),
  ).rejects.toMatchObject({ ...notCalled, message: expect.stringContaining('no such driver') });
});

test('a probe that throws, hangs or returns an invalid status is reported as a probe failure', async () => {
  const probing = (probe: () => unknown, hasLeader = false) =>
    targetWith({ probe: probe as TargetDefinition['probe'], hasLeader }).target.probe(
      'x:',
      SECOND / 100,
    );
  expect(await probing(async () => ({}))).toEqual({});
  expect(await probing(async () => undefined)).toBeUndefined();
  expect(await probing(() => Promise.reject(new Error('refused')))).toEqual({
    failure: 'the probe failed: refused',
  });
  expect(await probing(() => new Promise(() => {}))).toMatchObject({
    failure: expect.stringMatching(/timed out/),
  });
  expect(await probing(async () => true)).toMatchObject({
    failure: expect.stringMatching(/neither an object/),
  });
  expect(await probing(async () => ({}), true)).toMatchObject({
    failure: expect.stringMatching(/role \(leader, .*\) and a term/),
  });
  expect(await probing(async () => ({ role: 'primary', term: '3' }), true)).toMatchObject({
    failure: expect.stringContaining("role 'primary'"),
    isMistake: true,
  });
  expect(await probing(async () => ({ role: 'starting' }), true)).toMatchObject({
    isMistake: false,
  });
  expect(await probing(async () => ({ role: 'leader', term: 3, pid: 'x' }), true)).toMatchObject({
    role: 'leader',
    term: 3,
    pid: undefined,
  });
});

test('an uncaught error in a target file is reported by the next probe and the next operation', async () => {
  const { code, target } = targetWith({});
  code.recordUncaught(new Error('ECONNRESET'));
  const expectedError = { code: 'GONG-E146', message: expect.stringContaining('ECONNRESET') };
  await expect(target.probe('x:', SECOND)).rejects.toMatchObject(expectedError);
  const client = target.connect('x:', {
    readMode: 'default',
    model: 'cas-register',
    inSessions: false,
  });
  await expect(client.invoke(READ, SECOND)).rejects.toMatchObject(expectedError);
});

test.each<[string, () => unknown, string]>([
  ['an object', () => ({ code: 'EBUSY' }), '{"code":"EBUSY"}'],
  ['an object without a prototype', () => ({ __proto__: null }), '{}'],
  ['a cycle', () => cycle(), '(unprintable object)'],
  ['an error whose message is an object', () => withMessage({ a: 1 }), '{"a":1}'],
  ['an error without a message', () => new RangeError(), 'RangeError'],
  [
    'an error for each address of a host',
    () => new AggregateError([new Error('refused ::1'), new Error('refused 127.0.0.1')]),
    'AggregateError: refused ::1, refused 127.0.0.1',
  ],
])(
  'a custom client that throws %s completes as info with a description of the value',
  async (_, thrown, error) => {
    const client = clientWith(async () => {
      throw thrown();
    });
    expect(await client.invoke(READ, SECOND)).toEqual({ type: 'info', error });
  },
);

test('a very long error message is truncated in the history', async () => {
  const page = `<html>${'x'.repeat(100_000)}`;
  for (const invoke of [
    async () => ({ type: 'info', error: page }),
    async () => Promise.reject(new Error(page)),
    async () => Promise.reject(new NeverSentError(page)),
  ]) {
    const completion = await clientWith(invoke).invoke(WRITE, SECOND);
    expect(JSON.stringify(completion).length).toBeLessThan(500);
    expect(completion).toMatchObject({ error: expect.stringMatching(/^<html>x/) });
  }
});

function cycle(): unknown {
  const object: Record<string, unknown> = { __proto__: null };
  object['self'] = object;
  return object;
}

function withMessage(message: unknown): Error {
  return Object.assign(new Error('x'), { message });
}

const APPEND = ['append', 'x', 1];
const TXN: Invocation = { f: 'txn', value: [APPEND, ['r', 'x', null]] };
const LISTS = { readMode: 'default', model: 'list-append', inSessions: false };

test.each([
  [undefined, 'all micro-operations'],
  [[APPEND, ['r', 'y', [1]]], 'changes micro-operation 2'],
  [[APPEND, ['r', 'x', ['1']]], 'list of integers'],
  [TXN.value, 'list of integers'],
])('the transaction result %j is rejected as invalid', async (value, why) => {
  const invoke = async (): Promise<Answer> => ({ type: 'ok', ...(value && { value }) });
  const { target } = targetWith({ connect: () => ({ invoke }) });
  await expect(target.connect('x:', LISTS).invoke(TXN, SECOND)).rejects.toThrow(why);
});

test('transaction keys are prefixed for the store but not in the history', async () => {
  const value = [
    ['append', 'run-x', 1],
    ['r', 'run-x', [1]],
  ];
  const { target } = targetWith({
    connect: () => ({ invoke: async () => ({ type: 'ok', value }) }),
  });
  const client = withKeyPrefix(target, 'run-').connect('x:', LISTS);
  expect(await client.invoke(TXN, SECOND)).toEqual({
    type: 'ok',
    value: [APPEND, ['r', 'x', [1]]],
  });
});

test('a transaction whose condition did not hold is recorded as not applied', async () => {
  const conditional: Invocation = { f: 'txn', key: 'k', value: [['if', 'a', 1]] };
  expect(await invokeWithResult({ type: 'ok', applied: false })(conditional)).toMatchObject({
    applied: false,
  });
});

test.each(['acquire', 'renew', 'release'])(
  'a declined %s is recorded as not applied',
  async (f) => {
    const refusing = invokeWithResult({ type: 'ok', value: null, applied: false });
    expect(await refusing({ f, key: 'k', value: null })).toMatchObject({ applied: false });
  },
);

test('a target file can report that its client was redirected', async () => {
  const answer = { type: 'ok', value: null, servedBy: 'n2', isRedirected: true } as const;
  expect(await invokeWithResult(answer)({ f: 'read', key: 'k', value: null })).toEqual(answer);
});

test.each([null, 500])('a declined acquire with the lease %o needs no value', async (value) => {
  const refusing = invokeWithResult({ type: 'ok', applied: false });
  expect(await refusing({ f: 'acquire', key: 'k', value })).toEqual({
    type: 'ok',
    value,
    applied: false,
  });
});

test('in the model kubernetes, a delete has a result of its own, and may be declined', async () => {
  const answer = { type: 'ok', value: { revision: 8 }, applied: false } as const;
  const { target } = targetWith({ connect: () => ({ invoke: async () => answer }) });
  const client = target.connect('x:', {
    readMode: 'default',
    model: 'kubernetes',
    inSessions: false,
  });
  const invocation = { f: 'delete', key: 'k', value: { name: 'pod-0', mod: 3 } };
  expect(await client.invoke(invocation, SECOND)).toEqual(answer);
});
