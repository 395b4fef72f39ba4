import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { ProcessGroupCpuMeter } from './group-cpu.ts';
import { ProcessTree } from './tree.ts';
import { readUsage } from './usage.ts';

/** Uses 0.5 s of CPU, prints its pid, and ends when its input has data or ends. */
const BACKEND = `while (process.cpuUsage().user < 500_000);
  console.log(String(process.pid));
  process.stdin.once('data', () => process.exit());`;
/** Starts the backend in a session of its own on the first input, as PostgreSQL does for a connection. */
const SERVER = `process.stdin.once('data', () => {
    const options = { detached: true, stdio: ['pipe', 'inherit', 'inherit'] };
    const backend = child_process.spawn(process.execPath, ['--eval', ${JSON.stringify(BACKEND)}], options);
    process.stdin.pipe(backend.stdin, { end: false });
    backend.on('exit', () => console.log('ended'));
    setInterval(() => {}, 1000);
  });
  console.log('ready');`;

test.runIf(process.platform === 'linux')(
  "a node's CPU time includes a descendant in another session, even after the descendant exits",
  { timeout: 120_000 },
  async () => {
    const server = spawn(process.execPath, ['--eval', SERVER], { detached: true });
    onTestFinished(() => void server.kill('SIGKILL'));
    const { pid = 0 } = server;
    const advance = async (): Promise<string> => {
      server.stdin.write('\n');
      return String(await once(server.stdout, 'data'));
    };
    await once(server.stdout, 'data');
    const tree = new ProcessTree(pid);
    const cpu = new ProcessGroupCpuMeter([pid]);
    const usedSeconds = (): number => readUsage(tree.members())?.cpuSeconds ?? 0;
    const before = usedSeconds();

    const backend = Number(await advance());
    expect(new Set(tree.members())).toEqual(new Set([pid, backend]));
    expect(usedSeconds() - before).toBeGreaterThan(0.4);
    expect(cpu.readCpuTimeNs()).toBeGreaterThan(0.4e9);

    await advance();
    expect(tree.members()).toEqual([pid]);
    expect(usedSeconds() - before).toBeGreaterThan(0.4);
    expect(cpu.readCpuTimeNs()).toBeGreaterThan(0.4e9);
  },
);
