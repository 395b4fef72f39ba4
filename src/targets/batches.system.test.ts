import { expect, test, vi } from 'vitest';
import { type BatchEntry, WRITE_BATCH } from '../contracts/batch.ts';
import { isTestDependencyAvailable } from '../dev/testing/present.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { PG_DRIVER_AND_DIALECT } from './postgres/wire.ts';
import { Table } from './sql/table.ts';
import { execute, type Server, startServer } from './testing/one-server.ts';

vi.setConfig({ testTimeout: 300_000 });

const RUN = 'gong-mya00000c0ffee-';

async function writeBatch({ invoke }: Server, value: readonly BatchEntry[]): Promise<void> {
  expect(await invoke(RUN, 'register', { f: WRITE_BATCH, value })).toMatchObject({ type: 'ok' });
}

async function expectExactScans(server: Server): Promise<void> {
  const own = ['s-0', 's-1', 's-10', 's-2', 's-9', 's-99'];
  const others = ['s-1x', 's-1-1', 's-1 ', 'S-1', 'S-2', 's1', 's_2', 's-cas-1', 's-:', 't-1'];
  await writeBatch(
    server,
    [...others, ...own].toReversed().map((key) => [key, key]),
  );
  await server.invoke('gong-mya00000c0ffef-', 'register', { f: 'write', key: 's-1', value: 1 });
  for (const [key, count, value] of [
    ['s-0', 100, own],
    ['s-1', 1, ['s-1']],
    ['s-1', 3, ['s-1', 's-10', 's-2']],
    ['s-3', 3, ['s-9', 's-99']],
    ['s-990', 3, []],
  ] as const) {
    const scanned = await server.invoke(RUN, 'register', { f: 'scan', key, value: count });
    expect(scanned).toEqual({ type: 'ok', value });
  }
}

const STORES = ['raft', 'etcd', 'consul', 'zookeeper', 'nats', 'redis', 'valkey'] as const;
for (const name of [...STORES, 'postgres', 'mariadb', 'cockroachdb'] as const) {
  test.runIf(name === 'raft' || (await isTestDependencyAvailable(name)))(
    `${name} stores a full batch like single writes, also if some of its keys exist`,
    async () => {
      await using server = await startServer(name);
      const { url, target, footprint, invoke } = server;
      const loading = defined(target.batchLoading, 'the target has no batches');
      const entries = Array.from({ length: loading.keysMax }, (_, i): BatchEntry => [
        `it's ?/ä-${i}`,
        `'"\\\n?$1ä${i}`.padEnd((256 * 1024) / loading.keysMax, 'x'),
      ]);
      const overlapping: BatchEntry[] = [
        ['new', 1],
        ["it's ?/ä-0", 2],
      ];
      await writeBatch(server, entries);
      await writeBatch(server, overlapping);
      await loading.finish?.(url, new AbortController().signal);
      for (const [key, value] of [...overlapping, ...entries.slice(1, 3), ...entries.slice(-1)]) {
        const read = await invoke(RUN, 'register', { f: 'read', key, value: null });
        expect(read).toMatchObject({ type: 'ok', value });
      }
      const removed = await footprint.removeKeys?.({ urls: [url], timeoutNs: 60 * SECOND }, RUN);
      expect(removed).toBe(entries.length + 1);
      if (target.isolation !== undefined) await expectExactScans(server);
    },
  );
}

test.runIf(await isTestDependencyAvailable('postgres'))(
  'a scan is exact and uses the index under a collation that ignores punctuation',
  async () => {
    await using server = await startServer('postgres');
    const run = (sql: string) => execute(server.url, PG_DRIVER_AND_DIALECT, sql);
    await run("CREATE COLLATION words (provider = icu, locale = 'en-u-ka-shifted')");
    await run(
      'ALTER TABLE gong_kv ALTER k TYPE text COLLATE words, SET (autovacuum_enabled = off)',
    );
    await expectExactScans(server);

    await run("INSERT INTO gong_kv SELECT 'k-' || i, i FROM generate_series(1, 10000) i");
    await server.target.batchLoading?.finish?.(server.url, new AbortController().signal);
    expect((await run("SELECT count(*) FROM pg_stats WHERE tablename = 'gong_kv'")).value).toBe(
      '2',
    );
    let plan = '';
    const explaining = new Table(PG_DRIVER_AND_DIALECT, async (sql, bounds = []) => {
      const inlined = bounds.reduce((text, bound) => text.replace('?', `'${bound}'`), sql);
      const result = await run(`EXPLAIN ${inlined}`);
      plan = result.rows.join('\n');
      return result;
    });
    await explaining.scan('k-2', 100);
    expect(plan).toMatch(/^Limit.*\n.*Index Scan using gong_kv_pkey/);
  },
);
