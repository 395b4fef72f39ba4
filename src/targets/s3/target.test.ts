import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { readEndpointVariable } from '../endpoints/url.ts';
import { makeS3Target } from './index.ts';
import { findElements, findText } from './xml.ts';
import {
  errorResponse,
  MOCK_LOGIN,
  type MockOptions,
  type MockRequest,
  type MockResponse,
  MockS3Store,
} from './testing/mock-store.ts';

const TIMEOUT_NS = 60 * SECOND;
const AWS_VARIABLES = [
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'AWS_REGION',
  'AWS_DEFAULT_REGION',
  'AWS_CA_BUNDLE',
];

beforeEach(() => AWS_VARIABLES.forEach((name) => vi.stubEnv(name, undefined)));
afterEach(() => vi.unstubAllEnvs());

async function startStore(options: MockOptions = {}): Promise<MockS3Store> {
  const store = await MockS3Store.start(options);
  onTestFinished(() => store[Symbol.asyncDispose]());
  return store;
}

/** Configures the target as a run does. Without a URL in the variable, Gong has started the node. */
function configure(url: string, given: Record<string, string> = {}, isRunning = true) {
  vi.stubEnv('S3_TEST_URL', url);
  const target = makeS3Target();
  const listed = [readEndpointVariable('S3_TEST_URL')];
  const urls = isRunning ? (target.acceptEndpoints?.(listed, given).urls ?? []) : [url];
  const attached = target.attach?.({ settings: target.resolveSettings(given) } as never);
  const options = { readMode: 'default', model: 'cas-register', inSessions: false };
  const client = target.connect(urls[0] ?? '', options);
  onTestFinished(() => client[Symbol.asyncDispose]());
  const request = { endpoints: urls, explicitSettings: given, readMode: '', timeoutNs: TIMEOUT_NS };
  return {
    target,
    urls,
    attached,
    invoke: (f: string, key: string, value: Json = null) =>
      client.invoke({ f, key, value }, TIMEOUT_NS),
    checkAccess: async () => target.readServerSettings?.(request),
    remove: async (prefix: string) =>
      target.footprint?.removeKeys?.({ urls, timeoutNs: TIMEOUT_NS }, prefix),
  };
}

const isConditional = ({ headers }: MockRequest): boolean =>
  'if-match' in headers || 'if-none-match' in headers;

describe.each([false, true])('with opaque ETags: %s', (hasOpaqueEtags) => {
  test('registers are read, written, compared and deleted below the folder', async () => {
    const store = await startStore({ hasOpaqueEtags });
    const { invoke } = configure(store.formatUrl('/my%20runs?region=eu-1'));
    const key = 'a b+ü';
    const steps: readonly (readonly [string, Json, object])[] = [
      ['read', null, { value: null }],
      ['cas', [1, 2], { value: [1, 2], applied: false }],
      ['cas', [null, 1], { value: [null, 1] }],
      ['cas', [null, 2], { value: [null, 2], applied: false }],
      ['cas', [3, 2], { value: [3, 2], applied: false }],
      ['cas', [1, 'é'], { value: [1, 'é'] }],
      ['read', null, { value: 'é' }],
      ['delete', null, { value: null }],
      ['cas', ['é', 4], { value: ['é', 4], applied: false }],
      ['write', 5, { value: 5 }],
      ['read', null, { value: 5 }],
    ];
    for (const [f, value, result] of steps)
      expect(await invoke(f, key, value)).toEqual({ type: 'ok', ...result });
    expect([...store.objects.keys()]).toEqual(['my runs/a b+ü']);
    expect(store.requests[0]?.headers.authorization).toContain('/eu-1/s3/');
  });

  test('every condition reaches the store, so one that ignores it is caught', async () => {
    const store = await startStore({
      hasOpaqueEtags,
      intercept: (request, serve) => serve({ ...request, headers: {} }),
    });
    const { invoke } = configure(store.formatUrl());
    for (const [key, value] of [
      ['absent before any write', [1, 2]],
      ['k', [1, 2]],
      ['k', [7, 3]],
      ['k', [null, 4]],
    ] as const)
      expect(await invoke('cas', key, value)).toEqual({ type: 'ok', value });
    const sent = store.requests.filter(isConditional).map(({ headers }) => headers);
    expect(sent.map((one) => one['if-none-match'] ?? one['if-match']?.length)).toEqual([
      34,
      34,
      34,
      '*',
    ]);
  });
});

test('a cas takes one request once the ETags are known to be digests', async () => {
  const store = await startStore();
  const { invoke } = configure(store.formatUrl());
  await invoke('write', 'k', 1);
  await invoke('cas', 'k', [1, 2]);
  expect(store.requests.map(({ method }) => method)).toEqual(['PUT', 'PUT']);
});

test('a new opaque ETag of the expected value is no observed mismatch', async () => {
  const store = await startStore({ hasOpaqueEtags: true });
  const { invoke } = configure(store.formatUrl());
  await invoke('write', 'k', 1);
  const intercept: MockOptions['intercept'] = (request, serve) => {
    if (isConditional(request)) store.write('k', '1');
    return serve();
  };
  store.options = { hasOpaqueEtags: true, intercept };
  expect(await invoke('cas', 'k', [1, 2])).toMatchObject({ type: 'fail' });
});

test.each<[string, MockResponse | undefined, object]>([
  ['409', errorResponse(409, 'ConditionalRequestConflict'), { type: 'fail' }],
  ['412', errorResponse(412, 'PreconditionFailed'), { type: 'ok', applied: false }],
  [
    '500',
    errorResponse(500, 'InternalError'),
    { type: 'info', error: '500 InternalError: refused' },
  ],
  ['503', errorResponse(503, 'SlowDown'), { type: 'info', error: '503 SlowDown: refused' }],
  ['403', errorResponse(403, 'AccessDenied'), { type: 'fail' }],
  ['429', errorResponse(429, 'TooManyRequests'), { type: 'info' }],
  ['502 of a proxy', { status: 502, body: '<html>' }, { type: 'info', error: '502' }],
  ['404 for the bucket', errorResponse(404, 'NoSuchBucket'), { type: 'fail' }],
  ['a lost response', undefined, { type: 'info' }],
])('a cas that gets %s has its outcome, and is not repeated', async (_, response, outcome) => {
  const store = await startStore();
  const { invoke } = configure(store.formatUrl());
  await invoke('write', 'k', 1);
  store.options = { intercept: () => response };
  expect(await invoke('cas', 'k', [1, 2])).toMatchObject(outcome);
  expect(await invoke('cas', 'k', [null, 2])).toMatchObject(outcome);
  expect(store.requests).toHaveLength(3);
  // Only a condition can turn an error into an observation.
  const type = response?.status === 412 ? 'fail' : Reflect.get(outcome, 'type');
  for (const f of ['write', 'delete', 'read', 'upload', 'list'])
    expect(await invoke(f, 'k', 3)).toMatchObject({ type });
});

test.each([
  ['the text null', { status: 200, body: 'null' }, { type: 'ok', value: 'null' }],
  ['an empty object', { status: 200, body: '' }, { type: 'ok', value: '' }],
  ['a 404 without a code', { status: 404 }, { type: 'fail' }],
])('a read of %s is no absent key', async (_, response, completion) => {
  const store = await startStore({ intercept: () => response });
  expect(await configure(store.formatUrl()).invoke('read', 'k')).toMatchObject(completion);
});

describe('a store without conditional writes', () => {
  test.each([errorResponse(501, 'NotImplemented'), errorResponse(400, 'InvalidRequest')])(
    'is reported as lacking them after status $status',
    async (rejection) => {
      const store = await startStore({
        intercept: (request, serve) => (isConditional(request) ? rejection : serve()),
      });
      const { invoke } = configure(store.formatUrl());
      await invoke('write', 'k', 1);
      await expect(invoke('cas', 'k', [1, 2])).rejects.toThrow(
        'the store lacks conditional writes with If-Match',
      );
    },
  );

  test('is not assumed if every write is invalid, or if the condition has worked', async () => {
    const store = await startStore({ intercept: () => errorResponse(400, 'InvalidRequest') });
    const { invoke } = configure(store.formatUrl());
    expect(await invoke('cas', 'k', [null, 1])).toMatchObject({ type: 'fail' });
    store.options = {};
    await invoke('cas', 'k', [null, 1]);
    store.options = { intercept: () => errorResponse(501, 'NotImplemented') };
    expect(await invoke('cas', 'k', [null, 1])).toMatchObject({ type: 'fail' });
  });

  test('gets only the conditions that s3.conditions names', async () => {
    const store = await startStore();
    const { invoke, target } = configure(store.formatUrl(), { 's3.conditions': 'if-none-match' });
    expect(await invoke('cas', 'k', [null, 1])).toMatchObject({ type: 'ok' });
    expect(await invoke('cas', 'k', [1, 2])).toMatchObject({ type: 'fail' });
    expect(store.requests).toHaveLength(1);
    const settings = target.resolveSettings({ 's3.conditions': 'none' });
    expect(target.promises({ readMode: '', settings }).models).toEqual(['register', 'listing']);
  });
});

describe('a listing', () => {
  test('joins its pages, and has only the objects of its key', async () => {
    const store = await startStore();
    const { invoke } = configure(store.formatUrl('/a%26b'), { 's3.pageSize': '2' });
    for (const name of [0, 1, 2, 10, 11]) await invoke('upload', 'k1', name);
    await invoke('upload', 'k10', 5);
    store.write('a&b/k1/01', '');
    const value = [0, 'a&b/k1/01', 1, 10, 11, 2];
    expect(await invoke('list', 'k1')).toEqual({ type: 'ok', value });
    expect(store.requests.filter(({ method }) => method === 'GET')).toHaveLength(3);
  });

  test.each<[string, (body: string, isFirst: boolean) => string]>([
    ['a page is cut short', (body, isFirst) => (isFirst ? body : body.slice(0, -5))],
    ['a page names no successor', (body) => body.replaceAll('NextContinuationToken', 'Other')],
    ['the pages form a loop', (body) => body.replace(/Token>[^<]+/, 'Token>YQ==')],
  ])('fails if %s', async (_, change) => {
    const store = await startStore();
    const { invoke } = configure(store.formatUrl(), { 's3.pageSize': '1' });
    for (const name of [0, 1, 2]) await invoke('upload', 'k', name);
    store.options = {
      intercept: ({ query }, serve) => ({
        status: 200,
        body: change(serve().body ?? '', !query.has('continuation-token')),
      }),
    };
    expect(await invoke('list', 'k')).toMatchObject({ type: 'fail' });
  });

  test('may use any form of XML text', () => {
    const xml = '<A x="1"><Keys/><Key>&amp;lt;&#43;&#xFC;<![CDATA[&lt;]]></Key><Key /></A>';
    expect(findText(xml, 'Key')).toBe('&lt;+ü&lt;');
    expect(findElements(xml, 'Key')).toHaveLength(2);
  });
});

test.each(['gong-/../theirs', '..', 'a/./b', ''])('the key %j is never sent', async (key) => {
  const store = await startStore();
  await expect(configure(store.formatUrl()).invoke('write', key, 1)).rejects.toMatchObject({
    code: 'GONG-E924',
  });
  expect(store.requests).toEqual([]);
});

describe('the endpoint', () => {
  test('may take its login and region from the AWS variables, and its bucket from a setting', async () => {
    const store = await startStore({ login: { ...MOCK_LOGIN, sessionToken: 'the/token' } });
    vi.stubEnv('AWS_ACCESS_KEY_ID', MOCK_LOGIN.accessKeyId);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', MOCK_LOGIN.secretAccessKey);
    vi.stubEnv('AWS_SESSION_TOKEN', 'the/token');
    vi.stubEnv('AWS_REGION', 'ap-1');
    const { invoke, urls } = configure(store.origin, { 's3.bucket': 'data' });
    expect(await invoke('write', 'k', 1)).toMatchObject({ type: 'ok' });
    expect(store.requests[0]?.headers.authorization).toContain('/ap-1/s3/');
    expect(urls).toEqual([`${store.origin}/data#env:S3_TEST_URL`]);
    store.options = {};
    const refusal = JSON.stringify(await invoke('write', 'k', 2));
    expect(refusal).toContain('403 SignatureDoesNotMatch');
    expect(refusal).not.toMatch(/AKIA|the\/token/);
  });

  test.each([
    ['s3://bucket/folder', 'is not an HTTP URL'],
    ['http://127.0.0.1:1', 'names no bucket'],
    ['http://127.0.0.1:1/a%20b', 'has an invalid bucket name'],
    ['http://127.0.0.1:1/data/../other', 'a folder . or ..'],
    ['http://KEY@127.0.0.1:1/data', 'has an incomplete login'],
    ['http://127.0.0.1:1/data?region=a/b', 'has an invalid region'],
    ['http://127.0.0.1:1/data?regoin=a', 'does not support: regoin'],
    ['http://127.0.0.1:1/data?addressing=virtual', 'cannot have addressing=virtual'],
  ])('%s is refused', (url, problem) => {
    expect(() => configure(url)).toThrow(problem);
  });

  test('must name the same bucket as the others', () => {
    const urls = ['http://127.0.0.1:1/data', 'http://127.0.0.1:2/other'];
    expect(() => makeS3Target().acceptEndpoints?.(urls, {})).toThrow('names another bucket');
  });

  test.each<[string, (store: MockS3Store) => string, RegExp]>([
    ['another bucket', (store) => store.formatUrl('2'), /create the bucket/],
    ['a wrong secret', (store) => store.formatUrl().replace('mock', 'x'), /check the access key/],
    ['no login', (store) => `${store.origin}/data`, /AWS_ACCESS_KEY_ID/],
  ])('with %s is refused at once, and nothing is created', async (_, toUrl, fix) => {
    const store = await startStore();
    const { checkAccess, target, urls } = configure(toUrl(store));
    await expect(checkAccess()).rejects.toMatchObject({
      code: 'GONG-E923',
      fix: expect.stringMatching(fix),
    });
    expect(await target.probe(urls[0] ?? '', TIMEOUT_NS)).toHaveProperty('failure');
    expect(store.requests.map(({ method }) => method)).toEqual(['GET', 'GET']);
  });
});

test('on a node that Gong starts, the probe creates the bucket once, with the test login', async () => {
  let hasBucket = false;
  const store = await startStore({
    login: { accessKeyId: 'gong-test', secretAccessKey: 'gong-test-secret' },
    intercept({ method, object }, serve) {
      hasBucket ||= method === 'PUT' && object === '';
      return hasBucket ? serve() : errorResponse(404, 'NoSuchBucket');
    },
  });
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'of a real account');
  const { target, attached } = configure(store.origin, { 's3.bucket': 'data' }, false);
  const findVanished = defined(attached?.watchData?.(), 'no watch');
  expect(await target.probe(store.origin, TIMEOUT_NS)).toEqual({});
  expect(findVanished()).toBeUndefined();
  hasBucket = false;
  expect(await target.probe(store.origin, TIMEOUT_NS)).toHaveProperty('failure');
  expect(findVanished()).toBe('the bucket data');
});

describe('the removal of keys', () => {
  const FOREIGN = ['f/gong-other', 'f/theirs', 'gong-run-k0'];
  async function fillStore(options: MockOptions, count = 3) {
    const store = await startStore(options);
    for (const name of FOREIGN) store.write(name, 'theirs');
    for (let i = 0; i < 2 * count; i++) store.write(`f/gong-run-<k&${i % count}`, String(i));
    return { store, remove: () => configure(store.formatUrl('/f')).remove('gong-run-') };
  }
  const refuse =
    (matches: (request: MockRequest) => boolean, error: MockResponse): MockOptions['intercept'] =>
    (request, serve) =>
      matches(request) ? error : serve();
  const listsVersions = ({ query }: MockRequest): boolean => query.has('versions');
  const [denied, lacking] = [
    errorResponse(403, 'AccessDenied'),
    errorResponse(501, 'NotImplemented'),
  ];

  test.each<[string, MockOptions, number]>([
    ['with old versions on several pages', { keepsVersions: true }, 1100],
    ['without a listing of versions', { intercept: refuse(listsVersions, lacking) }, 3],
    ['without the right to list versions', { intercept: refuse(listsVersions, denied) }, 3],
    [
      'without batches',
      { keepsVersions: true, intercept: refuse(({ method }) => method === 'POST', lacking) },
      3,
    ],
    [
      'that ignores the prefix',
      {
        intercept(request, serve) {
          request.query.delete('prefix');
          return serve();
        },
      },
      3,
    ],
  ])('leaves only the foreign objects in a store %s', async (_, options, count) => {
    const { store, remove } = await fillStore(options, count);
    expect(await remove()).toBe(count);
    expect([...store.objects.keys()]).toEqual(FOREIGN);
  });

  test('reports objects that outlast their acknowledged deletion', async () => {
    const ignored = { status: 200, body: '<DeleteResult></DeleteResult>' };
    const intercept = refuse(({ method }) => method === 'POST', ignored);
    const { remove } = await fillStore({ intercept });
    await expect(remove()).rejects.toThrow(/still lists 3 objects/);
  });

  test('reports old versions that it cannot list, also when it is repeated', async () => {
    const options = { keepsVersions: true, intercept: refuse(listsVersions, denied) };
    const { remove } = await fillStore(options);
    await expect(remove()).rejects.toThrow(/removed 3 objects.*old versions, which remain/);
    await expect(remove()).rejects.toThrow(/old versions, which may remain/);
  });

  test('reports old versions that it cannot delete', async () => {
    const locked = { status: 200, body: `<DeleteResult>${denied.body}</DeleteResult>` };
    const intercept = refuse(({ body }) => body.includes('<VersionId>'), locked);
    const { remove } = await fillStore({ keepsVersions: true, intercept });
    await expect(remove()).rejects.toThrow(/up to 9 old versions remain \(AccessDenied/);
  });
});
