import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from 'vitest';
import { TARGETS } from '../targets/index.ts';
import type { TargetsJson } from './target.ts';

const ENTRY_POINT = path.join(import.meta.dirname, 'gong.mjs');

/** Runs `gong target` with an empty PATH and an empty cache. */
function gong(...args: readonly string[]) {
  const env = { ...process.env, PATH: '', XDG_CACHE_HOME: '/nowhere' };
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, 'target', ...args], {
    encoding: 'utf8',
    timeout: 60_000,
    env,
  });
  return { status, stdout, stderr };
}

test('gong target lists every system and the command that installs a missing executable', () => {
  const { status, stdout } = gong();
  expect(status).toBe(0);
  const lines = stdout.trim().split('\n');
  expect(lines).toHaveLength(TARGETS.size + 1);
  expect(lines[1]).toMatch(/^raft .* built in$/);
  expect(stdout).toMatch(/^consul .* npx gong target fetch consul$/m);
  const json: TargetsJson = JSON.parse(gong('--json').stdout);
  expect(json.targets.map(({ name }) => name)).toEqual([...TARGETS.keys()]);
});

test('gong target fetch --dry-run lists the packages without downloading them', () => {
  expect(gong('fetch', 'consul', '--dry-run')).toEqual({
    status: 0,
    stdout: 'consul: would fetch consul from Debian bullseye\n',
    stderr: '',
  });
});

test('gong target fetch rejects a system that needs no package', () => {
  const { status, stderr } = gong('fetch', 'raft');
  expect(status).toBe(64);
  expect(stderr).toMatch(/^GONG-E401 .*raft\n/);
});
