import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { NodeProcesses } from './node-processes.ts';
import { readStat } from './proc.ts';
import type { NodeProcessEvent } from './protocol.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const n1 = nodeId('n1');

function setUpProcesses() {
  const directory = mkdtempSync(join(tmpdir(), 'gong-processes-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const events: NodeProcessEvent[] = [];
  const processes = new NodeProcesses((event) => events.push(event));
  const start = async (script: string): Promise<number> => {
    const spec = { command: 'sh', args: ['-c', script], env: {} };
    await processes.start(n1, spec, join(directory, 'n1.log'));
    const pid = events.findLast(({ type }) => type === 'spawned')?.pid;
    if (pid === undefined) throw new Error('the node was not started');
    return pid;
  };
  const exits = () => events.filter((event) => event.type === 'exited');
  return { processes, start, exits };
}

/** Busy-waits for the exit, so that the event loop has not yet delivered the exit event. */
function spinUntilExit(pid: number): void {
  while (readStat(pid)?.state !== 'Z');
}

// Detecting an unnoticed exit requires /proc.
test.runIf(existsSync('/proc/self/stat'))(
  'a node that exits just before a stop request is reported as crashed',
  async () => {
    const { processes, start, exits } = setUpProcesses();
    spinUntilExit(await start('echo oh no; exit 3'));
    await processes.stopGracefully(n1, 30_000);
    expect(exits()).toMatchObject([{ code: 3, isExpected: false, lastLines: ['oh no'] }]);
    spinUntilExit(await start('exit 4'));
    await processes.stopAll(30_000);
    // The output of the previous incarnation is not reported again.
    expect(exits()[1]).toMatchObject({ code: 4, isExpected: false, lastLines: [] });
  },
);

test('a node that exits after a stop request is not reported as crashed, whatever its exit code', async () => {
  const { processes, start, exits } = setUpProcesses();
  await start('trap "exit 5" TERM; while :; do sleep 0.01; done');
  await processes.stopGracefully(n1, 30_000);
  expect(exits()).toMatchObject([{ isExpected: true, lastLines: [] }]);
});
