import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test, vi } from 'vitest';
import { RetainedNodeData } from './node-data.ts';

test('a node with too much data is named, the others are saved, and disposal removes the data', async () => {
  using root = mkdtempDisposableSync(`${tmpdir()}/gong-data-`);
  const [dataDir, archiveDir] = [`${root.path}/nodes`, `${root.path}/data`];
  for (const node of ['n1', 'n2', 'empty']) mkdirSync(`${dataDir}/${node}`, { recursive: true });
  for (const node of ['n1', 'n2']) writeFileSync(`${dataDir}/${node}/log`, 'record');
  truncateSync(`${dataDir}/n2/log`, 2 ** 30 + 1);
  {
    using data = new RetainedNodeData();
    data.retain(dataDir, ['n1', 'n2', 'empty', 'absent']);
    expect(await data.save(archiveDir)).toEqual([
      'note: the data of n2 was not saved: its files exceed 1 GiB',
    ]);
  }
  expect(readdirSync(archiveDir)).toEqual(['n1.tar.gz']);
  expect(existsSync(dataDir)).toBe(false);
});

test('retained data is removed if Gong is killed', { timeout: 120_000 }, async () => {
  using root = mkdtempDisposableSync(`${tmpdir()}/gong-data-`);
  const dataDir = root.path;
  const script = `new (require(process.argv[1]).RetainedNodeData)().retain(process.argv[2], []);
    process.kill(process.pid, 'SIGKILL');`;
  const args = ['--eval', script, `${import.meta.dirname}/node-data.ts`, dataDir];
  expect(spawnSync(process.execPath, args).signal).toBe('SIGKILL');
  await vi.waitFor(() => expect(existsSync(dataDir)).toBe(false), 60_000);
});
