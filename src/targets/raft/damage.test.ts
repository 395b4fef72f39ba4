import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withDamage } from '../../clusters/damage.ts';
import { launchDockerCluster } from '../../clusters/docker/launch.ts';
import { hasEngine } from '../../dev/testing/engine-here.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import type { Cluster, UnexpectedExit } from '../../contracts/cluster.ts';
import { nodeId, type NodeId } from '../../contracts/names.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget } from './index.ts';

// Generous: a busy machine is no bug.
vi.setConfig({ testTimeout: 120_000 });

const target = makeRaftTarget();
const [n1, n2] = ['n1', 'n2'].map(nodeId) as [NodeId, NodeId];

/** Real nodes, with some entries on every disk, and a snapshot on that of the second. */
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
        container: defined(target.container, 'it runs in containers'),
        uses: new Set(['damage']),
      })
    : await launchLocalCluster({ ...options, target, dataDir: join(directory, 'data') });
  onTestFinished(() => launched[Symbol.asyncDispose]());
  const { signal } = new AbortController();
  const cluster = withDamage(launched, { target, clock: systemClock(), signal });
  const exits: UnexpectedExit[] = [];
  cluster.onUnexpectedExit((exit) => exits.push(exit));
  for (let value = 1; value <= 150; value++) await write(cluster, value);
  const processes = defined(cluster.processes, 'Gong has started them');
  for (let hasSnapshot = false; !hasSnapshot;) {
    await processes.kill(n2);
    {
      await using files = await defined(cluster.files, 'they can be reached').open(n2);
      hasSnapshot = (await files.list()).some(({ path }) => /^snapshot-\d/.test(path));
    }
    await processes.start(n2);
    await serves(cluster, n2);
  }
  // A file of the log may just have become superfluous by the snapshot. With two more writes, one after the
  // other, the log ends behind that, and none of what comes next can do without the one before.
  for (const value of [151, 152]) {
    await write(cluster, value);
    await hasApplied(cluster, n2);
  }
  const log = (node: NodeId): string => readFileSync(join(logDir, `${node}.log`), 'utf8');
  return { cluster, processes, exits, log };
}

function serves(cluster: Cluster, node: NodeId): Promise<void> {
  return vi.waitFor(
    async () => expect(await target.probe(cluster.url(node), SECOND)).toBeDefined(),
    { timeout: 30_000, interval: 50 },
  );
}

/** Resolves when it has applied what anybody has. */
function hasApplied(cluster: Cluster, node: NodeId): Promise<void> {
  const applied = async (one: NodeId): Promise<number> => {
    const status = await target.probe(cluster.url(one), SECOND);
    return (status !== undefined && 'lastApplied' in status && status.lastApplied) || 0;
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

test('a node refuses a damaged log, serves without a damaged snapshot, and has all again after the heal', () =>
  refusesOrRepairs(false));

test.runIf(hasEngine)('so does a node in a container', () => refusesOrRepairs(true));

async function refusesOrRepairs(isInContainers: boolean): Promise<void> {
  const { cluster, processes, exits, log } = await launch(isInContainers);
  const damage = defined(cluster.damage, 'its target says how');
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
    // Its last words may still be on their way to the file.
    await vi.waitFor(() => expect(log(n2)).toContain('damaged or missing'), 30_000);
    await write(cluster, 1000);
    await fault[Symbol.asyncDispose]();
    await serves(cluster, n2);
  }
  const fault = await damage.damage([n2], 'snapshot');
  expect(fault.looks).toMatchObject([{ done: 'snapshot', answer: 'served' }]);
  await fault[Symbol.asyncDispose]();
  expect(await target.probe(cluster.url(n2), SECOND)).toBeDefined();
  expect(exits).toEqual([]);
}
