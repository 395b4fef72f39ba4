import { describe, expect, test } from 'vitest';
import { MODELS, type Json } from '../../../checker/index.ts';
import { encodeStamped } from '../kv/stamped-command.ts';
import { StateMachine } from '../kv/state-machine.ts';
import { FUNCTIONS_KNOWN, callOf, completionOf, MODELS_KNOWN } from './calls.ts';

/** A store that consists of one state machine, with the log clock fixed at 0. */
class LoneStore {
  readonly #machine = new StateMachine();
  #index = 0;

  ask(model: string, f: string, value: Json = null, key = 'k') {
    const invocation = { f, key, value };
    const call = callOf(model, invocation);
    if (call === undefined) throw new Error(`model ${model} does not support ${f}`);
    const served = { servedBy: 'n1' };
    if (call.type === 'read') {
      const read = this.#machine.read(call.key, call.of);
      return completionOf(model, invocation, { value: read, applied: true, served });
    }
    const data = encodeStamped({ timeMs: 0, acknowledged: 0, command: call.command });
    const { result } = this.#machine.apply({ index: ++this.#index, data });
    if (result.type === 'refused') throw new Error(result.error);
    return completionOf(model, invocation, { ...result, served });
  }
}

const ok = (value: Json, applied?: boolean): object => ({
  type: 'ok',
  value,
  ...(applied === undefined ? {} : { applied }),
  servedBy: 'n1',
});

test('the client supports every function of each supported model except watch, and rejects others', () => {
  for (const name of MODELS_KNOWN) {
    const isOfIsolation = ['list-append', 'rw-transactions'].includes(name);
    const functions = isOfIsolation ? ['txn'] : (MODELS.get(name)?.functions ?? []);
    expect(functions.length, name).toBeGreaterThan(0);
    // The reference node has no watch API.
    const asked = functions.filter((f) => f !== 'watch');
    for (const f of asked) expect(FUNCTIONS_KNOWN).toContain(f);
  }
  expect(callOf('mutex', { f: 'acquire', key: 'k', value: null })).toBeUndefined();
  expect(callOf('set', { f: 'write', key: 'k', value: 1 })).toBeUndefined();
});

describe('the client translates state machine results into the results that each model expects', () => {
  test('a register holds any JSON value, null means absent, and a failed CAS completes as not applied', () => {
    const store = new LoneStore();
    expect(store.ask('register', 'read')).toEqual(ok(null));
    expect(store.ask('register', 'write', { a: [1, 'x'] })).toEqual(ok({ a: [1, 'x'] }));
    expect(store.ask('register', 'read')).toEqual(ok({ a: [1, 'x'] }));
    expect(store.ask('cas-register', 'cas', [3, 4])).toEqual(ok([3, 4], false));
    store.ask('register', 'write', null);
    expect(store.ask('cas-register', 'cas', [null, 4])).toEqual(ok([null, 4]));
    expect(store.ask('cas-register', 'read')).toEqual(ok(4));
  });

  test('kv strings are stored unencoded and support append, CAS and delete', () => {
    const store = new LoneStore();
    expect(store.ask('kv', 'append', 'a1 ')).toEqual(ok('a1 '));
    store.ask('kv', 'append', 'a2 ');
    expect(store.ask('kv', 'get')).toEqual(ok('a1 a2 '));
    expect(store.ask('kv', 'cas', ['a1 a2 ', 'c3 '])).toEqual(ok(['a1 a2 ', 'c3 ']));
    expect(store.ask('kv', 'cas', [null, 'c4 '])).toEqual(ok([null, 'c4 '], false));
    expect(store.ask('kv', 'delete')).toEqual(ok(null));
    expect(store.ask('kv', 'get')).toEqual(ok(null));
    expect(callOf('kv', { f: 'put', key: 'k', value: 7 })).toBeUndefined();
  });

  test('a counter starts at 0 and returns the sum of its increments', () => {
    const store = new LoneStore();
    expect(store.ask('counter', 'read')).toEqual(ok(0));
    expect(store.ask('counter', 'incr', -3)).toEqual(ok(-3));
    expect(store.ask('counter', 'add', 5)).toEqual(ok(5));
    expect(store.ask('counter', 'read')).toEqual(ok(2));
  });

  test('a list keeps the order of its elements and a set removes duplicates, for any JSON elements', () => {
    const store = new LoneStore();
    const elements: readonly Json[] = ['a,b', 2, [3, '4'], { x: null }];
    expect(store.ask('append-list', 'read')).toEqual(ok(null));
    for (const each of elements) {
      expect(store.ask('append-list', 'append', each)).toEqual(ok(each));
      expect(store.ask('set', 'add', each, 's')).toEqual(ok(each));
    }
    expect(store.ask('append-list', 'read')).toEqual(ok(elements));
    store.ask('set', 'add', 2, 's');
    const read = store.ask('set', 'read', null, 's');
    expect(read.type === 'ok' && new Set(read.value as readonly Json[])).toEqual(new Set(elements));
  });

  test('dequeue returns the oldest element, or an ordinary null result if the queue is empty', () => {
    const store = new LoneStore();
    store.ask('queue', 'enqueue', 1);
    store.ask('queue', 'enqueue', 'two');
    expect(store.ask('queue', 'dequeue')).toEqual(ok(1));
    expect(store.ask('queue', 'dequeue')).toEqual(ok('two'));
    expect(store.ask('queue', 'dequeue')).toEqual(ok(null));
  });

  test('acquiring a lock returns an increasing token, and a denied lock operation is not applied', () => {
    const store = new LoneStore();
    const first = store.ask('lease-lock', 'acquire', 500);
    const token = first.type === 'ok' ? first.value : null;
    expect(token).toEqual(expect.any(Number));
    expect(store.ask('lease-lock', 'acquire', null)).toEqual(ok(null, false));
    expect(store.ask('lease-lock', 'renew', [token, null])).toEqual(ok([token, null]));
    expect(store.ask('lease-lock', 'renew', [0, 5])).toEqual(ok([0, 5], false));
    expect(store.ask('lease-lock', 'release', token)).toEqual(ok(token));
    expect(store.ask('lease-lock', 'release', token)).toEqual(ok(token, false));
    const second = store.ask('lease-lock', 'acquire', 500);
    expect(second.type === 'ok' && Number(second.value)).toBeGreaterThan(Number(token));
  });

  test('a lock without expiry gets a TTL of 24 hours', () => {
    const call = callOf('lease-lock', { f: 'acquire', key: 'k', value: null });
    expect(call).toMatchObject({ command: { ttlMs: 24 * 3600 * 1000 } });
  });

  test('a transaction is atomic, reads its own writes, and does not affect other key groups', () => {
    const store = new LoneStore();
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
    expect(store.ask('txn-kv', 'txn', change)).toEqual(ok(done));
    expect(store.ask('txn-kv', 'txn', change)).toEqual(ok(change, false));
    expect(store.ask('txn-kv', 'txn', change, 'other')).toEqual(ok(done));
    const micros: Json = [
      ['r', 'a', null],
      ['w', 'a', 2],
    ];
    expect(store.ask('multi-register', 'txn', micros)).toEqual(
      ok([
        ['r', 'a', 1],
        ['w', 'a', 2],
      ]),
    );
  });
});
