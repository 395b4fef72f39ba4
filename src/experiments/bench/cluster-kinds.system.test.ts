import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connectEngine } from '../../clusters/docker/engine.ts';
import { ensureImage } from '../../clusters/docker/images/index.ts';
import { isDependencyPresent, type TestDependency } from '../../dev/testing/needs.ts';
import { runCommand } from '../../lib/processes/command.ts';

// The timeout allows for the build of an image.
vi.setConfig({ testTimeout: 600_000 });

const SOURCES = path.resolve(import.meta.dirname, '../..');
const LOAD = '--nodes 1 --keys 3 --operations write --connections 2 --duration 1s'.split(' ');
const MAELSTROM_NODE = `
import { createInterface } from 'node:readline';
const values = new Map();
for await (const line of createInterface(process.stdin)) {
  const { src, dest, body: { type, key, value, from, to, msg_id } } = JSON.parse(line);
  let reply = { type: type + '_ok' };
  if (type === 'write') values.set(key, value);
  else if (type !== 'init' && !values.has(key)) reply = { type: 'error', code: 20 };
  else if (type === 'read') reply.value = values.get(key);
  else if (type === 'cas' && values.get(key) === from) values.set(key, to);
  else if (type === 'cas') reply = { type: 'error', code: 22 };
  console.log(JSON.stringify({ src: dest, dest: src, body: { ...reply, in_reply_to: msg_id } }));
}`;

const has = (need: TestDependency): Promise<boolean> => isDependencyPresent(need, () => {});

function createDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-bench-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Expects a benchmark to pass, and returns a reader for its files. */
async function bench(cluster: string, ...flags: readonly string[]) {
  const results = createDirectory();
  const args = ['bench', ...LOAD, ...flags, '--results-dir', results];
  await runCommand(process.execPath, [path.join(SOURCES, 'cli/gong.mjs'), ...args]);
  const read = (name: string): string => readFileSync(path.join(results, 'latest', name), 'utf8');
  expect(JSON.parse(read('manifest.json'))).toMatchObject({ cluster });
  expect(JSON.parse(read('bench.json'))).toMatchObject({
    verdict: { valid: true },
    figures: [{ operation: 'write' }],
  });
  return read;
}

test.for(['netns', 'docker'] as const)(
  'gong bench measures --cluster %s',
  async (kind, { skip }) => {
    skip(!(await has(kind)));
    await bench(kind, '--cluster', kind);
  },
);

test('gong bench measures a Compose stack', async ({ skip }) => {
  skip(!((await has('docker')) && (await has('compose'))));
  const { tag: image } = await ensureImage(await connectEngine(), 'etcd');
  const command =
    'etcd --data-dir=/tmp/db --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://db:2379';
  const file = path.join(createDirectory(), 'compose.json');
  writeFileSync(file, JSON.stringify({ services: { db: { image, command } } }));
  const read = await bench(
    'docker',
    '--target',
    'etcd',
    '--compose',
    file,
    '--services',
    'db',
    '--ports',
    '2379',
  );
  expect(JSON.parse(read('manifest.json')).config).toMatchObject({ services: ['db'] });
});

test('gong bench sends distinct keys to a Maelstrom node', async () => {
  const file = path.join(createDirectory(), 'store.mjs');
  writeFileSync(file, MAELSTROM_NODE);
  // A closed loop would rotate the message log at a random point.
  const messages = (
    await bench('local', '--rate', '100/s', '--bin', `'${process.execPath}' '${file}'`)
  )('messages.jsonl');
  expect(new Set(messages.match(/"key":(?:null|"[^"]*")/g)).size).toBe(3);
});
