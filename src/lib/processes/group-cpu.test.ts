import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { ProcessGroupCpuMeter } from './group-cpu.ts';

const BUSY = `const until = process.cpuUsage().user + 300_000;
  process.stdin.once('data', () => {
    while (process.cpuUsage().user < until);
    console.log('done');
  });
  console.log('ready');`;

test.runIf(process.platform === 'linux')(
  "ProcessGroupCpuMeter measures a process group's CPU time, and returns undefined once its leader has exited",
  async () => {
    const child = spawn(process.execPath, ['--eval', BUSY], { detached: true });
    await once(child.stdout, 'data');
    const cpu = new ProcessGroupCpuMeter([child.pid ?? 0]);
    child.stdin.write('\n');
    await once(child.stdout, 'data');
    expect(cpu.readCpuTimeNs()).toBeGreaterThan(200e6);
    child.kill('SIGKILL');
    await once(child, 'close');
    expect(cpu.readCpuTimeNs()).toBeUndefined();
    expect(new ProcessGroupCpuMeter([]).readCpuTimeNs()).toBeUndefined();
  },
);
