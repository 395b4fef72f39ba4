import { expect, test } from 'vitest';
import type { ActiveDiskFault } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import { ContainerDataLocator } from './data-locator.ts';
import { DiskFaultInjector } from './disk-control.ts';
import type { DiskManager } from './disk-manager.ts';
import { type Pod, PodProcessManager } from './pods.ts';

const n1 = nodeId('n1');

/** Creates one node and its disk, with a fake Docker engine. */
function setUpDisk() {
  const pods = new PodProcessManager([n1]);
  const exits: unknown[] = [];
  pods.onUnexpectedExit(({ code }) => exits.push(code));
  let pid: number | undefined = 7;
  const crash = (code: number): void => {
    pid = undefined;
    pods.handleExit({ node: n1, code, signal: null, isExpected: false, lastLines: [] });
  };
  const process = {
    get pid() {
      return pid;
    },
    kill: async () => void (pid = undefined),
    pause: async () => {},
    start: async (): Promise<void> => {
      pid = 8;
    },
  };
  pods.add({ node: n1, process, container: { id: 'c1' } } as unknown as Pod);
  /** The error message that a probe write returns. */
  let trouble = '';
  const manager = {
    deviceNumber: () => '7:1',
    run: async (script: string) => (script.startsWith('cat ') ? `1.00 1.01 ${trouble}\n` : ''),
  };
  const locator = new ContainerDataLocator({} as never, {} as never, pods);
  const disks = new DiskFaultInjector(manager as unknown as DiskManager, pods, locator);
  const heal = async (fault: ActiveDiskFault): Promise<void> => {
    trouble = '';
    await fault[Symbol.asyncDispose]();
  };
  return { disks, crash, exits, heal, meets: (message: string) => (trouble = message), process };
}

test('a node exit is expected while its disk is full, but is a crash after the heal', async () => {
  const { disks, crash, exits, heal, meets: failWritesWith, process } = setUpDisk();
  failWritesWith('No space left');
  const fault = await disks.injectFailure([n1], { type: 'full' });
  crash(1);
  process.start = async () => crash(2);
  await heal(fault);
  expect(exits).toEqual([2]);
});

test('a node that exits while recovering from a power failure is reported as crashed', async () => {
  const { disks, crash, exits, heal, process } = setUpDisk();
  const fault = await disks.failPower([n1]);
  process.start = async () => crash(3);
  await heal(fault);
  expect(exits).toEqual([3]);
});

test('a node exit during a slow disk fault is reported as a crash', async () => {
  const { disks, crash, exits, heal } = setUpDisk();
  const fault = await disks.injectFailure([n1], { type: 'slow', writesPerSecond: 5 });
  crash(4);
  await heal(fault);
  expect(exits).toEqual([4]);
});
