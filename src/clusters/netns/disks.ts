import { mkdir, open, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../lib/processes/command.ts';
import type { ActiveDiskFault, Cluster, DiskFailureMode } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { assert } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { DataTracker, type DiskOwners } from '../data-tracker.ts';
import { DiskFaultControl, type DiskProbeOptions, type WriteObservation } from '../disk-faults.ts';
import { DirectoryDataLocator } from '../local/data-locator.ts';
import { locateMemoryDisk } from '../storage/memory-disk.ts';

/** Only written data uses memory. */
const DISK_BYTES = 2 ** 30;
/** A full disk shrinks to its contents plus this much, which a file then fills. */
const FILLER_BYTES = 2 ** 23;
const PROBE_BYTES = 2 ** 20;
const SHRINK_ATTEMPTS = 5;

const mount = async (...args: readonly string[]): Promise<void> =>
  void (await runCommand('setsid', ['mount', ...args]));

const diskPath = (dataDir: string, node: NodeId): string => locateMemoryDisk(dataDir, node).disk;

/** Mounts a file system in memory as the data directory of each node. */
export async function mountNodeDisks(dataDir: string, nodes: readonly NodeId[]): Promise<void> {
  await awaitAllSettled(
    nodes.map(async (node) => {
      const [{ disk, data }, own] = [locateMemoryDisk(dataDir, node), path.join(dataDir, node)];
      for (const directory of [disk, own]) await mkdir(directory, { recursive: true });
      await mount('-t', 'tmpfs', '-o', `size=${DISK_BYTES},mode=755`, 'gong', disk);
      await mkdir(data);
      await mount('--bind', data, own);
    }),
  );
}

/** Makes the disks of `mountNodeDisks` full or read-only. */
export class MemoryDiskFaults extends DiskFaultControl {
  readonly locator: DataTracker;
  readonly #dataDir: string;
  readonly #owners: DiskOwners;

  /** @param owners - if the system call filter injects other faults, both share its locator */
  constructor(dataDir: string, owners: DiskOwners & Pick<Cluster, 'disks'>) {
    super(owners);
    const shared = owners.disks?.locator;
    this.locator =
      shared instanceof DataTracker ? shared : new DirectoryDataLocator({ dataDir }, owners);
    this.#dataDir = dataDir;
    this.#owners = owners;
  }

  failPower(): Promise<ActiveDiskFault> {
    throw new Error('a disk in memory cannot lose power');
  }

  protected async failDisks(nodes: readonly NodeId[], { type }: DiskFailureMode): Promise<void> {
    assert(type !== 'slow', 'a disk in memory cannot be slow');
    const { processes } = this.#owners;
    await awaitAllSettled(
      nodes.map(async (node) => {
        if (type === 'full') return this.#fillDisk(node);
        // Linux refuses to remount a file system whose files are open for writing.
        await processes.kill(node);
        await this.#remount(node, 'ro');
        await processes.start(node);
      }),
    );
  }

  protected async repairDisks(nodes: readonly NodeId[], { type }: DiskFailureMode): Promise<void> {
    await awaitAllSettled(
      nodes.map(async (node) => {
        // A node that could not open its files is still starting or about to exit.
        if (type === 'read-only') await this.#owners.processes.kill(node);
        await this.#remount(node, `rw,size=${DISK_BYTES}`);
        await rm(this.#ownFile(node, 'filler'), { force: true });
      }),
    );
  }

  protected probeDisks(
    nodes: readonly NodeId[],
    { isHealed }: DiskProbeOptions,
  ): Promise<readonly WriteObservation[]> {
    return awaitAllSettled(
      nodes.map(async (node) => {
        const startMs = performance.now();
        // A probe that fails for lack of space keeps the blocks that the node has freed meanwhile.
        const file = this.#ownFile(node, isHealed ? 'probe' : 'filler');
        const error = await appendZeros(file, PROBE_BYTES);
        if (isHealed) await rm(file, { force: true });
        const tookNs = Math.round((performance.now() - startMs) * 1e6);
        return { type: 'write', node, isHealed, error, tookNs } as const;
      }),
    );
  }

  async #fillDisk(node: NodeId): Promise<void> {
    for (let left = SHRINK_ATTEMPTS; ; left--) {
      const { blocks, bfree, bsize } = await statfs(diskPath(this.#dataDir, node));
      try {
        await this.#remount(node, `size=${(blocks - bfree) * bsize + FILLER_BYTES}`);
        break;
      } catch (error) {
        // The node may have written more than the margin meanwhile.
        if (left === 1) throw error;
      }
    }
    await appendZeros(this.#ownFile(node, 'filler'), DISK_BYTES);
  }

  #remount(node: NodeId, options: string): Promise<void> {
    // The recorded options have ids of the parent user namespace, which a remount would reject.
    const flags = ['--options-mode', 'ignore', '-o', `remount,${options}`];
    return mount(...flags, diskPath(this.#dataDir, node));
  }

  #ownFile(node: NodeId, name: string): string {
    return path.join(diskPath(this.#dataDir, node), name);
  }
}

/** Returns the code of the error that ended the writes, or null. */
async function appendZeros(file: string, bytes: number): Promise<string | null> {
  const chunk = Buffer.alloc(PROBE_BYTES);
  try {
    await using handle = await open(file, 'a');
    for (let left = bytes; left > 0; left -= chunk.length) await handle.appendFile(chunk);
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}
