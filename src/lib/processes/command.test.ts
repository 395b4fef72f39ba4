import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { runCommand } from './command.ts';

test('a command gets its input and the changes to its environment', async () => {
  const options = { input: 'in ', env: { WORD: 'set', LC_ALL: undefined } };
  const script = 'cat; echo "$WORD ${LC_ALL-unset}"';
  expect(await runCommand('sh', ['-c', script], options)).toBe('in set unset\n');
});

test('the error of a command has its output, also if the command ignored its input', async () => {
  const failed = runCommand('sh', ['-c', 'echo a; echo b >&2; exit 3'], { input: 'x'.repeat(1e6) });
  await expect(failed).rejects.toMatchObject({ code: 3, stdout: 'a\n', stderr: 'b\n' });
  await expect(runCommand('/no/such/program', [])).rejects.toMatchObject({ code: 'ENOENT' });
});

test('an aborted command has exited when it rejects, even if it ignores SIGTERM', async () => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
  const file = path.join(directory.path, 'pid');
  const controller = new AbortController();
  const script = 'trap "" TERM; echo $$ > "$0"; exec sleep 600';
  const running = runCommand('sh', ['-c', script, file], { signal: controller.signal });
  await vi.waitUntil(() => existsSync(file) && readFileSync(file).length > 0, 30_000);
  controller.abort();
  await expect(running).rejects.toMatchObject({ name: 'AbortError' });
  expect(() => process.kill(Number(readFileSync(file, 'utf8')), 0)).toThrow('ESRCH');
}, 60_000);
