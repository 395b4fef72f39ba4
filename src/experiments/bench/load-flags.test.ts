import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { type BenchConfig, type BenchFlags, readBenchConfig } from './config.ts';
import { YcsbKeySpace } from './load/mix.ts';
import { OperationStream } from './load/operations.ts';
import { ReadVerifier } from './load/read-verifier.ts';
import { EMPTY_COUNTS, makeMeasurement } from './load/testing/figures.ts';
import { describeBenchPlan } from './text.ts';
import { evaluateBenchThresholds } from './thresholds.ts';

vi.setConfig({ testTimeout: 120_000 });

const FLAGS = {
  target: 'etcd',
  cluster: 'local',
  set: [],
  ceiling: true,
  resultsDir: 'results',
  dryRun: true,
};
const read = (flags: Partial<BenchFlags>) => readBenchConfig({ ...FLAGS, ...flags });

async function readFile(content: string | Buffer, flags: Partial<BenchFlags> = {}) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-ycsb-'));
  const workload = join(directory.path, 'orders');
  writeFileSync(workload, content);
  return await read({ workload, ...flags });
}

function draw({ data, operations }: BenchConfig) {
  const space = new YcsbKeySpace(
    new OperationStream(data, operations, '5'),
    new ReadVerifier(data, []),
    { index: 0, count: 1 },
  );
  return Array.from({ length: 40_000 }, space.createSampler(defined(operations[0]?.mix, 'no mix')));
}

test('a mix draws each function with its weight', async () => {
  const config = await read({ operations: 'read=8 + update=5 + insert=4 + scan=2 + rmw=1' });
  const shares = Map.groupBy(draw(config), ({ f }) => f)
    .entries()
    .map(([f, { length }]) => [f, Math.round(length / 2000)]);
  expect(Object.fromEntries(shares)).toEqual({
    read: 8,
    update: 5,
    insert: 4,
    scan: 2,
    'read-modify-write': 1,
  });
});

test.for(['read:70,update:30', 'read+update', 'read:1+read:2', 'read:0+scan:0', 'read:1+cas:1'])(
  '%s is no mix',
  async (operations) => {
    await expect(read({ operations })).rejects.toMatchObject({ code: 'GONG-E310' });
  },
);

test('the keys of a mix without reads are read back', async () => {
  const { data, operations } = await read({ operations: 'insert:1+scan:1' });
  expect(new OperationStream(data, operations, '1').sampleUnreadKeys(5)).toHaveLength(5);
});

test('each key has one of the sizes, and a value of another size is wrong', async () => {
  const config = await read({ operations: 'update', valueSize: '20B,30..31B' });
  const writes = draw(config);
  expect(new Set(writes.map(({ value }) => (value as string).length))).toEqual(
    new Set([20, 30, 31]),
  );
  const verifier = new ReadVerifier(config.data, []);
  for (const write of writes.slice(0, 50)) {
    const check = verifier.prepareCheck({ ...write, f: 'read' }, false);
    expect(check?.(write.value)).toBeUndefined();
    expect(check?.((write.value as string).slice(1))).toContain('never written');
  }
});

test('a hotspot gives a fifth of the keys four fifths of the operations', async () => {
  const writes = draw(await read({ operations: 'update', keys: '5', distribution: 'hotspot' }));
  const counts = Array.from(Map.groupBy(writes, ({ key }) => key).values(), ({ length }) => length);
  expect(Math.max(...counts) / writes.length).toBeCloseTo(0.8, 1);
});

const ORDERS =
  '# Müller \\\nrecordcount = 5000\nreadproportion: .6\nupdateproportion 0\nscanproportion=0.\\\n  4 \nmaxscanlength=7\nfieldlength=20\nthreadcount=3\n';

test.for([
  ['UTF-8', ORDERS],
  ['Windows text', `\uFEFF${ORDERS.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\uFEFF${ORDERS}`, 'utf16le')],
  ['Latin-1', Buffer.from(ORDERS, 'latin1')],
] as const)('a YCSB file in %s describes the load', async ([, content]) => {
  expect(await readFile(content)).toMatchObject({
    operations: [{ name: 'read:60+scan:40' }],
    connections: [3],
    data: { keys: 5000, distribution: 'uniform', valueBytes: 200, scanLengths: [1, 7] },
    warnings: [],
  });
});

test('a flag takes precedence over a YCSB file', async () => {
  expect((await readFile('recordcount=900000000', { keys: '12' })).data.keys).toBe(12);
});

test('the plan names each property that does not apply, but shows no password', async () => {
  const plan = describeBenchPlan(
    await readFile(
      'readproportion=0.95\noperationcount=9\nrequestdistribution=exponential\ndb.passwd=hunter2\n',
    ),
  );
  for (const name of [
    'updateproportion',
    'operationcount',
    'requestdistribution',
    'writeallfields',
    'db.passwd',
  ])
    expect(plan).toContain(name);
  expect(plan).not.toContain('hunter2');
});

test.for([
  'readproportion=0,5',
  'recordcount=many',
  'readproportion=0\nupdateproportion=0',
  'workload=site.ycsb.workloads.TimeSeriesWorkload',
])('a YCSB file with %j is refused', async (content) => {
  await expect(readFile(content)).rejects.toMatchObject({ code: 'GONG-E982' });
});

test('a YCSB file above the limit is refused with the limit, wherever its properties are', async () => {
  const [properties, comments] = ['recordcount=5\n', '# notes\n'.repeat(140_000)];
  const refusal = { code: 'GONG-E982', why: expect.stringContaining('1 MiB') };
  await expect(readFile(properties + comments)).rejects.toMatchObject(refusal);
  await expect(readFile(comments + properties)).rejects.toMatchObject(refusal);
  await expect(readFile(properties.padEnd(2 ** 20, '#'))).resolves.toBeDefined();
});

test('a threshold names a function of every mix, or of one', async () => {
  const threshold = ['p99(read) < 5ms', 'p99(ycsb-b.read) < 5ms'];
  const { thresholds } = await read({ operations: 'ycsb-b,mixed:99/1', threshold });
  const figures = Object.entries({ 'ycsb-b': 1e6, 'mixed:99/1': 9e6 }).map(([operation, ns]) => {
    const { histogram } = makeMeasurement({}, ns);
    return makeMeasurement({
      operation,
      functions: { read: { ...EMPTY_COUNTS, started: 1, succeeded: 1, histogram } },
    });
  });
  expect(evaluateBenchThresholds(thresholds, { figures, knees: [] })).toMatchObject([
    { kept: false },
    { kept: true },
  ]);
});

test('a benchmark states its isolation level, and --isolation keeps the canary workload', async () => {
  expect(describeBenchPlan(await read({ target: 'postgres' }))).toContain('isolation serializable');
  const config = await read({ target: 'postgres', isolation: 'read-committed' });
  expect(describeBenchPlan(config)).toContain('isolation read-committed');
  expect(config.workload.name).toBe('register');
  await expect(read({ isolation: 'read-committed' })).rejects.toMatchObject({ code: 'GONG-E500' });
});
