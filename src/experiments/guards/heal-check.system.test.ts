import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../../dev/acceptance/gong.ts';
import { readNamedCodeBlock } from '../../dev/testing/manual.ts';
import { startSmallStore } from '../../targets/testing/small-store.ts';

test('a run that ends early names the node that the heal of a script has left down', async () => {
  await using directory = await createTempDirectory();
  const file = (name: string): string => path.join(directory.path, name);
  writeFileSync(file('my-target.ts'), readNamedCodeBlock('my-target.ts'));
  writeFileSync(file('stop.sh'), '#!/bin/sh\ntouch "$1"\n', { mode: 0o755 });
  await using stores = new AsyncDisposableStack();
  const { url } = stores.use(await startSmallStore(0, {}));
  const plan = '--nemesis exec:./stop.sh --nemesis-interval 1s --fault-duration 5m --duration 10m';
  const args = `run --target ./my-target.ts --endpoints ${url} --rate 50/s --no-html ${plan}`;
  const options = { id: `heal-check-${process.pid}`, cwd: directory.path };
  const run = startProcess([GONG_PROGRAM, ...args.split(' ')], options);
  onTestFinished(() => void run.child.kill('SIGKILL'));
  await vi.waitUntil(() => existsSync(file('start')), { timeout: 120_000 });
  await stores.disposeAsync();
  run.child.kill('SIGINT');
  const { code, stderr } = await run.ended;
  expect(stderr).toMatch(/GONG-E155 +n1 no longer responded/);
  expect(code).toBe(130);
});
