import { expect, test } from 'vitest';
import { buildSampleRequest } from '../../clusters/launch-request.ts';
import { nodeId } from '../../contracts/names.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { explainError } from '../../lib/failure-message.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';
import { errorResponse, MOCK_BUCKET, MockS3Store } from '../../targets/s3/testing/mock-store.ts';
import { listDrawableFaults } from '../faults/drawable-faults.ts';

const USES = "{ db: { target: 'postgres' }, cache: { target: 'redis' } }";

async function configure(flags: Partial<RunFlags> = {}, uses = USES, members = '') {
  using project = new ScratchProject();
  project.write(
    'store.mjs',
    `export const target = {
      functions: ['read', 'write'], probe: () => ({}), connect: () => ({}),
      promises: () => ({ consistency: 'linearizable' }),
      resolveSettings({ size = '1', ...others }) {
        if (Object.keys(others).length > 0) throw new Error('unknown setting');
        return { bytes: size + '000' };
      },
      launch: ({ node, nodes, settings }) => ({ command: 'node', args: [node, String(nodes.length), settings.bytes] }),
      ${members}
    };`,
  );
  const target = project.write(
    'service.mjs',
    `export const target = {
      nodes: 2, uses: ${uses}, functions: ['read', 'write'], probe: () => ({}), connect: () => ({}),
      promises: () => ({ consistency: 'linearizable' }),
      launch: ({ uses, nodes }) => ({ command: 'node', args: [JSON.stringify([uses, nodes.length])] }),
    };`,
  );
  return await planFlat({ ...DEFAULT_RUN_FLAGS, target, dryRun: true, ...flags });
}

test('an instance receives the URL of each server, and sees only the instances', async () => {
  const { target, nodes, settings } = await configure();
  const sample = buildSampleRequest(
    { dataDir: '/data', settings, clientPort: 7000 },
    nodes,
    target.servers,
  );
  const [uses, count] = JSON.parse(target.launch?.(sample).args[0] ?? '');
  expect([uses.db.url, uses.cache.url, count]).toEqual([
    expect.stringMatching(/^postgres:\/\/gong@127\.0\.0\.1:\d+\/gong$/),
    expect.stringMatching(/^redis:\/\/127\.0\.0\.1:\d+$/),
    2,
  ]);
});

test('the settings of a server decide whether it survives a kill', async () => {
  const survives = async (set: readonly string[]) =>
    (await configure({ set })).target.servers?.list.map(({ survivesKill }) => survivesKill);
  expect(await survives([])).toEqual([true, true]);
  expect(await survives(['cache.server.appendonly=no'])).toEqual([true, false]);
});

test.each([
  'partition:from=db',
  'slow:all-from=cache',
  'reset:response-from=clients',
  'kill:role=db',
])('%s can be planned', async (nemesis) => {
  const { planned: plan } = await configure({ nemesis });
  expect(new Set(plan.map(({ kind, shape }) => `${kind}:${shape}`))).toEqual(new Set([nemesis]));
});

test.each<[Partial<RunFlags>, string, string]>([
  [{}, "{ db: { target: 'postgress' } }", 'GONG-E143'],
  [{}, "{ db: { target: 'redis', init: './schema.sql' } }", 'GONG-E143'],
  [{}, "{ db: { target: 'postgres', init: './missing.sql' } }", 'GONG-E035'],
  [{ nemesis: 'partition:from=queue' }, USES, 'GONG-E803'],
  [{ set: ['db.nonsense=1'] }, USES, 'GONG-E466'],
])('%j with %s is refused', async (flags, uses, code) => {
  expect((await configure(flags, uses).then(() => undefined, explainError))?.code).toBe(code);
});

const USES_FILE = "{ bucket: { target: './store.mjs' } }";

test('the server of a target file has its own nodes, names and settings, and an HTTP address', async () => {
  const flags = { set: ['bucket.size=7'] };
  const { target, nodes, settings } = await configure(flags, USES_FILE, 'nodes: 3');
  const sample = buildSampleRequest(
    { dataDir: '/data', settings, clientPort: 7000 },
    nodes,
    target.servers,
  );
  expect(settings).toEqual({ 'bucket.bytes': '7000' });
  expect(target.launch?.({ ...sample, node: nodeId('bucket-2') }).args).toEqual([
    'n2',
    '3',
    '7000',
  ]);
  const [{ bucket }] = JSON.parse(target.launch?.(sample).args[0] ?? '');
  expect(bucket.urls).toEqual([7004, 7006, 7008].map((port) => `http://127.0.0.1:${port}`));
});

test.each([
  ['', ['kill', 'pause']],
  ["survives: ['pause']", ['pause']],
  ["survives: ['kill:one']", []],
  ["nodes: 3, survives: ['kill:one']", ['kill']],
  ["survives: [], survivesWith: ({ bytes }) => (bytes === '1000' ? ['kill'] : [])", ['kill']],
])('a hunt strikes the server of a file with "%s" by %j', async (members, kinds) => {
  const drawable = listDrawableFaults(await configure({}, USES_FILE, members));
  expect(drawable.filter(({ shape }) => shape === 'role=bucket').map(({ kind }) => kind)).toEqual(
    kinds,
  );
});

test.each<[Partial<RunFlags>, string, string, string]>([
  [{}, "{ bucket: { target: './missing.ts' } }", '', 'GONG-E035'],
  [{}, "{ bucket: { target: './service.mjs' } }", '', 'GONG-E143'],
  [{}, USES_FILE, 'launch: undefined', 'GONG-E143'],
  [{}, USES_FILE, 'nodes: 2, sharesDataDir: true', 'GONG-E143'],
  [{}, USES_FILE, "roles: [{ name: 'disk' }]", 'GONG-E960'],
  [{ set: ['bucket.nonsense=1'] }, USES_FILE, '', 'GONG-E148'],
])('%j with %s and the members "%s" is refused', async (flags, uses, members, code) => {
  const error = await configure(flags, uses, members).then(() => undefined, explainError);
  expect(error?.code).toBe(code);
});

test('a server with the client s3 gets its bucket before the instances start', async () => {
  let hasBucket = false;
  await using store = await MockS3Store.start({
    login: { accessKeyId: 'gong-test', secretAccessKey: 'gong-test-secret' },
    intercept({ method, object }, serve) {
      hasBucket ||= method === 'PUT' && object === '';
      return hasBucket ? serve() : errorResponse(404, 'NoSuchBucket');
    },
  });
  const members = "client: { builtIn: 's3' }, connect: undefined, probe: undefined";
  const flags = { set: [`bucket.s3.bucket=${MOCK_BUCKET}`] };
  const { target, nodes, settings } = await configure(flags, USES_FILE, members);
  const sample = buildSampleRequest(
    { dataDir: '/data', settings, clientPort: 7000 },
    nodes,
    target.servers,
  );
  target.launch?.({ ...sample, node: nodeId('bucket') });
  expect(await target.servers?.isServing('bucket', { url: () => store.origin })).toBe(true);
  expect(hasBucket).toBe(true);
});
