import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { listTaggedProcesses, waitUntil } from './processes.ts';

test.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)(
  '%s stops all processes of the running scenarios and removes their directories',
  async (by, code) => {
    using here = mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
    const main = path.join(import.meta.dirname, 'main.ts');
    const child = spawn(process.execPath, [main, 'membership', '--short'], {
      env: { ...process.env, TMPDIR: here.path },
      stdio: 'ignore',
    });
    const ended = once(child, 'exit');
    const id = `membership-${child.pid}`;
    // A signal to the runner alone does not reach the nodes, so the runner must stop them.
    await waitUntil('nodes', 60_000, () => {
      return (
        listTaggedProcesses(id).filter(({ command }) => command.includes('--data-dir')).length >= 3
      );
    });
    expect(readdirSync(here.path)).not.toEqual([]);
    child.kill(by);
    expect(await ended).toEqual([code, null]);
    expect(listTaggedProcesses(id)).toEqual([]);
    expect(readdirSync(here.path)).toEqual([]);
  },
);
