import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDirectory, gong } from '../../dev/acceptance/gong.ts';
import { errorResponse, MOCK_LOGIN, type MockOptions, MockS3Store } from './testing/mock-store.ts';

const FOREIGN = ['runs/theirs', 'runs/gong-settings-1', 'gong-my9x691e63ce90-k0'];
const OWN_NAME_PATTERN = /^runs\/gong-[\da-z]{14}-/;
const S3 = '--target s3 --endpoints env:S3_URL --operation-timeout 30s';
const SECRETS = [...Object.values(MOCK_LOGIN), encodeURIComponent(MOCK_LOGIN.secretAccessKey)];

async function setUp(options: MockOptions = {}) {
  const directory = await createTempDirectory();
  const store = await MockS3Store.start({ keepsVersions: true, ...options });
  onTestFinished(async () => {
    await store[Symbol.asyncDispose]();
    await directory[Symbol.asyncDispose]();
  });
  const foreign = new Map(FOREIGN.map((name) => [name, [store.write(name, 'theirs')]]));
  /** Runs a command, and checks what must hold for each: the limit, the prefix and the secrets. */
  async function perform(command: string, limit: number) {
    store.requests.length = store.bytes = 0;
    const env = { S3_URL: store.formatUrl('/runs') };
    const args = `${command} --request-limit ${limit},1MiB`.split(' ');
    const ended = await gong(args, { id: `s3-${process.pid}`, cwd: directory.path, env });
    const output = `${ended.stdout}${ended.stderr}`;
    expect(store.requests.length, output).toBeLessThanOrEqual(limit);
    expect(store.bytes).toBeLessThanOrEqual(2 ** 20);
    for (const { method, object, query } of store.requests)
      if (method !== 'POST' && !(method === 'GET' && object === 'runs/gong-probe'))
        expect(object || query.get('prefix')).toMatch(OWN_NAME_PATTERN);
    for (const [name, versions] of foreign) expect(store.objects.get(name)).toEqual(versions);
    const files = readdirSync(directory.path, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(path.join(parentPath, name), 'utf8'));
    const isExposed = (secret: string) => [output, ...files].some((text) => text.includes(secret));
    expect(SECRETS.filter(isExposed)).toEqual([]);
    return { ...ended, output };
  }
  return { store, perform, directory: directory.path };
}

test.each([
  ['run', `${S3} --workload register,listing --duration 10m`, 4000, 0, /stopped at.*request limit/],
  ['stale', `${S3} --duration 10m`, 500, 0, /stopped at.*request limit/],
  ['hunt', `${S3} --rate 100/s --budget 10m`, 1600, 0, /\d trials .*ended by --request-limit/],
  ['bench', '--target s3 --endpoints env:S3_URL --keys 20 --workers 2', 1500, 64, /GONG-E921/],
])(
  'gong %s states and keeps the request limit, and gong remove-keys removes only its objects',
  async (name, flags, limit, exit, pattern) => {
    const { store, perform } = await setUp();
    const { code, output } = await perform(`${name} ${flags}`, limit);
    expect(output).toContain(`${limit.toLocaleString('en-US')} requests and 1 MiB`);
    expect(output).toMatch(pattern);
    expect(code, output).toBe(exit);
    expect(store.requests.length).toBeGreaterThan(0.45 * limit);
    const removal = await perform('remove-keys results', 100);
    expect(removal.code, removal.output).toBe(0);
    expect([...store.objects.keys()]).toEqual(FOREIGN);
  },
);

test('a target file with the built-in client has the limit too, and its objects are removable', async () => {
  const { store, perform, directory } = await setUp();
  const members = "client: { builtIn: 's3' }, promises: () => ({ consistency: 'linearizable' })";
  writeFileSync(path.join(directory, 's3.ts'), `export const target = { ${members} };`);
  const run = await perform(`run ${S3.replace('s3', './s3.ts')} --duration 10m --no-html`, 1000);
  expect(run.code, run.output).toBe(0);
  expect(run.output).toMatch(/gong remove-keys \S+ --target \.\/s3\.ts/);
  const removal = 'remove-keys results --target ./s3.ts';
  expect(await perform(removal, 2)).toMatchObject({ code: 64 });
  expect(await perform(removal, 10)).toMatchObject({ code: 0 });
  expect([...store.objects.keys()]).toEqual(FOREIGN);
});

test('a store that rejects conditions lacks them, and one that ignores them violates', async () => {
  const { store, perform } = await setUp({
    intercept: ({ headers }, serve) =>
      'if-match' in headers || 'if-none-match' in headers
        ? errorResponse(501, 'NotImplemented', `not for ${MOCK_LOGIN.accessKeyId}`)
        : serve(),
  });
  const run = `run ${S3} --duration 10m --no-html`;
  const lacking = await perform(run, 1000);
  expect(lacking.output).toMatch(/GONG-E925 +the store lacks conditional writes/);
  expect(lacking.code).toBe(64);
  const without = await perform(`${run} --set s3.conditions=none`, 1000);
  expect(without.output).toContain('rw-register');
  expect(without.code, without.output).toBe(0);
  store.options = { intercept: (request, serve) => serve({ ...request, headers: {} }) };
  expect(await perform(run, 1000)).toMatchObject({ code: 1 });
});

test('a store whose pages skip an object fails the workload listing', async () => {
  const { perform } = await setUp({
    intercept({ query }, serve) {
      const response = serve();
      const body = response.body?.replace(/<Contents>.*?<\/Contents>/, '') ?? '';
      return query.has('continuation-token') ? { ...response, body } : response;
    },
  });
  const flags = '--workload listing --set s3.pageSize=5 --duration 10m';
  const { code, output } = await perform(`run ${S3} ${flags}`, 2000);
  expect(output).toContain('LISTINGS WRONG');
  expect(code).toBe(1);
});
