import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withDataCorruption } from '../../clusters/damage.ts';
import { launchDockerCluster } from '../../clusters/docker/launch.ts';
import { hasEngine } from '../../dev/testing/local-engine.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import type { Cluster, UnexpectedExit } from '../../contracts/cluster.ts';
import { nodeId, type NodeId } from '../../contracts/names.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget } from './index.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

const target = makeRaftTarget();
const [n1, n2] = ['n1', 'n2'].map(nodeId) as [NodeId, NodeId];

/** Launches real nodes with log entries on every disk and a snapshot on n2. */
async function launch(isInContainers: boolean) {
  const directory = mkdtempSync(join(tmpdir(), 'gong-damage-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const logDir = join(directory, 'logs');
  const options = {
    nodes: 3,
    logDir,
    settings: {
      'raft.electionTimeout': '300..600ms',
      'raft.heartbeatInterval': '50ms',
      'raft.snapshotThreshold': '100',
    },
    clusterId: `gong-damage-${process.pid}`,
  };
  const launched = isInContainers
    ? await launchDockerCluster({
        ...options,
        container: defined(target.container, 'the target has a container image'),
        uses: new Set(['damage']),
      })
    : await launchLocalCluster({ ...options, target, dataDir: join(directory, 'data') });
  onTestFinished(() => launched[Symbol.asyncDispose]());
  const { signal } = new AbortController();
  const cluster = withDataCorruption(launched, { target, clock: systemClock(), signal });
  const exits: UnexpectedExit[] = [];
  cluster.onUnexpectedExit((exit) => exits.push(exit));
  for (let value = 1; value <= 150; value++) await write(cluster, value);
  const processes = defined(cluster.processes, 'the cluster has process control');
  for (let hasSnapshot = false; !hasSnapshot;) {
    await processes.kill(n2);
    {
      await using files = await defined(cluster.files, 'the cluster has file access').open(n2);
      hasSnapshot = (await files.list()).some(({ path }) => /^snapshot-\d/.test(path));
    }
    await processes.start(n2);
    await waitUntilServing(cluster, n2);
  }
  // The snapshot may just have superseded a WAL segment. Two more sequential writes extend the log
  // past the snapshot, so that the segments damaged later are all needed.
  for (const value of [151, 152]) {
    await write(cluster, value);
    await waitUntilCaughtUp(cluster, n2);
  }
  const log = (node: NodeId): string => readFileSync(join(logDir, `${node}.log`), 'utf8');
  return { cluster, processes, exits, log };
}

function waitUntilServing(cluster: Cluster, node: NodeId): Promise<void> {
  return vi.waitFor(
    async () => expect(await target.probe(cluster.url(node), SECOND)).toHaveProperty('role'),
    { timeout: 30_000, interval: 50 },
  );
}

/** Resolves when the node has applied as much as any other node. */
function waitUntilCaughtUp(cluster: Cluster, node: NodeId): Promise<void> {
  const applied = async (one: NodeId): Promise<number> => {
    const status = await target.probe(cluster.url(one), SECOND);
    return ('lastApplied' in status && status.lastApplied) || 0;
  };
  return vi.waitFor(
    async () => {
      const all = await Promise.all(cluster.nodes.map(applied));
      expect(await applied(node)).toBeGreaterThanOrEqual(Math.max(...all));
    },
    { timeout: 30_000, interval: 50 },
  );
}

async function write(cluster: Cluster, value: number): Promise<void> {
  await using client = target.connect(cluster.url(n1), {
    readMode: 'linearizable',
    model: 'cas-register',
    inSessions: false,
  });
  await vi.waitFor(
    async () => {
      const completion = await client.invoke({ f: 'write', key: 'k', value }, SECOND);
      expect(completion.type).toBe('ok');
    },
    { timeout: 30_000, interval: 20 },
  );
}

test('a local node refuses a damaged log, tolerates a damaged snapshot, and recovers after the heal', () =>
  refusesOrRepairs(false));

test.runIf(hasEngine)(
  'a containerized node refuses a damaged log, tolerates a damaged snapshot, and recovers',
  () => refusesOrRepairs(true),
);

async function refusesOrRepairs(isInContainers: boolean): Promise<void> {
  const { cluster, processes, exits, log } = await launch(isInContainers);
  const damage = defined(cluster.damage, 'the target supports data corruption');
  for (const [kind, file] of [
    ['bit-flip', /^wal-\d+\.log@\d+$/],
    ['missing-file', /^wal-\d+\.log$/],
  ] as const) {
    const fault = await damage.damage([n2], kind);
    expect(fault.looks).toEqual([
      {
        type: 'damage',
        node: n2,
        wanted: kind,
        done: kind,
        file: expect.stringMatching(file) as unknown,
        answer: 'refused',
      },
    ]);
    expect(processes.pid(n2)).toBeUndefined();
    // The node's last output may not have reached the log file yet.
    await vi.waitFor(() => expect(log(n2)).toContain('corrupt or missing'), 30_000);
    await write(cluster, 1000);
    await fault[Symbol.asyncDispose]();
    await waitUntilServing(cluster, n2);
  }
  const fault = await damage.damage([n2], 'snapshot');
  expect(fault.looks).toMatchObject([{ done: 'snapshot', answer: 'served' }]);
  await fault[Symbol.asyncDispose]();
  expect(await target.probe(cluster.url(n2), SECOND)).toHaveProperty('role');
  expect(exits).toEqual([]);
}
