import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startScriptSafely } from './script-call.ts';

test('a script starts only after its pid is announced, and runs with that pid', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-script-call-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const announced = Promise.withResolvers<void>();
  const call = startScriptSafely({
    script: '/bin/bash',
    args: ['-c', 'echo "$$ $0 $1"; [ -e /dev/fd/3 ] && echo open', 'two words', ''],
    env: {},
    limitMs: 60_000,
    logFile: path.join(directory, 'log'),
    announce: () => announced.promise,
  });
  expect(await Promise.race([call.ended, pause()])).toBe('waits');
  announced.resolve();
  expect(await call.ended).toMatchObject({ output: `${call.pid} two words \n`, signal: null });
  expect(readFileSync(path.join(directory, 'log'), 'utf8')).toContain(`${call.pid} two words`);
});

const pause = () => new Promise<string>((resolve) => setTimeout(() => resolve('waits'), 300));
