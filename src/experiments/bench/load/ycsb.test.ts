import { defined } from '../../../lib/assert.ts';
import { expect, test } from 'vitest';
import type { Client, Invocation } from '../../../contracts/client.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { YCSB_WORKLOADS, YcsbKeySpace } from './ycsb.ts';

const DATA = { keys: 1000, distribution: 'zipfian', valueBytes: 8 } as const;
const OPERATIONS = 4000;
const workloadOf = (name: string) => defined(YCSB_WORKLOADS.get(name), name);
const numberOf = ({ key = '' }: Invocation): number => Number(key.slice('bench-'.length));

/** Performs a workload, and returns the requests that the store received. */
async function perform(name: string, space = new YcsbKeySpace(DATA)) {
  const requests: Invocation[] = [];
  const store: Client = {
    invoke: async (invocation) => (requests.push(invocation), { type: 'ok', value: null }),
    [Symbol.asyncDispose]: async () => {},
  };
  const [client, draw] = [space.wrapClient(store), space.createSampler(workloadOf(name))];
  const random = makeRandom(name);
  for (let i = 0; i < OPERATIONS; i++) await client.invoke(draw(random), 1e9);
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
  const space = new YcsbKeySpace(DATA);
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
  const draw = new YcsbKeySpace(DATA).createSampler(workloadOf('ycsb-d'));
  const random = makeRandom(1);
  const reads = Array.from({ length: OPERATIONS }, () => draw(random)).filter(
    ({ f }) => f === 'read',
  );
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
  const client = new YcsbKeySpace(DATA).wrapClient({
    invoke: async () => ({ type: 'ok', value }),
    [Symbol.asyncDispose]: async () => {},
  });
  expect(await client.invoke({ f: 'scan', key: 'bench-1', value: 5 }, 1e9)).toMatchObject({ type });
});
