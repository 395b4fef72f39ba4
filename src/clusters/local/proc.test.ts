import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { isGroupRunning, isSuspendedBySignal, isSuspendedUsingPs } from './proc.ts';

const hasPs = ['/bin/ps', '/usr/bin/ps'].some(existsSync);

test.runIf(hasPs)('/proc and ps agree on whether a process is stopped', async () => {
  const child = spawn('sleep', ['60']);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child, 'spawn');
  const pid = defined(child.pid, 'the process is running');
  const both = async (): Promise<boolean[]> => [
    await isSuspendedBySignal(pid),
    await isSuspendedUsingPs(pid),
  ];
  expect(await both()).toEqual([false, false]);
  child.kill('SIGSTOP');
  await vi.waitFor(async () => expect(await both()).toEqual([true, true]), { timeout: 10_000 });
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect(await both()).toEqual([false, false]);
});

test.runIf(process.platform === 'linux')(
  'a process group counts as running while any member runs, even after its leader exited',
  async () => {
    const leader = spawn('sh', ['-c', 'sleep 600 &'], { detached: true, stdio: 'ignore' });
    const group = defined(leader.pid, 'the process is running');
    await once(leader, 'exit');
    expect(isGroupRunning(group)).toBe(true);
    process.kill(-group, 'SIGKILL');
    await vi.waitFor(() => expect(isGroupRunning(group)).toBe(false), { timeout: 30_000 });
  },
);
