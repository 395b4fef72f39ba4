import { expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { toStoreCall, responseToCompletion } from '../../raft/client/calls.ts';
import { defined } from '../../lib/assert.ts';
import type { JsonObject } from '../responses.ts';
import {
  SUPPORTED_FUNCTIONS,
  type GatewayRequest,
  SUPPORTED_MODELS,
  toGatewayRequest,
} from './requests.ts';

function requestFor(model: string, f: string, value: Json = null): GatewayRequest {
  const call = defined(toStoreCall(model, { f, key: 'k', value }), `${model} supports ${f}`);
  return defined(toGatewayRequest(model, call, { isSerializable: false }), `etcd supports ${f}`);
}

/** Decodes the base64 keys and values in a request body. */
function decodeBase64Fields(value: unknown): unknown {
  const text = JSON.stringify(value, (name, item: unknown) =>
    ['key', 'value', 'range_end'].includes(name) && typeof item === 'string'
      ? Buffer.from(item, 'base64').toString()
      : item,
  );
  return JSON.parse(text);
}

function describeRequest(model: string, f: string, value: Json = null): unknown {
  const { path, body } = requestFor(model, f, value);
  return [path, decodeBase64Fields(body('77'))];
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Returns the value that the history records for an etcd response. */
function recordedValue(model: string, f: string, value: Json, response: JsonObject): unknown {
  const parsed = defined(
    requestFor(model, f, value).parseResponse(response),
    'the response can be parsed',
  );
  const { value: found, applied } = responseToCompletion(
    model,
    { f, key: 'k', value },
    { ...parsed, served: {} },
  ) as { value: Json; applied?: boolean };
  return applied === undefined ? found : [found, applied];
}

test('a register maps to a key, and a compare-and-set to one transaction', () => {
  expect(describeRequest('cas-register', 'read')).toEqual(['/v3/kv/range', { key: 'k' }]);
  expect(describeRequest('cas-register', 'write', 5)).toEqual([
    '/v3/kv/put',
    { key: 'k', value: '5' },
  ]);
  expect(describeRequest('cas-register', 'write')).toEqual(['/v3/kv/deleterange', { key: 'k' }]);
  expect(describeRequest('cas-register', 'cas', [5, 6])).toEqual([
    '/v3/kv/txn',
    {
      compare: [{ key: 'k', target: 'VALUE', result: 'EQUAL', value: '5' }],
      success: [{ request_put: { key: 'k', value: '6' } }],
    },
  ]);
  expect(describeRequest('cas-register', 'cas', [null, 6])).toMatchObject([
    '/v3/kv/txn',
    { compare: [{ key: 'k', target: 'VERSION', result: 'EQUAL', version: '0' }] },
  ]);
});

test('fields that etcd omits from a response are read as absent, false or 0', () => {
  expect(recordedValue('cas-register', 'read', null, {})).toBeNull();
  expect(recordedValue('cas-register', 'read', null, { kvs: [{ value: base64('5') }] })).toBe(5);
  expect(recordedValue('cas-register', 'cas', [5, 6], {})).toEqual([[5, 6], false]);
  expect(recordedValue('cas-register', 'cas', [5, 6], { succeeded: true })).toEqual([5, 6]);
  expect(recordedValue('counter', 'read', null, {})).toBe(0);
  expect(recordedValue('set', 'read', null, {})).toEqual([]);
  expect(recordedValue('append-list', 'read', null, {})).toBeNull();
});

test('serializable reads set the serializable flag, also within transactions', () => {
  const options = { isSerializable: true };
  const read = defined(toStoreCall('register', { f: 'read', key: 'k', value: null }), 'known');
  const txn = defined(
    toStoreCall('txn-kv', { f: 'txn', key: 'k', value: [['read', 'a', null]] }),
    '',
  );
  expect(toGatewayRequest('register', read, options)?.body()).toMatchObject({ serializable: true });
  expect(toGatewayRequest('txn-kv', txn, options)?.body()).toMatchObject({
    success: [{ request_range: { serializable: true } }],
  });
});

test('each list element is a separate key, ordered by create revision', () => {
  expect(describeRequest('append-list', 'append', 3)).toEqual([
    '/v3/kv/put',
    { key: expect.stringMatching(/^k\/.{36}$/) as unknown, value: '3,' },
  ]);
  expect(describeRequest('append-list', 'append', 3)).not.toEqual(
    describeRequest('append-list', 'append', 3),
  );
  expect(describeRequest('append-list', 'read')).toEqual([
    '/v3/kv/range',
    { key: 'k/', range_end: 'k0', sort_order: 'ASCEND', sort_target: 'CREATE' },
  ]);
  const kvs = ['3,', '1,', '3,'].map((value) => ({ value: base64(value) }));
  expect(recordedValue('append-list', 'read', null, { kvs })).toEqual([3, 1, 3]);
});

test('each set element is a key named after the element', () => {
  expect(describeRequest('set', 'add', 3)).toEqual(['/v3/kv/put', { key: 'k/3', value: '3' }]);
  const kvs = [{ value: base64('3') }, { value: base64('"x"') }];
  expect(recordedValue('set', 'read', null, { kvs })).toEqual([3, 'x']);
});

test("a counter's value is its key's version times the step", () => {
  const found = { kvs: [{ value: base64('-3'), version: '4' }] };
  expect(recordedValue('counter', 'read', null, found)).toBe(-12);
  const done = [{ response_put: {} }, { response_range: found }];
  expect(recordedValue('counter', 'incr', -3, { succeeded: true, responses: done })).toBe(-12);
  const first = [{ response_txn: { succeeded: true, responses: done } }];
  expect(recordedValue('counter', 'incr', -3, { responses: first })).toBe(-12);
  // An increment with a different step writes nothing.
  const { parseResponse } = requestFor('counter', 'incr', 5);
  expect(parseResponse({ responses: [{ response_txn: {} }] })).toBeUndefined();
});

test('a lock is a key with a lease, and its token is the create revision', () => {
  expect(requestFor('lease-lock', 'acquire', 1_200).leaseSeconds).toBe(2);
  expect(requestFor('lease-lock', 'acquire', null).leaseSeconds).toBeUndefined();
  expect(describeRequest('lease-lock', 'acquire', 1_200)).toMatchObject([
    '/v3/kv/txn',
    { success: [{ request_put: { lease: '77' } }] },
  ]);
  expect(describeRequest('lease-lock', 'renew', [9, 1_200])).toMatchObject([
    '/v3/kv/txn',
    {
      compare: [{ target: 'CREATE', result: 'EQUAL', create_revision: '9' }],
      success: [{ request_put: { lease: '77' } }],
    },
  ]);
  expect(describeRequest('lease-lock', 'release', 9)).toMatchObject([
    '/v3/kv/txn',
    { compare: [{ create_revision: '9' }], success: [{ request_delete_range: { key: 'k' } }] },
  ]);
  const got = { succeeded: true, header: { revision: '9' } };
  expect(recordedValue('lease-lock', 'acquire', null, got)).toBe(9);
  expect(recordedValue('lease-lock', 'acquire', null, {})).toEqual([null, false]);
});

test('a transaction compares, reads and writes in one request', () => {
  const setup = [
    ['if', 'a', 1],
    ['read', 'b', null],
    ['write', 'a', 2],
    ['delete', 'b', null],
  ];
  expect(describeRequest('txn-kv', 'txn', setup)).toEqual([
    '/v3/kv/txn',
    {
      compare: [{ key: 'k/a', target: 'VALUE', result: 'EQUAL', value: '1' }],
      success: [
        { request_range: { key: 'k/b' } },
        { request_put: { key: 'k/a', value: '2' } },
        { request_delete_range: { key: 'k/b' } },
      ],
    },
  ]);
  const responses = [
    { response_range: { kvs: [{ value: base64('7') }] } },
    { response_put: {} },
    { response_delete_range: {} },
  ];
  expect(recordedValue('txn-kv', 'txn', setup, { succeeded: true, responses })).toEqual([
    ['if', 'a', 1],
    ['read', 'b', 7],
    ['write', 'a', 2],
    ['delete', 'b', null],
  ]);
  expect(recordedValue('txn-kv', 'txn', setup, {})).toEqual([setup, false]);
});

test('the etcd target does not support operations that need several requests', () => {
  for (const f of ['enqueue', 'dequeue']) {
    const call = defined(toStoreCall('queue', { f, key: 'k', value: 1 }), 'known');
    expect(toGatewayRequest('queue', call, { isSerializable: false })).toBeUndefined();
    expect(SUPPORTED_FUNCTIONS).not.toContain(f);
  }
  expect(SUPPORTED_MODELS).not.toContain('queue');
  expect(SUPPORTED_MODELS).not.toContain('kv');
});
