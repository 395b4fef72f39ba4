import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { DirectoryInUse, lockDirectory } from './directory-lock.ts';
import { NodeProcesses } from './testing/node-processes.ts';
import { freePort } from './testing/ports.ts';

const ENTRY = fileURLToPath(new URL('main.ts', import.meta.url));

function temporaryDirectory(): string {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'gong-lock-'));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  return directory;
}

test.each([
  ['short', []],
  ['longer than a socket name allows', ['a'.repeat(150)]],
  ['longer than SQLite allows', ['a'.repeat(200), 'b'.repeat(200), 'c'.repeat(200)]],
])('a directory can be locked only once at a time when its path is %s', async (_, names) => {
  const directory = path.join(temporaryDirectory(), ...names);
  const lock = await lockDirectory(directory);
  await expect(lockDirectory(directory)).rejects.toThrow(DirectoryInUse);
  lock[Symbol.dispose]();
  using _again = await lockDirectory(directory);
});

test('a second node on a locked directory exits with code 75, and a crash of the first releases the lock', async () => {
  await using nodes = await NodeProcesses.start(['n1']);
  const first = defined(nodes.nodes.get('n1'), 'the node must have started');
  const put = async (): Promise<number> => {
    const init = { method: 'PUT', body: '{"value":"v"}' };
    return (await fetch(`http://127.0.0.1:${first.clientPort}/kv/k`, init)).status;
  };
  while ((await put()) !== 200) await new Promise((resolve) => setTimeout(resolve, 20));
  const second = spawnSync(
    process.execPath,
    [
      ENTRY,
      '--id=n1',
      '--cluster-id=test',
      `--data-dir=${path.join(nodes.directory, 'n1')}`,
      `--client-port=${await freePort()}`,
      `--peer-port=${await freePort()}`,
    ],
    { encoding: 'utf8' },
  );
  expect(second.stderr).toMatch(/another process .*n1; .*--data-dir/);
  expect(second.status).toBe(75);
  expect(await put()).toBe(200);
  const ended = once(first.child, 'exit');
  first.child.kill('SIGKILL');
  await ended;
  await nodes.start('n1');
});
