import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type {
  Cluster,
  DiskControl,
  ProcessControl,
  UnexpectedExit,
} from '../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { launchDockerCluster } from './launch.ts';
import { requireLocalDockerEngine, hasEngine } from '../../dev/testing/local-engine.ts';
import { fakeContainer } from './testing/fake-container.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 240_000 });

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const clusterId = `gong-disks-${process.pid}`;

/** A script that writes and syncs `count` times, then prints `ok` or the error code. */
const WRITE = `
const fs = require('node:fs');
const [file, count] = process.argv.slice(1);
const startedMs = performance.now();
let result = 'ok';
try {
  const fd = fs.openSync(file, 'a');
  for (let i = 0; i < Number(count); i++) {
    fs.writeSync(fd, Buffer.alloc(8192, 1));
    fs.fsyncSync(fd);
  }
} catch (error) { result = error.code; }
console.log(result, performance.now() - startedMs);
`;

async function inContainer(node: NodeId, ...command: string[]): Promise<string> {
  const { docker } = requireLocalDockerEngine();
  const container = docker.getContainer(`${clusterId}-${node}-node`);
  const call = await container.exec({ Cmd: command, AttachStdout: true, AttachStderr: true });
  const stream = await call.start({});
  const output = new PassThrough();
  docker.modem.demuxStream(stream, output, output);
  stream.on('end', () => output.end());
  return text(output);
}

async function write(node: NodeId, file: string, count = 1) {
  const output = await inContainer(node, 'node', '-e', WRITE, file, String(count));
  const [result, tookMs] = output.trim().split(' ');
  return { result, tookNs: Number(tookMs) * MILLISECOND };
}

describe.runIf(hasEngine)('disk faults in containers', () => {
  const directory = mkdtempSync(join(tmpdir(), 'gong-disks-'));
  const exits: UnexpectedExit[] = [];
  let cluster: Cluster;
  let disks: DiskControl;
  let processes: ProcessControl;

  beforeAll(async () => {
    cluster = await launchDockerCluster({
      container: fakeContainer,
      nodes: 2,
      logDir: directory,
      settings: {},
      clusterId,
      uses: new Set(['disks']),
    });
    disks = defined(cluster.disks, 'the cluster was launched with disk faults');
    processes = defined(cluster.processes, 'the cluster has process control');
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    // Wait until each node has written its start counter.
    for (const node of cluster.nodes) {
      await vi.waitFor(() => fetch(`${cluster.url(node)}/status`), {
        timeout: 60_000,
        interval: 50,
      });
    }
  });

  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true, force: true });
    expect(exits).toEqual([]);
    // Loop devices are visible here only if the engine runs on this machine.
    await vi.waitFor(() => expect(devicesInUse()).toEqual([]), { timeout: 60_000, interval: 50 });
  });

  test('a full disk rejects writes until the heal and does not affect another node', async () => {
    {
      await using _full = await disks.injectFailure([n1], { type: 'full' });
      expect((await write(n1, '/data/full')).result).toBe('ENOSPC');
      expect((await write(n2, '/data/full')).result).toBe('ok');
    }
    expect((await write(n1, '/data/full')).result).toBe('ok');
  });

  test('a read-only disk rejects writes, and the heal restarts its node on a fresh mount', async () => {
    await write(n1, '/data/before');
    const pid = processes.pid(n1);
    {
      await using _failed = await disks.injectFailure([n1], { type: 'read-only' });
      // The error code depends on the kernel version.
      expect((await write(n1, '/data/later')).result).toMatch(/^(EROFS|EIO|EUCLEAN)$/);
      expect(await inContainer(n1, 'ls', '/data')).toContain('before');
    }
    expect(processes.pid(n1)).toBeDefined();
    expect(processes.pid(n1)).not.toBe(pid);
    expect((await write(n1, '/data/later')).result).toBe('ok');
  });

  test('a slow disk limits the write rate until the heal', async () => {
    const writesPerSecond = 5;
    // Read the limits of cgroup v1 or v2. The speed after the heal depends on the machine.
    const limits = (): Promise<string> => {
      const files = ['io.max', 'blkio/blkio.throttle.write_iops_device'];
      const all = files.map((file) => `/sys/fs/cgroup/${file}`).join(' ');
      return inContainer(n1, 'sh', '-c', `cat ${all} 2>/dev/null`);
    };
    {
      await using _slow = await disks.injectFailure([n1], { type: 'slow', writesPerSecond });
      const { result, tookNs } = await write(n1, '/data/slow', 6);
      expect(result).toBe('ok');
      // Assert only a lower bound, which load cannot break. The first write may not be delayed.
      expect(tookNs).toBeGreaterThan((4 / writesPerSecond) * 1_000 * MILLISECOND);
      expect(await limits()).toMatch(/^7:\d+ .*\b5\b/m);
    }
    expect(await limits()).not.toMatch(/^7:/m);
  });

  test('a power failure kills all nodes and drops unsynced data, and the heal restarts them', async () => {
    const nodes = [n1, n2];
    for (const node of nodes) {
      expect((await write(node, '/data/synced')).result).toBe('ok');
    }
    const powerFailure = await disks.failPower(nodes);
    expect(nodes.map((node) => processes.pid(node))).toEqual([undefined, undefined]);
    await powerFailure[Symbol.asyncDispose]();
    // An unsynced file from this test might survive, because any fsync can flush it.
    const lost = { type: 'power-failure', hasSynced: true, hasUnsynced: false };
    expect(powerFailure.looks).toEqual(nodes.map((node) => ({ ...lost, node })));
    for (const node of nodes) {
      expect(await inContainer(node, 'find', '/data', '-size', '+0')).toContain('/data/synced\n');
    }
  });

  test('the files of a stopped node can be read, modified, removed and restored', async () => {
    const files = defined(cluster.files, 'disk faults include file access');
    await inContainer(
      n1,
      'sh',
      '-c',
      "echo 0123456789 >/data/it\\'s; mkdir -p /data/a; touch /data/a/b",
    );
    await processes.kill(n1);
    {
      await using stored = await files.open(n1);
      expect(await stored.list()).toEqual(
        expect.arrayContaining([
          { path: "it's", bytes: 11 },
          { path: 'a/b', bytes: 0 },
        ]),
      );
      expect(Buffer.from(await stored.read("it's", 7, 100)).toString()).toBe('789\n');
      await stored.write("it's", 3, Uint8Array.of(0, 255));
      await stored.moveAside('a/b');
    }
    await processes.start(n1);
    expect(await inContainer(n1, 'ls', '/data/a')).toBe('');
    expect(await inContainer(n1, 'sh', '-c', "od -An -tx1 /data/it\\'s")).toContain('32 00 ff 35');
    await processes.kill(n1);
    {
      await using stored = await files.open(n1);
      await stored.restore('a/b');
    }
    await processes.start(n1);
    expect(await inContainer(n1, 'ls', '/data/a')).toBe('b\n');
  });

  test('removeAll deletes all files of one node, including hidden files', async () => {
    const files = defined(cluster.files, 'disk faults include file access');
    await inContainer(n1, 'sh', '-c', 'mkdir -p /data/d; touch /data/d/e /data/.f /data/..g');
    await inContainer(n2, 'touch', '/data/untouched');
    await processes.kill(n1);
    {
      await using stored = await files.open(n1);
      expect(await stored.list()).toContainEqual({ path: '..g', bytes: 0 });
      await stored.removeAll();
      expect(await stored.list()).toEqual([]);
    }
    await processes.start(n1);
    expect(await inContainer(n2, 'ls', '/data')).toContain('untouched');
  });

  test('healAll heals all remaining disk faults', async () => {
    await disks.injectFailure([n1], { type: 'full' });
    await disks.failPower([n2]);
    await disks.healAll();
    expect(processes.pid(n2)).toBeDefined();
    for (const node of [n1, n2]) expect((await write(node, '/data/last')).result).toBe('ok');
  });
});

/** Returns the loop devices that belong to this test's cluster. */
function devicesInUse(): readonly string[] {
  if (!existsSync('/sys/block')) return [];
  return readdirSync('/sys/block').filter((device) => {
    const file = `/sys/block/${device}/loop/backing_file`;
    return existsSync(file) && readFileSync(file, 'utf8').includes(clusterId);
  });
}
