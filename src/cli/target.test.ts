import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from 'vitest';
import { TARGETS } from '../targets/index.ts';
import type { TargetsJson } from './target.ts';

const DOOR = path.join(import.meta.dirname, 'gong.mjs');

/** On a machine where nothing was fetched, and PATH leads nowhere. */
function gong(...args: readonly string[]) {
  const env = { ...process.env, PATH: '', XDG_CACHE_HOME: '/nowhere' };
  const { status, stdout, stderr } = spawnSync(process.execPath, [DOOR, 'target', ...args], {
    encoding: 'utf8',
    timeout: 60_000,
    env,
  });
  return { status, stdout, stderr };
}

test('gong target lists every system, and how to get what is missing', () => {
  const { status, stdout } = gong();
  expect(status).toBe(0);
  const lines = stdout.trim().split('\n');
  expect(lines).toHaveLength(TARGETS.size + 1);
  expect(lines[1]).toMatch(/^raft .* comes with Gong$/);
  expect(stdout).toMatch(/^consul .* not there: npx gong target fetch consul$/m);
  const json: TargetsJson = JSON.parse(gong('--json').stdout);
  expect(json.targets.map(({ name }) => name)).toEqual([...TARGETS.keys()]);
});

test('what would be fetched is told without fetching it', () => {
  expect(gong('fetch', 'consul', '--dry-run')).toEqual({
    status: 0,
    stdout: "consul: Debian's consul of bullseye\n",
    stderr: '',
  });
});

test('a system that needs no package is refused', () => {
  const { status, stderr } = gong('fetch', 'raft');
  expect(status).toBe(64);
  expect(stderr).toMatch(/^GONG-E401 .*raft\n/);
});
