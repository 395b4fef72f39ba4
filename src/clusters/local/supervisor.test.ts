import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { UnexpectedExit } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import { launchLocalCluster } from './launch.ts';
import {
  identifyProcess,
  isAlive,
  isSuspendedBySignal,
  killAndWait,
  type ProcessIdentity,
} from './proc.ts';
import type { FakeHarnessStartupJson } from './testdata/fake-harness.ts';
import { fakeTarget } from './testdata/fake-target.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const fakeHarness = fileURLToPath(new URL('./testdata/fake-harness.ts', import.meta.url));

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'gong-supervisor-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Kills the processes after the test, in case the supervisor fails to. */
function killAfterwards(processes: readonly ProcessIdentity[]): void {
  onTestFinished(async () => {
    for (const identity of processes) await killAndWait(identity, 5_000);
  });
}

async function startHarness(...paused: readonly string[]) {
  const directory = temporaryDirectory();
  const temporary = join(directory, 'temporary');
  mkdirSync(temporary);
  const logDir = join(directory, 'logs');
  const harness = spawn(
    process.execPath,
    [fakeHarness, join(temporary, 'data'), logDir, temporary, ...paused],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  onTestFinished(() => void harness.kill('SIGKILL'));
  const [text] = (await once(createInterface(harness.stdout), 'line')) as [string];
  const line = JSON.parse(text) as FakeHarnessStartupJson;
  const processes = [line.supervisor, ...line.nodes].map(identifyProcess);
  killAfterwards(processes);
  const pid = defined(harness.pid, 'the harness is running');
  return { pid, line, processes, temporary, logDir };
}

async function expectAllGone(processes: readonly ProcessIdentity[]): Promise<void> {
  await vi.waitFor(() => expect(processes.filter(isAlive)).toEqual([]), {
    timeout: 30_000,
    interval: 20,
  });
}

test('killing the harness removes the nodes, the supervisor and the temporary files', async () => {
  const { pid, processes, temporary } = await startHarness();
  expect(processes.every(isAlive)).toBe(true);
  process.kill(pid, 'SIGKILL');
  await expectAllGone(processes);
  expect(existsSync(temporary)).toBe(false);
});

test.for(['SIGKILL', 'SIGINT'] as const)(
  '%s to the harness also ends a paused node',
  async (signal) => {
    const { pid, line, processes } = await startHarness('n2');
    expect(await isSuspendedBySignal(defined(line.nodes[1], 'the cluster has three nodes'))).toBe(
      true,
    );
    process.kill(pid, signal);
    await expectAllGone(processes);
  },
);

test('SIGTERM to the supervisor ends it and the nodes, but leaves the files for the harness', async () => {
  const { line, processes, temporary } = await startHarness();
  process.kill(line.supervisor, 'SIGTERM');
  await expectAllGone(processes);
  expect(existsSync(temporary)).toBe(true);
});

test.runIf(process.platform === 'linux')(
  'the supervisor and nodes run in their own sessions, so Ctrl-C does not reach them',
  async () => {
    const { pid, line } = await startHarness();
    const session = (of: number): string | undefined =>
      readFileSync(`/proc/${of}/stat`, 'utf8').split(') ')[1]?.split(' ')[3];
    expect(session(line.supervisor)).toBe(String(line.supervisor));
    for (const node of line.nodes) expect(session(node)).toBe(String(node));
    expect(session(pid)).not.toBe(String(line.supervisor));
  },
);

test.for(['SIGKILL', 'SIGINT'] as const)(
  '%s to the supervisor ends the nodes, and each exit is reported to the harness',
  async (signal) => {
    const directory = temporaryDirectory();
    await using cluster = await launchLocalCluster({
      target: fakeTarget,
      nodes: 3,
      dataDir: join(directory, 'data'),
      logDir: join(directory, 'logs'),
      settings: {},
      clusterId: 'orphaned',
    });
    const exits: UnexpectedExit[] = [];
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    const nodes = cluster.nodes.map((node) =>
      identifyProcess(defined(cluster.processes.pid(node), 'the node is running')),
    );
    killAfterwards(nodes);
    // A paused node cannot notice that its stdin has closed.
    await cluster.processes.pause(defined(cluster.nodes[0], 'n1'));
    process.kill(defined(cluster.supervisorPid, 'the supervisor is running'), signal);
    await vi.waitFor(() => expect(exits.length).toBe(3), { timeout: 30_000 });
    expect(nodes.filter(isAlive)).toEqual([]);
    expect(new Set(exits.map((exit) => exit.node))).toEqual(new Set(cluster.nodes));
    expect(cluster.nodes.map((node) => cluster.processes.pid(node))).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    await expect(cluster.processes.start(defined(cluster.nodes[0], 'n1'))).rejects.toMatchObject({
      kind: 'infrastructure',
      code: 'GONG-E036',
    });
  },
);
