import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempDisposableSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { STAMP_FILE, stampSources } from '../../cli/runtime/bundle-stamp.mjs';

const PREPARE = 'src/dev/build/prepare.mjs';

test.each([
  ['exec', 'current', ''],
  ['exec', 'outdated', 'built'],
  ['ci', 'current', 'built'],
])('under npm %s with a bundle that is %s, the build prints %j', (command, bundle, stdout) => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-prepare-'));
  const cwd = realpathSync(directory.path);
  const write = (name: string, text: string): void => {
    mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    writeFileSync(path.join(cwd, name), text);
  };
  for (const name of [PREPARE, 'src/cli/runtime'])
    cpSync(path.join(import.meta.dirname, '../../..', name), path.join(cwd, name), {
      recursive: true,
    });
  for (const name of ['typescript', 'esbuild']) write(`node_modules/${name}/package.json`, '{}');
  for (const name of ['checker', 'nemesis', 'workloads']) write(`${name}/a.ts`, '');
  write('src/dev/build/main.ts', "process.stdout.write('built');");
  write(STAMP_FILE, stampSources(cwd));
  if (bundle === 'outdated') write('checker/a.ts', 'changed');
  const env = { ...process.env, npm_command: command };
  expect(spawnSync(process.execPath, [PREPARE], { cwd, env, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout,
  });
});
