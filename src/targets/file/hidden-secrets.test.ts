import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { TargetDefinition } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { readEndpointVariable } from '../endpoints/url.ts';
import { wrapWithContractChecks } from './guarded-target.ts';
import { UserCodeBoundary } from './user-code.ts';

const PASSWORD = 'tiger-lily';

function wrap(overrides: Partial<TargetDefinition>) {
  const definition: TargetDefinition = {
    functions: ['read'],
    promises: () => ({ consistency: 'linearizable' }),
    probe: async () => ({}),
    connect: () => ({ invoke: async () => ({ type: 'ok', value: null }) }),
    ...overrides,
  };
  const code = new UserCodeBoundary('./shop.ts');
  return wrapWithContractChecks(definition, { code, name: 'shop' });
}

function endpoint(host: string): string {
  vi.stubEnv('SHOP_URL', `kv://app:${PASSWORD}@${host}:7/shop`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return readEndpointVariable('SHOP_URL');
}

async function readServedBy(host: string, name: (url: string) => string) {
  const target = wrap({
    connect: (url) => ({ invoke: async () => ({ type: 'ok', value: null, servedBy: name(url) }) }),
  });
  const options = { readMode: 'default', model: 'register', inSessions: false };
  await using client = target.connect(endpoint(host), options);
  return (await client.invoke({ f: 'read', key: 'k', value: null }, 60 * SECOND)).servedBy;
}

test('a URL in servedBy loses its login, and still tells the nodes apart', async () => {
  expect(await readServedBy('east', (url) => url)).toBe('kv://east:7');
  expect(await readServedBy('west', (url) => url)).toBe('kv://west:7');
});

test.each([
  [`east as ${PASSWORD}`, 'east as ***'],
  ['kv://app:a/b@c?d@east:7/0', 'kv://east:7/0'],
  ['app:own-pw@tcp(east:7)/shop', 'tcp(east:7)/shop'],
  ['kv://east/?password=a@b&db=1', 'kv://east/?password=***&db=1'],
  ["host=east password='a b' port=7", 'host=east password=*** port=7'],
  ['riak@10.0.0.1:8087', 'riak@10.0.0.1:8087'],
  ['n2', 'n2'],
])('servedBy %j is recorded as %j', async (name, recorded) => {
  expect(await readServedBy('east', () => name)).toBe(recorded);
});

test('the results of a probe, of admin functions and of a footprint hold no password', async () => {
  const url = endpoint('east');
  const target = wrap({
    probe: async (own) => ({ id: own, leader: own, version: `2.1 at ${own}` }),
    admin: { transferLeadership: async () => ({ type: 'refused', error: `not ${PASSWORD}` }) },
    footprint: { removeKeys: ({ urls }) => Promise.reject(new Error(`${urls.join()} is down`)) },
  });
  expect(await target.probe(url, 60 * SECOND)).toMatchObject({
    id: 'kv://east:7',
    leader: 'kv://east:7',
    version: '2.1 at kv://east:7',
  });
  expect(await target.admin?.transferLeadership?.(url, nodeId('n2'), 60 * SECOND)).toMatchObject({
    error: 'not ***',
  });
  const removal = target.footprint?.removeKeys?.({ urls: [url], timeoutNs: SECOND }, 'gong-');
  await expect(removal).rejects.toThrow(/^\*\*\* is down$/);
});
