import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { archiveDirectory } from './data-archive.ts';

const LIMITS = { bytesMax: 2_000_000, compressedBytesMax: 100_000 };

function createNode(log: Buffer) {
  const scratch = mkdtempDisposableSync(`${tmpdir()}/gong-archive-`);
  onTestFinished(() => scratch.remove());
  const root = scratch.path;
  mkdirSync(`${root}/n1/wal`, { recursive: true });
  writeFileSync(`${root}/n1/wal/log`, log);
  return { root, directory: `${root}/n1`, file: `${root}/data/n1.tar.gz` };
}

test('an archive keeps a preallocated file, but neither a pipe nor the target of a link', async () => {
  const log = Buffer.concat([Buffer.from('record'), Buffer.alloc(500_000)]);
  const { root, directory, file } = createNode(log);
  execFileSync('mkfifo', [`${directory}/pipe`]);
  symlinkSync(root, `${directory}/link`);
  await archiveDirectory(directory, file, LIMITS);
  expect(String(execFileSync('tar', ['-tzf', file]))).toBe('n1/link\nn1/wal/\nn1/wal/log\n');
  expect(execFileSync('tar', ['-xzOf', file, 'n1/wal/log']).equals(log)).toBe(true);
});

test.each([
  ['its files exceed 1.9 MiB', Buffer.alloc(3_000_000)],
  ['its archive exceeds 98 KiB', randomBytes(1_500_000)],
])('a node leaves no partial archive if %s', async (message, log) => {
  const { directory, file } = createNode(log);
  await expect(archiveDirectory(directory, file, LIMITS)).rejects.toThrow(message);
  expect(existsSync(file)).toBe(false);
});
