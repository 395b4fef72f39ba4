import { describe, expect, test } from 'vitest';
import { MODELS, type Json } from '../../../checker/index.ts';
import { encodeTimestampedCommand } from '../kv/stamped-command.ts';
import { StateMachine } from '../kv/state-machine.ts';
import {
  SUPPORTED_OPERATION_NAMES,
  toStoreCall,
  responseToCompletion,
  SUPPORTED_MODELS,
} from './calls.ts';

/** A store that consists of one state machine, with the log clock fixed at 0. */
class SingleNodeStore {
  readonly #machine = new StateMachine();
  #index = 0;

  invoke(model: string, f: string, value: Json = null, key = 'k') {
    const invocation = { f, key, value };
    const call = toStoreCall(model, invocation);
    if (call === undefined) throw new Error(`model ${model} does not support ${f}`);
    const served = { servedBy: 'n1' };
    if (call.type === 'read') {
      const read = this.#machine.read(call.key, call.of);
      return responseToCompletion(model, invocation, { value: read, applied: true, served });
    }
    const data = encodeTimestampedCommand({ timeMs: 0, acknowledged: 0, command: call.command });
    const { result } = this.#machine.apply({ index: ++this.#index, data });
    if (result.type === 'refused') throw new Error(result.error);
    return responseToCompletion(model, invocation, { ...result, served });
  }
}

const ok = (value: Json, applied?: boolean): object => ({
  type: 'ok',
  value,
  ...(applied === undefined ? {} : { applied }),
  servedBy: 'n1',
});

test('the client supports every function of each supported model except watch, and rejects others', () => {
  for (const name of SUPPORTED_MODELS) {
    const isOfIsolation = ['list-append', 'rw-transactions'].includes(name);
    const functions = isOfIsolation ? ['txn'] : (MODELS.get(name)?.functions ?? []);
    expect(functions.length, name).toBeGreaterThan(0);
    // The reference node has no watch API.
    const supported = functions.filter((f) => f !== 'watch');
    for (const f of supported) expect(SUPPORTED_OPERATION_NAMES).toContain(f);
  }
  expect(toStoreCall('mutex', { f: 'acquire', key: 'k', value: null })).toBeUndefined();
  expect(toStoreCall('set', { f: 'write', key: 'k', value: 1 })).toBeUndefined();
});

describe('the client translates state machine results into the results that each model expects', () => {
  test('a register holds any JSON value, null means absent, and a failed CAS completes as not applied', () => {
    const store = new SingleNodeStore();
    expect(store.invoke('register', 'read')).toEqual(ok(null));
    expect(store.invoke('register', 'write', { a: [1, 'x'] })).toEqual(ok({ a: [1, 'x'] }));
    expect(store.invoke('register', 'read')).toEqual(ok({ a: [1, 'x'] }));
    expect(store.invoke('cas-register', 'cas', [3, 4])).toEqual(ok([3, 4], false));
    store.invoke('register', 'write', null);
    expect(store.invoke('cas-register', 'cas', [null, 4])).toEqual(ok([null, 4]));
    expect(store.invoke('cas-register', 'read')).toEqual(ok(4));
  });

  test('kv strings are stored unencoded and support append, CAS and delete', () => {
    const store = new SingleNodeStore();
    expect(store.invoke('kv', 'append', 'a1 ')).toEqual(ok('a1 '));
    store.invoke('kv', 'append', 'a2 ');
    expect(store.invoke('kv', 'get')).toEqual(ok('a1 a2 '));
    expect(store.invoke('kv', 'cas', ['a1 a2 ', 'c3 '])).toEqual(ok(['a1 a2 ', 'c3 ']));
    expect(store.invoke('kv', 'cas', [null, 'c4 '])).toEqual(ok([null, 'c4 '], false));
    expect(store.invoke('kv', 'delete')).toEqual(ok(null));
    expect(store.invoke('kv', 'get')).toEqual(ok(null));
    expect(toStoreCall('kv', { f: 'put', key: 'k', value: 7 })).toBeUndefined();
  });

  test('a counter starts at 0 and returns the sum of its increments', () => {
    const store = new SingleNodeStore();
    expect(store.invoke('counter', 'read')).toEqual(ok(0));
    expect(store.invoke('counter', 'incr', -3)).toEqual(ok(-3));
    expect(store.invoke('counter', 'add', 5)).toEqual(ok(5));
    expect(store.invoke('counter', 'read')).toEqual(ok(2));
  });

  test('a list keeps the order of its elements and a set removes duplicates, for any JSON elements', () => {
    const store = new SingleNodeStore();
    const elements: readonly Json[] = ['a,b', 2, [3, '4'], { x: null }];
    expect(store.invoke('append-list', 'read')).toEqual(ok(null));
    for (const each of elements) {
      expect(store.invoke('append-list', 'append', each)).toEqual(ok(each));
      expect(store.invoke('set', 'add', each, 's')).toEqual(ok(each));
    }
    expect(store.invoke('append-list', 'read')).toEqual(ok(elements));
    store.invoke('set', 'add', 2, 's');
    const read = store.invoke('set', 'read', null, 's');
    expect(read.type === 'ok' && new Set(read.value as readonly Json[])).toEqual(new Set(elements));
  });

  test('dequeue returns the oldest element, or an ordinary null result if the queue is empty', () => {
    const store = new SingleNodeStore();
    store.invoke('queue', 'enqueue', 1);
    store.invoke('queue', 'enqueue', 'two');
    expect(store.invoke('queue', 'dequeue')).toEqual(ok(1));
    expect(store.invoke('queue', 'dequeue')).toEqual(ok('two'));
    expect(store.invoke('queue', 'dequeue')).toEqual(ok(null));
  });

  test('acquiring a lock returns an increasing token, and a denied lock operation is not applied', () => {
    const store = new SingleNodeStore();
    const first = store.invoke('lease-lock', 'acquire', 500);
    const token = first.type === 'ok' ? first.value : null;
    expect(token).toEqual(expect.any(Number));
    expect(store.invoke('lease-lock', 'acquire', null)).toEqual(ok(null, false));
    expect(store.invoke('lease-lock', 'renew', [token, null])).toEqual(ok([token, null]));
    expect(store.invoke('lease-lock', 'renew', [0, 5])).toEqual(ok([0, 5], false));
    expect(store.invoke('lease-lock', 'release', token)).toEqual(ok(token));
    expect(store.invoke('lease-lock', 'release', token)).toEqual(ok(token, false));
    const second = store.invoke('lease-lock', 'acquire', 500);
    expect(second.type === 'ok' && Number(second.value)).toBeGreaterThan(Number(token));
  });

  test('a lock without expiry gets a TTL of 24 hours', () => {
    const call = toStoreCall('lease-lock', { f: 'acquire', key: 'k', value: null });
    expect(call).toMatchObject({ command: { ttlMs: 24 * 3600 * 1000 } });
  });

  test('a transaction is atomic, reads its own writes, and does not affect other key groups', () => {
    const store = new SingleNodeStore();
    const change: Json = [
      ['if', 'a', null],
      ['write', 'a', 1],
      ['read', 'a', null],
      ['read', 'b', null],
      ['delete', 'b', null],
    ];
    const done: Json = [
      ['if', 'a', null],
      ['write', 'a', 1],
      ['read', 'a', 1],
      ['read', 'b', null],
      ['delete', 'b', null],
    ];
    expect(store.invoke('txn-kv', 'txn', change)).toEqual(ok(done));
    expect(store.invoke('txn-kv', 'txn', change)).toEqual(ok(change, false));
    expect(store.invoke('txn-kv', 'txn', change, 'other')).toEqual(ok(done));
    const micros: Json = [
      ['r', 'a', null],
      ['w', 'a', 2],
    ];
    expect(store.invoke('multi-register', 'txn', micros)).toEqual(
      ok([
        ['r', 'a', 1],
        ['w', 'a', 2],
      ]),
    );
  });
});

test.each([
  ['append-list', ['[??]']],
  ['set', ['???']],
  ['counter', -999_999_999_999_999],
])('a damaged value keeps the form that the model %s requires', (model, value) => {
  const response = { value: '???', applied: true, served: {} };
  expect(responseToCompletion(model, { f: 'read', key: 'k', value: null }, response)).toEqual({
    type: 'ok',
    value,
  });
});
