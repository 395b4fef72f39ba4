import { defined } from '../../../lib/assert.ts';
import { expect, test } from 'vitest';
import type { Client, Invocation } from '../../../contracts/client.ts';
import { OperationStream } from './operations.ts';
import { ReadVerifier } from './read-verifier.ts';
import { YCSB_WORKLOADS, YcsbKeySpace } from './mix.ts';

const DATA = { keys: 1000, distribution: 'zipfian', valueBytes: 8 } as const;
const OPERATIONS = 4000;
const workloadOf = (name: string) => defined(YCSB_WORKLOADS.get(name), name);
const numberOf = ({ key = '' }: Invocation): number => Number(key.slice('bench-'.length));

/** Without a YCSB operation in its stream, the key names are not hashed. */
function createSpace(
  worker = { index: 0, count: 1 },
  verifier = new ReadVerifier({ valueBytes: 8 }, []),
) {
  return new YcsbKeySpace(new OperationStream(DATA, [], '1'), verifier, worker);
}

/** Performs a workload, and returns the requests that the store received. */
async function perform(name: string, space = createSpace()) {
  const requests: Invocation[] = [];
  const store: Client = {
    invoke: async (invocation) => (requests.push(invocation), { type: 'ok', value: null }),
    [Symbol.asyncDispose]: async () => {},
  };
  const [client, draw] = [space.wrapClient(store), space.createSampler(workloadOf(name))];
  for (let i = 0; i < OPERATIONS; i++) await client.invoke(draw(), 1e9);
  return requests;
}

test.for([
  ['ycsb-a', { read: 0.5, write: 0.5, scan: 0 }],
  ['ycsb-b', { read: 0.95, write: 0.05, scan: 0 }],
  ['ycsb-c', { read: 1, write: 0, scan: 0 }],
  ['ycsb-d', { read: 0.95, write: 0.05, scan: 0 }],
  ['ycsb-e', { read: 0, write: 0.05, scan: 0.95 }],
  ['ycsb-f', { read: 1, write: 0.5, scan: 0 }],
] as const)('%s sends these requests per operation: %j', async ([name, shares]) => {
  const requests = await perform(name);
  for (const [type, share] of Object.entries(shares)) {
    const found = requests.filter(({ f }) => f === type).length / OPERATIONS;
    expect(Math.abs(found - share), type).toBeLessThan(0.02);
  }
});

test('ycsb-d inserts new keys across measurements, and prefers to read the newest ones', async () => {
  const space = createSpace();
  const requests = [...(await perform('ycsb-d', space)), ...(await perform('ycsb-d', space))];
  let [newest, readsOfNewest] = [DATA.keys - 1, 0];
  for (const request of requests) {
    if (request.f === 'write') newest += 1;
    const key = numberOf(request);
    expect(request.f === 'write' ? key === newest : key <= newest).toBe(true);
    if (request.f === 'read' && numberOf(request) === newest) readsOfNewest += 1;
  }
  expect(readsOfNewest / requests.length).toBeGreaterThan(0.1);
});

test('ycsb-d reads no key whose insert is still in flight', () => {
  const draw = createSpace().createSampler(workloadOf('ycsb-d'));
  const reads = Array.from({ length: OPERATIONS }, () => draw()).filter(({ f }) => f === 'read');
  expect(Math.max(...reads.map(numberOf))).toBe(DATA.keys - 1);
});

test('ycsb-e scans 1 to 100 keys, and ycsb-f writes the key that it has read', async () => {
  const lengths = (await perform('ycsb-e'))
    .filter(({ f }) => f === 'scan')
    .map(({ value }) => Number(value));
  expect([Math.min(...lengths), Math.max(...lengths)]).toEqual([1, 100]);
  const requests = await perform('ycsb-f');
  const preceding = requests.filter((_, i) => requests[i + 1]?.f === 'write');
  const writes = requests.filter(({ f }) => f === 'write');
  expect(preceding).toMatchObject(writes.map(({ key }) => ({ f: 'read', key })));
});

test.for([
  [['a'], 'ok'],
  [[], 'fail'],
  [null, 'fail'],
] as const)('a scan that returns %j counts as %s', async ([value, type]) => {
  const client = createSpace().wrapClient({
    invoke: async () => ({ type: 'ok', value }),
    [Symbol.asyncDispose]: async () => {},
  });
  expect(await client.invoke({ f: 'scan', key: 'bench-1', value: 5 }, 1e9)).toMatchObject({ type });
});

test('the most frequent of 1000 keys gets one operation in 26, as in YCSB', async () => {
  const byKey = Map.groupBy(await perform('ycsb-c'), numberOf);
  const share = Math.max(...Array.from(byKey.values(), ({ length }) => length)) / OPERATIONS;
  expect(Math.abs(share - 1 / 26.47)).toBeLessThan(0.01);
});

test('YCSB keys are inserted in hashed order', () => {
  const operation = {
    name: 'ycsb-a',
    type: 'ycsb',
    model: '',
    readMode: '',
    readShare: 1,
  } as const;
  const numbers = Array.from(new OperationStream(DATA, [operation], '1').initialWrites(), numberOf);
  expect(new Set(numbers).size).toBe(DATA.keys);
  const ascending = numbers.filter((one, i) => one > (numbers[i - 1] ?? 0)).length;
  expect(Math.abs(ascending / DATA.keys - 0.5)).toBeLessThan(0.1);
});

test('two workers insert different keys', async () => {
  const inserted = [];
  for (const index of [0, 1]) {
    const requests = await perform('ycsb-d', createSpace({ index, count: 2 }));
    inserted.push(...requests.filter(({ f }) => f === 'write').map(numberOf));
  }
  expect(new Set(inserted).size).toBe(inserted.length);
});

test('a key whose insert has failed need not have a value', async () => {
  const verifier = new ReadVerifier({ valueBytes: 8 }, []);
  const client = createSpace(undefined, verifier).wrapClient({
    invoke: async () => ({ type: 'info', error: 'timeout' }),
    [Symbol.asyncDispose]: async () => {},
  });
  await client.invoke({ f: 'insert', key: 'k', value: '' }, 1e9);
  expect(
    verifier.prepareCheck({ f: 'read', key: 'k', value: null }, false)?.(null),
  ).toBeUndefined();
});
