import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';

test('a scratch directory is removed after its process is killed', async () => {
  const module = JSON.stringify(new URL('scratch-directory.ts', import.meta.url));
  const script = `const { path } = await (await import(${module})).createScratchDirectory('gong-scratch-');
    process.stdout.write(path, () => process.kill(process.pid, 'SIGKILL'));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    encoding: 'utf8',
  });
  expect(stdout).toContain('gong-scratch-');
  await expect.poll(() => existsSync(stdout), { timeout: 60_000 }).toBe(false);
});
