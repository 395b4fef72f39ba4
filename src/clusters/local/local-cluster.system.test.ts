import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { UnexpectedExit } from '../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { launchLocalCluster, type LocalClusterOptions } from './launch.ts';
import { createLocalFileControl } from './node-files.ts';
import { LocalCluster } from './local-cluster.ts';
import { hasListener } from './port-owner.ts';
import { claimPorts, assignPorts, countRequiredPorts } from './ports.ts';
import { identifyProcess, isAlive, isSuspendedBySignal, type ProcessIdentity } from './proc.ts';
import { HOST } from './protocol.ts';
import type { FakeStatus } from './testdata/fake-node.ts';
import { fakeTarget } from './testdata/fake-target.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'gong-local-cluster-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function clusterOptions(directory: string): LocalClusterOptions {
  return {
    target: fakeTarget,
    nodes: 3,
    dataDir: join(directory, 'data'),
    logDir: join(directory, 'logs'),
    settings: {},
    clusterId: 'test',
  };
}

/** Launches a cluster, waits until its nodes respond, and records unexpected exits. */
async function launch(changes: Partial<LocalClusterOptions> = {}) {
  const directory = temporaryDirectory();
  const cluster = await launchLocalCluster({ ...clusterOptions(directory), ...changes });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const exits: UnexpectedExit[] = [];
  cluster.onUnexpectedExit((exit) => exits.push(exit));
  await Promise.all(cluster.nodes.map((node) => status(cluster, node)));
  return { cluster, exits, directory };
}

function until<T>(assertion: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(assertion, { timeout: 30_000, interval: 10 });
}

async function requestNode(cluster: LocalCluster, node: NodeId, path: string): Promise<FakeStatus> {
  const response = await fetch(cluster.url(node) + path, { signal: AbortSignal.timeout(20_000) });
  return (await response.json()) as FakeStatus;
}

function status(cluster: LocalCluster, node: NodeId): Promise<FakeStatus> {
  return until(() => requestNode(cluster, node, '/status'));
}

async function send(cluster: LocalCluster, from: NodeId, to: NodeId, text: string): Promise<void> {
  await requestNode(cluster, from, `/send?to=${to}&text=${encodeURIComponent(text)}`);
}

/** Identifies all processes of the cluster, so that a test can check for survivors. */
function processesOf(cluster: LocalCluster): ProcessIdentity[] {
  const pids = [cluster.supervisorPid, ...cluster.nodes.map((node) => cluster.processes.pid(node))];
  return pids.filter((pid) => pid !== undefined).map(identifyProcess);
}

function alive(processes: readonly ProcessIdentity[]): number[] {
  return processes.filter(isAlive).map(({ pid }) => pid);
}

test('each node responds at its URL with the pid that the cluster reports, and writes a log', async () => {
  const { cluster, directory } = await launch();
  expect(cluster.nodes).toEqual([n1, n2, n3]);
  for (const node of cluster.nodes) {
    expect(await status(cluster, node)).toMatchObject({ node, pid: cluster.processes.pid(node) });
    expect(readFileSync(join(directory, 'logs', `${node}.log`), 'utf8')).toBe(`${node} runs\n`);
  }
});

test('spare nodes run and have links to all nodes, but are not initial members', async () => {
  const requests: LaunchRequest[] = [];
  const target = {
    launch(request: LaunchRequest): LaunchSpec {
      requests.push(request);
      return fakeTarget.launch(request);
    },
  };
  const { cluster } = await launch({ target, spares: 2 });
  const [n4, n5] = [nodeId('n4'), nodeId('n5')];
  expect(cluster.nodes).toEqual([n1, n2, n3, n4, n5]);
  expect(cluster.spares).toEqual([n4, n5]);
  for (const { node, peers, initial } of requests) {
    expect(initial).toEqual([n1, n2, n3]);
    expect(peers.map(({ id }) => id)).toEqual(cluster.nodes.filter((other) => other !== node));
  }
  await using _cut = await cluster.links.cut([{ from: n1, to: n5 }]);
  await send(cluster, n1, n5, 'held');
  await send(cluster, n5, n1, 'open');
  await until(async () => expect(await status(cluster, n1)).toMatchObject({ received: 'open' }));
  expect(await status(cluster, n5)).toMatchObject({ received: '' });
});

test("with direct links, nodes get each other's real peer ports and no proxy", async () => {
  const requests: LaunchRequest[] = [];
  const target = {
    launch(request: LaunchRequest): LaunchSpec {
      requests.push(request);
      return fakeTarget.launch(request);
    },
  };
  const { cluster } = await launch({ target, hasDirectLinks: true });
  const ports = new Map(requests.map(({ node, peerPort }) => [node, peerPort]));
  for (const { peers, common } of requests) {
    expect(peers.map(({ port }) => port)).toEqual(peers.map(({ id }) => ports.get(id)));
    expect(common).toBeUndefined();
  }
  await send(cluster, n1, n2, 'hello');
  await until(async () => expect(JSON.stringify(await status(cluster, n2))).toContain('hello'));
});

test('a killed node exits and restarts as a new process with the same data', async () => {
  const { cluster, exits } = await launch();
  const before = await status(cluster, n2);
  await cluster.processes.kill(n2);
  expect(cluster.processes.pid(n2)).toBeUndefined();
  expect(isAlive(identifyProcess(before.pid))).toBe(false);
  await cluster.processes.kill(n2);
  await cluster.processes.start(n2);
  const after = await status(cluster, n2);
  expect(after.pid).not.toBe(before.pid);
  expect(after.pid).toBe(cluster.processes.pid(n2));
  expect(after.starts).toBe(before.starts + 1);
  expect(exits).toEqual([]);
});

/** Runs the node as the child of a shell, as `npm start` or a wrapper script would. */
const wrappedTarget = {
  launch(request: LaunchRequest): LaunchSpec {
    const { command, args, env } = fakeTarget.launch(request);
    return { command: 'sh', args: ['-c', '"$@"; exit $?', 'sh', command, ...args], env };
  },
};

test('pause, kill and shutdown reach a node that runs under a wrapper process', async () => {
  const { cluster, exits } = await launch({ target: wrappedTarget, nodes: 1 });
  const first = identifyProcess((await status(cluster, n1)).pid);
  expect(first.pid).not.toBe(cluster.processes.pid(n1));
  await cluster.processes.pause(n1);
  await until(async () => expect(await isSuspendedBySignal(first.pid)).toBe(true));
  await cluster.processes.resume(n1);
  await until(async () => expect(await isSuspendedBySignal(first.pid)).toBe(false));
  await cluster.processes.kill(n1);
  expect(isAlive(first)).toBe(false);
  await cluster.processes.start(n1);
  const second = identifyProcess((await status(cluster, n1)).pid);
  await cluster[Symbol.asyncDispose]();
  await until(() => expect(isAlive(second)).toBe(false));
  expect(exits).toEqual([]);
});

test('a node that was stopped by SIGSTOP can be killed', async () => {
  const { cluster, exits } = await launch({ nodes: 1 });
  const pid = defined(cluster.processes.pid(n1), 'the node is running');
  process.kill(pid, 'SIGSTOP');
  await cluster.processes.kill(n1);
  expect(isAlive(identifyProcess(pid))).toBe(false);
  expect(exits).toEqual([]);
});

test('an unexpected node exit is reported once, with its signal or exit code', async () => {
  const { cluster, exits } = await launch();
  process.kill(defined(cluster.processes.pid(n3), 'the node is running'), 'SIGKILL');
  await until(() =>
    expect(exits).toEqual([
      { node: n3, pid: expect.any(Number), code: null, signal: 'SIGKILL', lastLines: ['n3 runs'] },
    ]),
  );
  expect(cluster.processes.pid(n3)).toBeUndefined();
  await cluster.processes.start(n3);
  await status(cluster, n3);
  expect(exits.length).toBe(1);
});

test('an exit that occurs before any listener is added is delivered to the first listener', async () => {
  const directory = temporaryDirectory();
  await using cluster = await launchLocalCluster({
    ...clusterOptions(directory),
    settings: { crash: 'n2' },
  });
  await until(() => expect(cluster.processes.pid(n2)).toBeUndefined());
  const exit = await new Promise((resolve) => {
    cluster.onUnexpectedExit(resolve);
  });
  expect(exit).toEqual({
    node: n2,
    pid: expect.any(Number),
    code: 3,
    signal: null,
    lastLines: ['n2 runs'],
  });
});

test('a cut holds data on that link only, and the heal delivers it', async () => {
  const { cluster } = await launch();
  {
    await using cuts = new AsyncDisposableStack();
    cuts.use(await cluster.links.cut([{ from: n1, to: n2 }]));
    await send(cluster, n1, n2, 'held');
    await until(async () => {
      const traffic = await cluster.links.traffic({ from: n1, to: n2 });
      expect(traffic).toMatchObject({ forwardedBytes: 0, heldBytes: 4 });
    });
    await send(cluster, n2, n1, 'other way');
    await send(cluster, n3, n2, 'third');
    await until(async () => expect((await status(cluster, n1)).received).toBe('other way'));
    await until(async () => expect((await status(cluster, n2)).received).toBe('third'));
  }
  await until(async () => expect((await status(cluster, n2)).received).toBe('thirdheld'));
});

test('healing one of two overlapping cuts twice leaves the link cut until healAll', async () => {
  const { cluster } = await launch();
  const link = { from: n1, to: n2 };
  const first = await cluster.links.cut([link, { from: n2, to: n1 }]);
  const second = await cluster.links.cut([link]);
  await first[Symbol.asyncDispose]();
  await first[Symbol.asyncDispose]();
  await send(cluster, n1, n2, 'a');
  await until(async () => expect((await cluster.links.traffic(link)).heldBytes).toBe(1));
  expect((await status(cluster, n2)).received).toBe('');
  await cluster.links.healAll();
  await until(async () => expect((await status(cluster, n2)).received).toBe('a'));
  await second[Symbol.asyncDispose]();
});

test('peers notice that a node behind a cut was killed only after the heal', async () => {
  const { cluster } = await launch();
  await send(cluster, n1, n2, 'before');
  await until(async () => expect((await status(cluster, n2)).received).toBe('before'));
  const cut = await cluster.links.cut([{ from: n1, to: n2 }]);
  await cluster.processes.kill(n1);
  await cluster.processes.start(n1);
  await status(cluster, n1);
  expect((await status(cluster, n2)).ended).toBe(0);
  await cut[Symbol.asyncDispose]();
  await until(async () => expect((await status(cluster, n2)).ended).toBe(1));
});

/** Requests the node's status without a timeout. */
async function requestWithoutTimeout(cluster: LocalCluster, node: NodeId): Promise<FakeStatus> {
  return (await (await fetch(`${cluster.url(node)}/status`)).json()) as FakeStatus;
}

test('pause returns once the node is stopped, and the node responds only after resume', async () => {
  const { cluster, exits } = await launch({ nodes: 2 });
  const pid = defined(cluster.processes.pid(n1), 'the node is running');
  await cluster.processes.pause(n1);
  expect(await isSuspendedBySignal(pid)).toBe(true);
  expect(cluster.processes.pid(n1)).toBe(pid);
  let hasResponded = false;
  const response = requestWithoutTimeout(cluster, n1).finally(() => (hasResponded = true));
  for (let i = 0; i < 20; i++) await status(cluster, n2);
  expect(hasResponded).toBe(false);
  await cluster.processes.pause(n1);
  await cluster.processes.resume(n1);
  expect(await isSuspendedBySignal(pid)).toBe(false);
  expect((await response).pid).toBe(pid);
  await cluster.processes.resume(n1);
  expect(exits).toEqual([]);
});

test('concurrent pause, kill, resume and start calls on a node run in call order', async () => {
  const { cluster, exits } = await launch({ nodes: 1 });
  const before = await status(cluster, n1);
  await Promise.all([
    cluster.processes.pause(n1),
    cluster.processes.kill(n1),
    cluster.processes.resume(n1),
    cluster.processes.start(n1),
    cluster.processes.pause(n1),
    cluster.processes.resume(n1),
  ]);
  const after = await status(cluster, n1);
  expect(after.starts).toBe(before.starts + 1);
  expect(exits).toEqual([]);
});

test('stop ends a node gracefully, but kills one that is paused or ignores SIGTERM', async () => {
  const { cluster, exits } = await launch({ settings: { deaf: n2 } });
  await status(cluster, n2);
  await cluster.processes.pause(n3);
  const { processes } = cluster;
  expect(await processes.stop?.(n1, 3_600 * SECOND)).toBe(true);
  expect(await processes.stop?.(n2, 100 * MILLISECOND)).toBe(false);
  expect(await processes.stop?.(n3, 3_600 * SECOND)).toBe(false);
  expect(cluster.nodes.map((node) => cluster.processes.pid(node))).toEqual(
    cluster.nodes.map(() => undefined),
  );
  await cluster.processes.start(n1);
  expect((await status(cluster, n1)).starts).toBe(2);
  expect(exits).toEqual([]);
});

test('a throttled link queues data until it is healed', async () => {
  const { cluster } = await launch();
  const link = { from: n1, to: n2 };
  const narrow = await cluster.links.throttle?.([link], 1);
  // These bytes occupy the link for two minutes.
  const first = 'x'.repeat(120);
  await send(cluster, n1, n2, first);
  await until(async () => expect((await status(cluster, n2)).received).toBe(first));
  await send(cluster, n1, n2, 'second');
  await send(cluster, n3, n2, 'third');
  await until(async () => expect((await status(cluster, n2)).received).toBe(`${first}third`));
  await narrow?.[Symbol.asyncDispose]();
  await until(async () => expect((await status(cluster, n2)).received).toBe(`${first}thirdsecond`));
});

test('a node that is down cannot be paused', async () => {
  const { cluster } = await launch({ nodes: 1 });
  await cluster.processes.kill(n1);
  await expect(cluster.processes.pause(n1)).rejects.toThrow('n1 is down');
  await cluster.processes.resume(n1);
});

test('cluster disposal ends paused nodes, including one that is about to be paused', async () => {
  const { cluster, exits } = await launch();
  const processes = processesOf(cluster);
  await cluster.processes.pause(n1);
  const pausing = cluster.processes.pause(n2).catch(() => {});
  await cluster[Symbol.asyncDispose]();
  await pausing;
  expect(alive(processes)).toEqual([]);
  expect(exits).toEqual([]);
});

test('a slow link delays data on that link only, until it is healed', async () => {
  const { cluster } = await launch();
  const link = { from: n1, to: n2 };
  const hour = { delayNs: 3_600 * SECOND, jitterNs: 0 };
  const slow = await cluster.links.delayTraffic([link], hour);
  await using _other = await cluster.links.delayTraffic([link], { ...hour, delayNs: MILLISECOND });
  await send(cluster, n1, n2, 'late');
  await until(async () => expect((await cluster.links.traffic(link)).connections).toBe(1));
  await send(cluster, n2, n1, 'other way');
  await send(cluster, n3, n2, 'third');
  await until(async () => expect((await status(cluster, n1)).received).toBe('other way'));
  await until(async () => expect((await status(cluster, n2)).received).toBe('third'));
  await slow[Symbol.asyncDispose]();
  await until(async () => expect((await status(cluster, n2)).received).toBe('thirdlate'));
});

test('healAll ends delays, cuts and repeated resets', async () => {
  const { cluster } = await launch({ nodes: 2 });
  const link = { from: n1, to: n2 };
  const faults = [
    await cluster.links.delayTraffic([link], { delayNs: 3_600 * SECOND, jitterNs: 0 }),
    await cluster.links.cut([link]),
    await cluster.links.resetEvery([link], MILLISECOND),
  ];
  await cluster.links.healAll();
  for (let i = 0; i < 20; i++) await send(cluster, n1, n2, 'x');
  await until(async () => expect((await status(cluster, n2)).received).toBe('x'.repeat(20)));
  for (const fault of faults) await fault[Symbol.asyncDispose]();
  expect(await cluster.links.traffic(link)).toMatchObject({ connections: 1, resets: 0 });
});

test('a link can be reset once, or repeatedly until the fault is healed', async () => {
  const { cluster } = await launch();
  const link = { from: n1, to: n2 };
  const untouched = { from: n3, to: n2 };
  await send(cluster, n3, n2, 'x');
  await send(cluster, n1, n2, 'a');
  await until(async () => expect((await status(cluster, n2)).received).toHaveLength(2));
  expect(await cluster.links.reset([link])).toBe(1);
  const resets = async (): Promise<number> => (await cluster.links.traffic(link)).resets;
  expect(await resets()).toBe(1);
  const resetting = await cluster.links.resetEvery([link], MILLISECOND);
  await until(async () => {
    await send(cluster, n1, n2, 'b');
    expect(await resets()).toBeGreaterThan(4);
  });
  await resetting[Symbol.asyncDispose]();
  // A connection that is opened after the heal is not reset.
  await until(async () => {
    await send(cluster, n1, n2, 'c');
    expect((await status(cluster, n2)).received).toContain('c');
  });
  const { connections } = await cluster.links.traffic(link);
  for (let i = 0; i < 20; i++) await send(cluster, n1, n2, 'd');
  await until(async () => {
    expect((await status(cluster, n2)).received).toContain('d'.repeat(20));
  });
  expect((await cluster.links.traffic(link)).connections).toBe(connections);
  expect(await cluster.links.traffic(untouched)).toMatchObject({ connections: 1, resets: 0 });
});

test('cluster disposal ends nodes that are stopped or ignore SIGTERM, and frees the ports', async () => {
  const basePort = await freeBasePort(countRequiredPorts(3));
  const { cluster, exits } = await launch({ settings: { deaf: 'n2' }, basePort });
  const processes = processesOf(cluster);
  expect(alive(processes).length).toBe(4);
  process.kill(defined(cluster.processes.pid(n3), 'the node is running'), 'SIGSTOP');
  await Promise.all([cluster[Symbol.asyncDispose](), cluster[Symbol.asyncDispose]()]);
  expect(alive(processes)).toEqual([]);
  expect(exits).toEqual([]);
  const socket = connect(Number(new URL(cluster.url(n1)).port), HOST);
  const [error] = (await once(socket, 'error')) as [NodeJS.ErrnoException];
  expect(error.code).toBe('ECONNREFUSED');
});

test('cluster disposal during a node start leaves no process running', async () => {
  const { cluster } = await launch();
  await cluster.processes.kill(n1);
  const starting = cluster.processes.start(n1).catch(() => {});
  await cluster[Symbol.asyncDispose]();
  await starting;
  expect(cluster.nodes.map((node) => cluster.processes.pid(node))).toEqual(
    cluster.nodes.map(() => undefined),
  );
  await expect(cluster.processes.start(n1)).rejects.toThrow(UserError);
});

test('a kill that follows an unawaited start ends the started process', async () => {
  const { cluster } = await launch({ nodes: 1 });
  await cluster.processes.kill(n1);
  const starting = cluster.processes.start(n1);
  await cluster.processes.kill(n1);
  await starting;
  expect(cluster.processes.pid(n1)).toBeUndefined();
});

test('a launch that is aborted at any step leaves no listener behind', async () => {
  const basePort = await freeBasePort(countRequiredPorts(3));
  for (const step of [1, 2, 3, 4]) {
    const ports: number[] = [];
    const target = {
      launch(request: LaunchRequest): LaunchSpec {
        ports.push(request.clientPort, ...request.peers.map((peer) => peer.port));
        return fakeTarget.launch(request);
      },
    };
    let steps = 0;
    const signal = {
      throwIfAborted() {
        if (++steps === step) throw new Error('enough');
      },
    } as AbortSignal;
    const options = clusterOptions(temporaryDirectory());
    const launching = launchLocalCluster({ ...options, basePort, target, signal });
    await expect(launching).rejects.toThrow('enough');
    expect(ports.length).toBe(step === 1 ? 0 : 9);
    expect(await Promise.all(ports.map(hasListener))).toEqual(ports.map(() => false));
  }
});

test('a link port that another process takes after the free-port check is named in the error', async () => {
  await using claimed = await claimPorts(countRequiredPorts(2));
  const layout = assignPorts([n1, n2], claimed.ports);
  const { port } = defined(layout.links[1], 'n2->n1');
  const server = createServer().listen(port, HOST);
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const directory = temporaryDirectory();
  await expect(
    LocalCluster.open({
      layout,
      specs: new Map(),
      logDir: directory,
      removeOnExit: [],
      files: createLocalFileControl(directory),
    }),
  ).rejects.toMatchObject({
    code: 'GONG-E031',
    message: `port ${port} for the link n2->n1 is in use`,
  });
});

test('a missing node command causes the infrastructure error GONG-E035', async () => {
  const launching = launch({
    target: { launch: () => ({ command: '/nonexistent/node', args: [], env: {} }) },
  });
  await expect(launching).rejects.toMatchObject({
    kind: 'infrastructure',
    code: 'GONG-E035',
    why: expect.stringContaining('ENOENT') as unknown,
  });
});

/** Returns a base port followed by `count` free ports, which stay reserved during the test. */
async function freeBasePort(count: number): Promise<number> {
  for (;;) {
    const claimed = await claimPorts(count);
    onTestFinished(() => claimed[Symbol.asyncDispose]());
    const { ports } = claimed;
    const first = defined(ports[0], 'at least one port was reserved');
    if (ports.at(-1) === first + count - 1) return first - 1;
  }
}

test('a base port determines the ports, and a port in use is reported with its process', async () => {
  const base = await freeBasePort(countRequiredPorts(2));
  {
    const { cluster } = await launch({ basePort: base, nodes: 2 });
    expect(cluster.url(n1)).toBe(`http://127.0.0.1:${base + 1}`);
    await cluster[Symbol.asyncDispose]();
  }
  // This is n2's peer port in a cluster of two nodes.
  const server = createServer().listen(base + 4, HOST);
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  await expect(launch({ basePort: base, nodes: 2 })).rejects.toMatchObject({
    kind: 'infrastructure',
    code: 'GONG-E031',
    message: `port ${base + 4} for n2's peers is in use`,
    why: expect.stringContaining(
      process.platform === 'linux' ? `is held by pid ${process.pid} (` : 'in use',
    ) as unknown,
  });
});

test('restarting a node fails with GONG-E031 if its port was taken while it was down', async () => {
  const { cluster } = await launch({ nodes: 1 });
  await cluster.processes.kill(n1);
  const port = Number(new URL(cluster.url(n1)).port);
  const server = createServer().listen(port, HOST);
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  if (process.platform !== 'linux') return;
  await expect(cluster.processes.start(n1)).rejects.toMatchObject({ code: 'GONG-E031' });
});
