import { fileURLToPath } from 'node:url';
import type { LocalCluster } from '../../../clusters/local/local-cluster.ts';
import type { NodeId } from '../../../contracts/names.ts';

import { defined } from '../../../lib/assert.ts';
import { makeRaftTarget, type RaftTarget } from '../../../targets/raft/index.ts';
import { createTempDirectory } from '../gong.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';
import { DevCluster } from '../../nodes.ts';

const NON_DURABLE_NODE_PATH = fileURLToPath(
  new URL('../../../raft/defects/process/volatile-main.ts', import.meta.url),
);
const SECOND = 1_000_000_000;
/** Elections are short, so that a round consists mostly of process starts. */
const FAST_ELECTION_SETTINGS = {
  'raft.electionTimeout': '100..200ms',
  'raft.heartbeatInterval': '20ms',
};
const WRITES_PER_ROUND = 40;

export const durability: Scenario = {
  name: 'durability',
  promise:
    'kill -9 of every node loses no acknowledged write; on a volatile disk, writes are lost ' +
    'only without fsync',
  isQuiet: true,
  async run({ isShort, log }) {
    const rounds = isShort ? 3 : 200;
    const volatileRounds = isShort ? 2 : 20;
    for (const nodes of [1, 3]) {
      const { lost, acknowledged } = await runKillRounds({ nodes, rounds });
      must(lost.length === 0, `${nodes} nodes lost ${lost.length}: ${lost.slice(0, 5).join(', ')}`);
      log(`${nodes} node(s), ${rounds} rounds of kill -9: ${acknowledged} acknowledged, 0 lost`);
    }
    for (const nodes of [1, 3]) {
      const kept = await runKillRounds({
        nodes,
        rounds: volatileRounds,
        entry: NON_DURABLE_NODE_PATH,
      });
      must(kept.lost.length === 0, `volatile disk with fsync lost ${kept.lost.join(', ')}`);
      const options = {
        nodes,
        rounds: volatileRounds,
        entry: NON_DURABLE_NODE_PATH,
        fsync: 'never',
      };
      const forgot = await runKillRounds(options);
      must(forgot.lost.length > 0, 'raft.fsync=never on a volatile disk lost nothing');
      log(
        `${nodes} node(s), volatile disk, ${volatileRounds} rounds: with fsync ` +
          `${kept.acknowledged} acknowledged, 0 lost; raft.fsync=never lost ` +
          `${forgot.lost.length} of ${forgot.acknowledged}`,
      );
    }
  },
};

async function runKillRounds(options: {
  readonly nodes: number;
  readonly rounds: number;
  readonly entry?: string;
  readonly fsync?: string;
}): Promise<{ readonly acknowledged: number; readonly lost: readonly string[] }> {
  await using place = await createTempDirectory();
  const target = makeRaftTarget(options.entry);
  const settings = { ...FAST_ELECTION_SETTINGS, 'raft.fsync': options.fsync ?? 'always' };
  const directory = place.path;
  await using nodes = await DevCluster.start({ target, count: options.nodes, directory, settings });
  const { cluster } = nodes;
  const acknowledged = new Map<string, number>();
  const lost: string[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    await nodes.waitForLeader();
    const fresh = [...acknowledged.keys()].slice(-WRITES_PER_ROUND);
    lost.push(...(await findLostKeys(cluster, target, fresh, acknowledged)));
    await writeAndKill(cluster, target, round, acknowledged);
    for (const node of cluster.nodes) await cluster.processes.start(node);
  }
  await nodes.waitForLeader();
  lost.push(...(await findLostKeys(cluster, target, [...acknowledged.keys()], acknowledged)));
  return { acknowledged: acknowledged.size, lost: [...new Set(lost)] };
}

/** Writes to all nodes concurrently, and kills every node during the writes. */
async function writeAndKill(
  cluster: LocalCluster,
  target: RaftTarget,
  round: number,
  acknowledged: Map<string, number>,
): Promise<void> {
  let count = 0;
  const giveUpMs = performance.now() + 60_000;
  const isAwaitingFirstWrite = (): boolean => count === 0 && performance.now() < giveUpMs;
  const half = Promise.withResolvers<void>();
  const writers = cluster.nodes
    .flatMap((node) => [node, node])
    .map(async (node, writer) => {
      for (let i = 0; i < WRITES_PER_ROUND || isAwaitingFirstWrite(); i++) {
        const key = `r${round}-w${writer}-${i}`;
        await using client = target.connect(cluster.url(node), {
          readMode: 'linearizable',
          model: 'cas-register',
          inSessions: false,
        });
        const { type } = await client.invoke({ f: 'write', key, value: round * 1000 + i }, SECOND);
        // On a busy machine the cluster may lose its leader again; the writer continues with the
        // next key.
        if (type !== 'ok') continue;
        acknowledged.set(key, round * 1000 + i);
        count += 1;
        if (count === WRITES_PER_ROUND) half.resolve();
      }
    });
  // If the cluster is unavailable, all writers may finish before the count is reached.
  await Promise.race([half.promise, Promise.all(writers)]);
  await Promise.all(cluster.nodes.map((node: NodeId) => cluster.processes.kill(node)));
  await Promise.all(writers);
  must(count > 0, `round ${round}: nothing was acknowledged`);
}

/** Returns the keys that do not have their acknowledged value. */
async function findLostKeys(
  cluster: LocalCluster,
  target: RaftTarget,
  keys: readonly string[],
  acknowledged: ReadonlyMap<string, number>,
): Promise<string[]> {
  const node = defined(cluster.nodes[0], 'a cluster has a node');
  await using client = target.connect(cluster.url(node), {
    readMode: 'linearizable',
    model: 'cas-register',
    inSessions: false,
  });
  const gone: string[] = [];
  for (const key of keys) {
    let value: unknown;
    await waitUntil(`an answer for ${key}`, 60_000, async () => {
      const completion = await client.invoke({ f: 'read', key, value: null }, SECOND);
      if (completion.type === 'ok') ({ value } = completion);
      return completion.type === 'ok';
    });
    if (value !== acknowledged.get(key)) gone.push(`${key}: ${JSON.stringify(value)}`);
  }
  return gone;
}
