import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const AS_WINDOWS = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})';

function runAsWindows(line: string) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-windows-'));
  const cwd = directory.path;
  writeFileSync(join(cwd, 'node.sh'), `#!/bin/sh\ntouch '${cwd}/started'\n`, { mode: 0o755 });
  const args = ['--import', AS_WINDOWS, join(import.meta.dirname, 'gong.mjs'), ...line.split(' ')];
  const env = { ...process.env, TEMP: cwd };
  const { status, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
  return { status, stderr, files: readdirSync(cwd) };
}

test.each(['run', 'run --cluster netns', 'hunt --cluster netns', 'test -w echo --bin ./node.sh'])(
  'on Windows, gong %s is refused before a node starts',
  (line) => {
    const { status, stderr, files } = runAsWindows(line);
    expect(stderr).toMatch(/GONG-E980.*WSL 2/s);
    expect(status).toBe(64);
    expect(files).not.toContain('started');
  },
);

test('on Windows, a running cluster is accepted', () => {
  expect(runAsWindows('run --endpoints http://127.0.0.1:1 --dry-run').status).toBe(0);
});
