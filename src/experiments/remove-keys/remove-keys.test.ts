import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { explainError } from '../../lib/failure-message.ts';
import { httpResponse, startRawServer } from '../../targets/testing/raw-server.ts';
import { type RemoveKeysFlags, removeStoredKeys } from './remove-keys.ts';

const prefixOf = (digit: number): string => `gong-mya00000c0ffe${digit}-`;

/** Starts a server that responds like a Consul with one key, and a directory for stored runs. */
async function setUp() {
  const server = await startRawServer((socket) =>
    socket.on('data', (request: Buffer) =>
      socket.write(httpResponse(200, request.includes('DELETE') ? 'true' : '["k"]')),
    ),
  );
  const root = mkdtempSync(path.join(tmpdir(), 'gong-remove-keys-'));
  onTestFinished(async () => {
    await server[Symbol.asyncDispose]();
    rmSync(root, { recursive: true });
  });
  const write = (file: string, text: string): void => {
    mkdirSync(path.dirname(path.join(root, file)), { recursive: true });
    writeFileSync(path.join(root, file), text);
  };
  return {
    url: server.url,
    write,
    /** Stores a manifest with only the fields that every release has written. */
    store: (directory: string, config: object, { target = 'consul', isFinished = true } = {}) => {
      const names = { seed: '1', workload: 'register', model: 'register', startedAt: '', argv: [] };
      const manifest = {
        schema: 1,
        target,
        ...names,
        config: { endpoints: [server.url], ...config },
      };
      write(`${directory}/manifest.json`, JSON.stringify(manifest));
      if (isFinished) write(`${directory}/verdict.json`, '{}');
    },
    remove: async (flags: RemoveKeysFlags = {}, directory = '') => {
      const control = recordEvents();
      const { exit } = await removeStoredKeys([path.join(root, directory)], flags, control);
      const errors = control.events.flatMap((one) =>
        one.type === 'error' ? [explainError(one.error)] : [],
      );
      const deleted = server.seen.flatMap(
        (one) => /^DELETE \/v1\/kv\/(\S*)\?/.exec(one)?.[1] ?? [],
      );
      return { exit, errors, deleted };
    },
  };
}

test('every run below a directory is removed once, and a dry run removes nothing', async () => {
  const { url, store, write, remove } = await setUp();
  store('bench/a', { keyPrefix: prefixOf(1) });
  store('bench/a/repetitions/1', { keyPrefix: prefixOf(2) });
  store('run/started-by-gong', { keyPrefix: prefixOf(3), endpoints: null });
  const toLine = (digit: number): string =>
    `${JSON.stringify({ target: 'consul', config: { endpoints: [url], keyPrefix: prefixOf(digit) } })}\n`;
  write('hunts/a/key-locations.jsonl', toLine(1) + toLine(4));
  expect(await remove({ dryRun: true })).toEqual({ exit: 0, errors: [], deleted: [] });
  expect(await remove()).toEqual({ exit: 0, errors: [], deleted: [1, 2, 4].map(prefixOf) });
});

test('a variable is read again, and a new address in it needs a confirmation', async () => {
  const { url, store, remove } = await setUp();
  onTestFinished(() => void vi.unstubAllEnvs());
  const config = { endpoints: ['http://127.0.0.1:1'], endpointVariables: ['STORE_URL'] };
  store('run/a', { keyPrefix: prefixOf(1), ...config });
  expect((await remove()).errors[0]?.what).toContain('STORE_URL is not set');
  vi.stubEnv('STORE_URL', url);
  const refusal = { exit: 64, errors: [{ code: 'GONG-E913' }], deleted: [] };
  expect(await remove()).toMatchObject(refusal);
  expect(await remove({ endpoints: 'env:STORE_URL' })).toMatchObject({ deleted: [prefixOf(1)] });
});

test.each(['', 'gong-', 'app/', 'gong-settings-', `${prefixOf(1)}*`, 'gong-mya00000c0ffe%-'])(
  'the prefix %j is never sent to a store',
  async (keyPrefix) => {
    const { store, remove } = await setUp();
    store('a', { keyPrefix });
    expect(await remove()).toMatchObject({
      exit: 64,
      errors: [{ code: 'GONG-E913' }],
      deleted: [],
    });
  },
);

test('a run that cannot be removed does not keep the keys of the others', async () => {
  const { store, write, remove } = await setUp();
  store('a', { keyPrefix: prefixOf(1) }, { isFinished: false });
  store('b', { keyPrefix: prefixOf(2) }, { target: 'my-store' });
  store('c', { keyPrefix: prefixOf(3), endpoints: ['http://127.0.0.1:1'] });
  write('d/manifest.json', '{');
  store('e', { keyPrefix: prefixOf(5) });
  expect(await remove()).toMatchObject({
    exit: 75,
    errors: [
      { code: 'GONG-E043' },
      { code: 'GONG-E913', why: 'the run may still be in progress' },
      { code: 'GONG-E913', fix: expect.stringContaining(prefixOf(2)) },
      { code: 'GONG-E914' },
    ],
    deleted: [prefixOf(5)],
  });
});

test('--endpoints replaces the recorded endpoints', async () => {
  const { url, store, remove } = await setUp();
  store('a', { keyPrefix: prefixOf(1), endpoints: ['http://127.0.0.1:1'] });
  expect(await remove({ endpoints: url })).toMatchObject({ exit: 0, deleted: [prefixOf(1)] });
});

test('a missing directory is a usage error', async () => {
  const { remove } = await setUp();
  await expect(remove({}, 'missing')).rejects.toMatchObject({ code: 'GONG-E912' });
});

test.each([
  ['key-locations.jsonl', { footprint: { isRemovable: false } }],
  ['manifest.json', { footprint: { isRemovable: false } }],
  ['manifest.json', { argv: ['gong', 'run', '--target', './consul.ts'] }],
])('a target file with a built-in name is refused: %s with %j', async (file, fields) => {
  const { url, write, remove } = await setUp();
  const names = { schema: 1, seed: '1', workload: '', model: '', startedAt: '', argv: [] };
  const config = { endpoints: [url], keyPrefix: prefixOf(1) };
  write(file, JSON.stringify({ ...names, target: 'consul', config, ...fields }));
  write('verdict.json', '{}');
  expect(await remove()).toMatchObject({ errors: [{ code: 'GONG-E913' }], deleted: [] });
});
