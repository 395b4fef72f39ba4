import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  createTempDirectory,
  gong,
  GONG_PROGRAM,
  ROOT,
  startProcess,
} from '../dev/acceptance/gong.ts';
import {
  assertNoProcessLeft,
  listTaggedProcesses,
  waitUntil,
} from '../dev/acceptance/processes.ts';
import { isTestDependencyAvailable } from '../dev/testing/present.ts';
import type { RunJson } from '../report/json.ts';

const canRun =
  (await isTestDependencyAvailable('seccomp')) && (await isTestDependencyAvailable('python'));
const LOG_NODE = `python3 -B ${path.join(ROOT, 'src/clusters/storage/testdata/log_node.py')}`;

function scheduleFlags(cwd: string, duration: string, ...faults: readonly object[]): string[] {
  writeFileSync(path.join(cwd, 'faults.json'), JSON.stringify({ schema: 1, faults }));
  return ['--nodes', '1', '--schedule', 'faults.json', '--duration', duration, '--no-html'];
}

describe.runIf(canRun)('storage faults', () => {
  test.each([
    ['', 0],
    ['no-sync', 1],
  ])('a power failure of a Maelstrom node loses only unsynced writes (%s)', async (bug, exit) => {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const power = {
      kind: 'power',
      shape: 'one',
      nodes: ['n0'],
      value: { nodes: ['n0'] },
      on: 'write',
    };
    const flags = scheduleFlags(cwd, '4s', { ...power, at: '1s', duration: '500ms' });
    const args = ['run', '--bin', `${LOG_NODE} ${bug}`, '--rate', '200/s', ...flags];
    const { stdout } = await gong(args, { id: randomUUID(), cwd, exit });
    expect(/n0 lost power in fault 1;[^]*bytes of log.* \(storage model ext4\)/.test(stdout)).toBe(
      exit === 1,
    );
  });

  test('a crash with a recovery interrupts the restart at the sites that load does not reach', async () => {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const crash = { kind: 'crash-point', shape: 'one', at: '1s', duration: '300ms', recovery: {} };
    const args = [
      'run',
      '--bin',
      LOG_NODE,
      '--rate',
      '200/s',
      '--json',
      ...scheduleFlags(cwd, '6s', crash),
    ];
    const { faults }: RunJson = JSON.parse(
      (await gong(args, { id: randomUUID(), cwd, exit: 0 })).stdout,
    );
    expect(faults).toMatchObject([
      { value: { recovery: expect.arrayContaining(['after truncate log']) } },
    ]);
  });

  test('a run that replays a run directory strikes at the same site', async () => {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const run = async (flags: string[]): Promise<RunJson> =>
      JSON.parse(
        (
          await gong(['run', '--bin', LOG_NODE, '--rate', '200/s', ...flags, '--json'], {
            id: randomUUID(),
            cwd,
            exit: 0,
          })
        ).stdout,
      );
    const crash = { kind: 'crash-point', shape: 'one', at: '500ms', duration: '500ms' };
    const first = await run(scheduleFlags(cwd, '3s', crash));
    const second = await run([
      '--nodes',
      '1',
      '--schedule',
      first.directory,
      '--duration',
      '3s',
      '--no-html',
    ]);
    const values = [first, second].map(
      ({ faults: [fault] }) => fault?.outcome === 'injected' && fault.value,
    );
    expect(values).toEqual([
      expect.objectContaining({ site: expect.stringContaining(' log after ') }),
      values[0],
    ]);
  });

  test.each([
    ['SIGKILL', []],
    ['SIGINT', []],
    ['SIGKILL', ['--bin', LOG_NODE]],
  ] as const)('after %s of Gong, no node is left in a held call (%j)', async (signal, store) => {
    await using directory = await createTempDirectory();
    const [cwd, id, node] = [directory.path, randomUUID(), store.length === 0 ? 'n1' : 'n0'];
    const slow = {
      kind: 'disk',
      shape: 'slow',
      nodes: [node],
      value: { nodes: [node], writesPerSecond: 1 },
    };
    const flags = scheduleFlags(cwd, '200s', { ...slow, at: '100ms', duration: '190s' });
    const { child, ended } = startProcess([GONG_PROGRAM, 'run', ...store, ...flags], { id, cwd });
    const log = path.join(cwd, 'results/latest/run.log');
    const isInjected = () => existsSync(log) && readFileSync(log, 'utf8').includes('disk:slow on');
    await waitUntil('the fault', 60_000, isInjected);
    expect(listTaggedProcesses(id).length).toBeGreaterThan(1);
    child.kill(signal);
    await ended;
    await assertNoProcessLeft(id);
  });
});
