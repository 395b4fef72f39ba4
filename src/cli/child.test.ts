import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { EXIT } from '../lib/exit-codes.ts';

test('a child that cannot load its modules does not exit with the code of a violation', () => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-child-'));
  const copy = path.join(directory.path, 'child.mts');
  copyFileSync(new URL('./child.ts', import.meta.url), copy);
  const { status, stderr } = spawnSync(process.execPath, [copy], { encoding: 'utf8' });
  expect(status).toBe(EXIT.bug);
  expect(stderr).toContain('GONG-E070');
}, 120_000);
