import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Cluster, ProcessControl, UnexpectedExit } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { LaunchRequest } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { type DockerClusterOptions, launchDockerCluster } from './launch.ts';
import { requireLocalDockerEngine, hasEngine } from '../../dev/testing/local-engine.ts';
import {
  fetchFakeNodeStatus,
  createOptionsFactory,
  waitForNodeStatus,
  waitForAssertion,
} from './testing/fake-cluster.ts';
import { fakeContainer } from './testing/fake-container.ts';
import { listRunResources } from './testing/run-resources.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];
const optionsHere = createOptionsFactory();

describe.skipIf(!hasEngine)('a cluster in containers', () => {
  /** These tests share one cluster, so each must leave the nodes running. */
  const requests: LaunchRequest[] = [];
  const exits: UnexpectedExit[] = [];
  let cluster: Cluster;
  let options: DockerClusterOptions;
  let processes: ProcessControl;

  beforeAll(async () => {
    const container = {
      ...fakeContainer,
      launch(request: LaunchRequest) {
        requests.push(request);
        return fakeContainer.launch(request);
      },
    };
    options = { ...optionsHere(), container, spares: 1 };
    cluster = await launchDockerCluster(options);
    processes = defined(cluster.processes, 'the cluster has process control');
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    await Promise.all(cluster.nodes.map((node) => waitForNodeStatus(cluster, node)));
  });

  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    expect(exits).toEqual([]);
  });

  test('each node is launched with the pod addresses of its peers and the initial members', async () => {
    expect(cluster.spares).toEqual([n3]);
    const address = new Map(requests.map(({ node, host }) => [node, host]));
    expect(new Set(address.values()).size).toBe(3);
    for (const { node, peers, initial } of requests) {
      expect(initial).toEqual([n1, n2]);
      const others = cluster.nodes.filter((other) => other !== node);
      expect(peers.map(({ id }) => id)).toEqual(others);
      expect(peers.map(({ host }) => host)).toEqual(others.map((other) => address.get(other)));
    }
    await fetch(`${cluster.url(n1)}/send?to=n3&text=hello`);
    await waitForAssertion(async () =>
      expect((await waitForNodeStatus(cluster, n3)).received).toBe('hello'),
    );
  });

  test('client ports are published only on 127.0.0.1 and reach the node', async () => {
    const [holder] = await requireLocalDockerEngine().docker.listContainers({
      filters: { name: [`${options.clusterId}-n1$`] },
    });
    const ports = (holder?.Ports ?? []).filter(({ PublicPort }) => PublicPort !== undefined);
    expect(ports.map(({ IP }) => IP)).toEqual(['127.0.0.1']);
    const port = defined(ports[0], 'a port is published').PublicPort;
    expect(port).toBeLessThan(32_768);
    const response = await fetch(`http://127.0.0.1:${port}/status`);
    expect(await response.json()).toMatchObject({ node: 'n1' });
  });

  test('a killed node refuses connections and restarts as a new process with its data', async () => {
    const before = processes.pid(n2);
    const { starts } = await waitForNodeStatus(cluster, n2);
    expect(before).toBeGreaterThan(0);
    await processes.kill(n2);
    expect(processes.pid(n2)).toBeUndefined();
    await expect(fetchFakeNodeStatus(cluster, n2)).rejects.toThrow();
    expect(await fetchFakeNodeStatus(cluster, n1)).toMatchObject({ node: 'n1' });
    await processes.kill(n2);
    await expect(processes.pause(n2)).rejects.toThrow('n2 is down');
    await processes.start(n2);
    expect(await waitForNodeStatus(cluster, n2)).toMatchObject({ node: 'n2', starts: starts + 1 });
    expect(processes.pid(n2)).not.toBe(before);
    const log = 'n2 runs\n'.repeat(starts + 1);
    await waitForAssertion(() =>
      expect(readFileSync(join(options.logDir, 'n2.log'), 'utf8')).toBe(log),
    );
  });

  test('a paused node responds only after it is resumed, and can be killed while paused', async () => {
    const { starts } = await waitForNodeStatus(cluster, n1);
    await processes.pause(n1);
    await processes.pause(n1);
    let hasResponded = false;
    const response = fetchFakeNodeStatus(cluster, n1, { limitMs: 60_000 }).finally(
      () => (hasResponded = true),
    );
    for (let i = 0; i < 20; i++) await waitForNodeStatus(cluster, n2);
    expect(hasResponded).toBe(false);
    await processes.resume(n1);
    expect(await response).toMatchObject({ node: 'n1', starts });
    await processes.resume(n1);
    // The operations run in call order, although they are not awaited individually.
    await Promise.all([
      processes.pause(n1),
      processes.kill(n1),
      processes.resume(n1),
      processes.start(n1),
    ]);
    expect(await waitForNodeStatus(cluster, n1)).toMatchObject({ starts: starts + 1 });
  });
});

describe.skipIf(!hasEngine)('shutdown of a cluster in containers', () => {
  test('an unexpected exit is reported once, even to a listener that is added later', async () => {
    const options = { ...optionsHere(), settings: { crash: 'n2' } };
    await using cluster = await launchDockerCluster(options);
    await waitForAssertion(() => expect(cluster.processes?.pid(n2)).toBeUndefined());
    const exits: UnexpectedExit[] = [];
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    await waitForAssertion(() =>
      expect(exits).toMatchObject([{ node: n2, code: 3, signal: null }]),
    );
    process.kill(defined(cluster.processes?.pid(n1), 'n1 is running'), 'SIGKILL');
    await waitForAssertion(() =>
      expect(exits[1]).toMatchObject({ node: n1, code: null, signal: 'SIGKILL' }),
    );
    expect(exits).toHaveLength(2);
  });

  test('disposal removes all Docker resources in any node state, and is idempotent', async () => {
    const plain = { ...optionsHere(), settings: { deaf: 'n2' } };
    const options = { ...plain, archiveDir: join(plain.logDir, 'data') };
    const cluster = await launchDockerCluster(options);
    const processes = defined(cluster.processes, 'the cluster has process control');
    const exits: UnexpectedExit[] = [];
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    await waitForNodeStatus(cluster, n2);
    expect(await listRunResources(requireLocalDockerEngine(), options.clusterId)).toHaveLength(
      2 * 2 + 1 + 1 + 2,
    );
    await processes.pause(n1);
    const starting = processes
      .kill(n2)
      .then(() => processes.start(n2))
      .catch(() => {});
    await Promise.all([cluster[Symbol.asyncDispose](), cluster[Symbol.asyncDispose]()]);
    await starting;
    expect(await listRunResources(requireLocalDockerEngine(), options.clusterId)).toEqual([]);
    expect(exits).toEqual([]);
    await expect(processes.start(n1)).rejects.toThrow();
    // The archive contains the node's data, such as its start counter file.
    expect(readFileSync(join(options.archiveDir, 'n2.tar'), 'latin1')).toContain('data/starts');
  });

  test('a launch that is aborted at any step leaves no Docker resources behind', async () => {
    for (const step of [2, 3, 5]) {
      let steps = 0;
      const signal = {
        throwIfAborted() {
          if (++steps === step) throw new Error('enough');
        },
      } as AbortSignal;
      const options = { ...optionsHere(), signal };
      await expect(launchDockerCluster(options)).rejects.toThrow('enough');
      expect(await listRunResources(requireLocalDockerEngine(), options.clusterId)).toEqual([]);
    }
  });

  test('launching a program that is missing from the image fails with an error that names it', async () => {
    const container = { image: 'raft', launch: () => ({ command: 'no-such', args: [], env: {} }) };
    const options = { ...optionsHere(), container };
    await expect(launchDockerCluster(options)).rejects.toMatchObject({
      kind: 'infrastructure',
      code: 'GONG-E213',
      why: expect.stringContaining('no-such') as unknown,
    });
    expect(await listRunResources(requireLocalDockerEngine(), options.clusterId)).toEqual([]);
  });
});
