import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { isDecodingError } from '../../contracts/damaged-results.ts';
import type { ClientDefinition } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { decodeValue } from '../decode-value.ts';
import { HttpClient } from '../http/http-client.ts';
import { wrapWithContractChecks } from './guarded-target.ts';
import { UserCodeBoundary } from './user-code.ts';

const READ: Invocation = { f: 'read', key: 'k', value: null };

/** Writes 5, and returns the completion of the last of `count` reads. */
async function readAfterWrite(
  model: string,
  count: number,
  read: (i: number) => unknown,
): Promise<Completion | undefined> {
  const isTxn = ['list-append', 'rw-transactions'].includes(model);
  const write = isTxn ? { f: 'txn', value: [['w', 'k', 5]] } : { f: 'write', key: 'k', value: 5 };
  let reads = 0;
  const invoke = async (invocation: Invocation): Promise<unknown> => {
    if (invocation === write) return { type: 'ok', value: write.value };
    const value = await read(reads++);
    return { type: 'ok', value: isTxn ? [['r', 'k', value]] : value };
  };
  const setup = { code: new UserCodeBoundary('./store.ts'), name: 'store' };
  const target = wrapWithContractChecks({ connect: () => ({ invoke }) as ClientDefinition }, setup);
  await using client = target.connect('x:', { readMode: 'default', model, inSessions: false });
  let last = await client.invoke(write, 60 * SECOND);
  for (let i = 0; i < count; i++)
    last = await client.invoke(isTxn ? { f: 'txn', value: [['r', 'k', null]] } : READ, 60 * SECOND);
  return last;
}

const readResults = (model: string, ...results: readonly unknown[]) =>
  readAfterWrite(model, results.length, (i) => results[i]);

test.each<[string, Json, unknown, Json]>([
  ['register', 5, 'torn', 'torn'],
  ['register', 5, '5', '5'],
  ['register', 5, Number.NaN, 'NaN'],
  ['set', [5], 5, ['5']],
  ['append-list', [5], '[5,', ['[5,']],
  ['counter', 5, '\0\0', -999_999_999_999_999],
  ['rw-transactions', 5, true, [['r', 'k', 'true']]],
  ['list-append', [5], [5, '6'], [['r', 'k', [5, '6']]]],
  ['list-append', [5], 5, [['r', 'k', ['5']]]],
])(
  'in the model %s, only a correct read of %j makes the result %o evidence',
  async (model, correct, damaged, value) => {
    expect(await readResults(model, correct, damaged)).toEqual({ type: 'ok', value });
    await expect(readResults(model, damaged)).rejects.toMatchObject({ code: 'GONG-E145' });
  },
);

test.each([
  ['register', null],
  ['counter', 0],
])(
  'the result of an absent key does not show that a client of the model %s decodes correctly',
  async (model, absent) => {
    await expect(readResults(model, absent, '5')).rejects.toMatchObject({ code: 'GONG-E145' });
  },
);

test.each<[string, Json]>([
  ['register', null],
  ['counter', 0],
  ['list-append', [['r', 'k', []]]],
])('in the model %s, an empty result means an absent key', async (model, value) => {
  expect(await readResults(model, '')).toEqual({ type: 'ok', value });
});

test('decodeValue keeps invalid JSON, and finds a nested value', () => {
  expect(['7', '"a"', ' ', '\0\0', '{"a'].map((text) => decodeValue(text))).toEqual([
    7,
    'a',
    null,
    '\0\0',
    '{"a',
  ]);
  const texts = ['{"a":{"b":0}}', '{"a":{}}', '{"a":1}', '{"a":{"b'];
  expect(texts.map((text) => decodeValue(text, 'a', 'b'))).toEqual([0, null, null, '{"a":{"b']);
});

const respond = (body: string, status = 200): string =>
  `HTTP/1.1 ${status} X\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
const WITHOUT_LENGTH = 'HTTP/1.0 200 OK\r\n\r\n';

/** Reads once for each raw HTTP response. */
async function readResponses(
  decode: (body: string) => unknown,
  ...responses: readonly string[]
): Promise<Completion | undefined> {
  const pending = [...responses];
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.end(pending.shift() ?? ''));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return readAfterWrite('register', responses.length, async () => {
    await using http = new HttpClient(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    return decode((await http.request({ method: 'GET', path: '/' }, 60 * SECOND)).body);
  });
}

test.each([
  ['\0\0', '\0\0'],
  ['', null],
])('a successful response %j is evidence even if the client throws on it', async (body, value) => {
  expect(await readResponses(JSON.parse, respond('5'), respond(body))).toEqual({
    type: 'ok',
    value,
  });
});

test.each<[string, (body: string) => unknown, ...string[]]>([
  ['before the first correct read', JSON.parse, respond('torn')],
  ['after an error response', JSON.parse, respond('5'), respond('<html>', 503)],
  [
    'after an intact body',
    (body) => JSON.parse(body === '5' ? body : '{'),
    respond('5'),
    respond('6'),
  ],
  ['after a body that may be cut short', JSON.parse, respond('5'), WITHOUT_LENGTH],
  ['of decodeValue, after such a body', decodeValue, respond('5'), WITHOUT_LENGTH],
])('an exception %s is no evidence', async (_, decode, ...responses) => {
  expect(await readResponses(decode, ...responses)).toMatchObject({ type: 'info' });
});

test('a parse error names the status of an error response, so that it is no sign of damage', async () => {
  const errors = [];
  for (const status of [200, 503]) {
    const completion = await readResponses(JSON.parse, respond('<html>', status));
    errors.push(completion?.type === 'info' && isDecodingError(completion.error));
  }
  expect(errors).toEqual([true, false]);
});

/** Performs transactions with the given results, and returns the last completion. */
async function transact(
  model: string,
  ...exchanges: readonly (readonly [steps: Json, result: unknown])[]
): Promise<Completion | undefined> {
  const results = exchanges.map(([, result]) => result);
  const invoke = async (): Promise<unknown> => ({ type: 'ok', value: results.shift() });
  const setup = { code: new UserCodeBoundary('./store.ts'), name: 'store' };
  const target = wrapWithContractChecks({ connect: () => ({ invoke }) as ClientDefinition }, setup);
  await using client = target.connect('x:', { readMode: 'default', model, inSessions: false });
  const key = model === 'txn-kv' && { key: 'g' };
  let last;
  for (const [value] of exchanges)
    last = await client.invoke({ f: 'txn', ...key, value }, 60 * SECOND);
  return last;
}

describe.each<[string, string, string, Json, Json, Json]>([
  ['rw-transactions', 'w', 'r', 5, '[[', null],
  ['list-append', 'append', 'r', [5], ['[['], []],
  ['txn-kv', 'write', 'read', 5, '[[', null],
])('in the model %s', (model, w, r, correct, damaged, absent) => {
  const [write, read] = [[[w, 'k', 5]], [[r, 'k', null]]];
  const proof = [
    [write, write],
    [read, [[r, 'k', correct]]],
  ] as const;

  test('an undecodable result of a transaction is evidence after a correct one', async () => {
    const readAs = (result: unknown) => transact(model, ...proof, [read, result]);
    expect(await readAs('[[')).toEqual({ type: 'ok', value: [[r, 'k', damaged]] });
    expect(await readAs(null)).toEqual({ type: 'ok', value: [[r, 'k', absent]] });
    expect(await readAs([[r, 'k', Number.NaN]])).toMatchObject({ type: 'ok' });
    expect(await transact(model, ...proof, [write, '[['])).toEqual({
      type: 'info',
      error: 'undecodable result: [[',
    });
  });

  test('the client is to blame for a form of transaction that it has never returned', async () => {
    const mistake = { code: 'GONG-E145' };
    await expect(transact(model, proof[0], [read, '[['])).rejects.toMatchObject(mistake);
    const both = [...read, ...write];
    await expect(transact(model, ...proof, [both, 'OK'])).rejects.toMatchObject(mistake);
    await expect(transact(model, ...proof, [read, []])).rejects.toMatchObject(mistake);
  });
});

test('the empty string is no absent key if a workload has written it', async () => {
  const [write, read] = [[['write', 'k', '']], [['read', 'k', '']]];
  expect(await transact('txn-kv', [write, write], [[['read', 'k', null]], read])).toEqual({
    type: 'ok',
    value: read,
  });
});
