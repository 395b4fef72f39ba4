import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { gong } from '../dev/acceptance/gong.ts';
import { createSampleRunDirectory } from './testing/sample-run.ts';

test('--open passes the page to the browser, and a missing browser is only a warning', async () => {
  using run = await createSampleRunDirectory();
  const { root, report } = run.paths;
  const [browser, opened] = [join(root, 'my browser'), join(root, 'opened')];
  writeFileSync(browser, `#!/bin/sh\nprintf %s "$1" >'${opened}'\n`, { mode: 0o755 });
  const open = (BROWSER: string) =>
    gong(['report', root, '--open'], { id: 'open-page', exit: 0, env: { BROWSER } });
  await open(browser);
  await expect.poll(() => readFileSync(opened, 'utf8'), { timeout: 240_000 }).toBe(report);
  const { stderr } = await open(join(root, 'none'));
  expect(stderr).toMatch(/warning: --open could not start .*ENOENT.*report\.html/);
});
