import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createTempDirectory } from '../../dev/acceptance/gong.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { loadRequestedWorkloads } from '../../plan/requested-workloads.ts';
import { pickLoadFlags } from '../compare/bench-load.ts';
import { type BenchFlags, readBenchConfig } from './config.ts';

const directory = await createTempDirectory();
afterAll(() => directory[Symbol.asyncDispose]());

function write(name: string, content: string | Buffer = 'SELECT 1;\n'): string {
  const file = path.join(directory.path, name);
  writeFileSync(file, content);
  return file;
}

/** Nothing is contacted in a dry run. */
async function read(workload: string, flags: Partial<BenchFlags> = {}) {
  const store = { target: 'postgres', endpoints: 'postgres://127.0.0.1:1', dryRun: true };
  return readBenchConfig({ ...DEFAULT_RUN_FLAGS, ...store, ceiling: false, workload, ...flags });
}

test('each script has the name of its file and its weight, and a threshold can name it', async () => {
  const list = `${write('read.sql')}@9, ${write('new order.pgbench')},${write('off.sql')}@0`;
  const { own, subjects } = await read(list, { threshold: ['p99(new_order) < 1s'] });
  expect(own).toMatchObject({
    queryMode: 'simple',
    entries: [
      { name: 'read', weight: 9 },
      { name: 'new_order', weight: 1 },
    ],
  });
  expect(subjects).toEqual(expect.arrayContaining(['read', 'new_order']));
});

test('a file may have a comma in its name, and may be in UTF-16', async () => {
  const file = write('a,b.sql', Buffer.from("\uFEFFSELECT 'é'", 'utf16le'));
  expect((await read(`${file}@2`)).own?.entries).toMatchObject([{ text: "SELECT 'é'" }]);
});

test('the digest follows the work, and not the path or the line ends', async () => {
  const digest = async (...args: Parameters<typeof read>) => (await read(...args)).own?.digest;
  const file = write('same.sql');
  expect(await digest(write('other.sql', 'SELECT 1;\r\n'))).toBe(await digest(file));
  const different = [
    await digest(file),
    await digest(write('edited.sql', 'SELECT 2;\n')),
    await digest(file, { queryMode: 'prepared' }),
    await digest(file, { define: ['n=1'] }),
    await digest(file, { define: ['n=1', 'n=2'] }),
  ];
  expect(new Set(different).size).toBe(different.length);
});

const VALID = write('valid.sql');

test.each<[string, Partial<BenchFlags>, RegExp]>([
  [write('shell.sql', 'SELECT 1;\n\\shell date'), {}, /shell\.sql, line 2: \\shell is not/],
  [`${VALID},`, {}, /cannot read the script ""/],
  [`${VALID}@-1`, {}, /cannot read the script/],
  [write('latin.sql', Buffer.from("SELECT 'é';", 'latin1')), {}, /cannot read the script/],
  [write('dump.sql', ';'.repeat(2 ** 20 + 1)), {}, /cannot read the script/],
  [VALID, { target: 'redis', endpoints: 'redis://127.0.0.1:1' }, /redis cannot run SQL/],
  [
    VALID,
    { target: 'mariadb', endpoints: 'mysql://127.0.0.1:1', queryMode: 'prepared' },
    /mariadb has no query mode prepared/,
  ],
  [VALID, { queryMode: 'fast' }, /--query-mode/],
  [VALID, { define: ['1st=2'] }, /invalid --define/],
  [VALID, { keys: '10' }, /cannot be used with --keys/],
  [VALID, { request: ['GET /'] }, /--request cannot be used with --workload/],
  [write('ycsb', 'recordcount=10'), { define: ['n=1'] }, /--define needs a pgbench script/],
])('command line %# is refused', async (workload, flags, message) => {
  await expect(read(workload, flags)).rejects.toMatchObject({
    kind: 'usage',
    message: expect.stringMatching(message),
  });
});

test('a command that checks a workload refers a script to gong bench', async () => {
  await expect(
    loadRequestedWorkloads({ ...DEFAULT_RUN_FLAGS, workload: 'read.sql@9,order.sql' }),
  ).rejects.toMatchObject({ code: 'GONG-E981', fix: expect.stringContaining('gong bench') });
});

test('a script in a variant selects the load of a benchmark', () => {
  for (const variant of ['a: --workload a.sql', 'a: --workload=a.sql@2,b.sql'])
    expect(pickLoadFlags({ variant: [variant] })).toEqual({});
  expect(pickLoadFlags({ variant: ['a: --workload kv --set my.schema=a.sql'] })).toBeUndefined();
});
