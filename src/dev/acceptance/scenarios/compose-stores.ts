import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { SECOND } from '../../../lib/duration.ts';
import { PG_DRIVER_AND_DIALECT } from '../../../targets/postgres/wire.ts';
import { Connection as RedisConnection } from '../../../targets/redis/connection.ts';
import { parseFields } from '../../../targets/redis/probe.ts';
import { withServerSession } from '../../../targets/sql/server-settings.ts';
import type { TestDependency } from '../../testing/needs.ts';
import { buildProgramImage, startUserStack } from '../compose-stacks.ts';
import { createTempDirectory, formatProcessResult, GONG_PROGRAM, startProcess } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { requireInjectedFaults, STORES_DIR } from '../own-stores.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext, selectTargets } from '../scenario.ts';

const SEED = '1';
const WAIT_MS = 180_000;
const REQUEST_TIMEOUT_NS = 30 * SECOND;

interface StoreStack {
  readonly target: TestDependency;
  readonly flags: string;
  /** The entries that the `config` of the manifest must have. */
  readonly recorded: Readonly<Record<string, string>>;
  /** What `describe` returns for a stack that has started, and that no client has changed. */
  readonly untouched: string;
  /** @param ports - the values of `PORT_1` and `PORT_2` */
  describe(ports: readonly number[]): Promise<string>;
}

const STACKS: readonly StoreStack[] = [
  {
    target: 'redis',
    flags: '--read-mode primary --allow-documented',
    recorded: { 'redis.fsync': 'everysec', 'redis.sentinels': '3', 'redis.downAfter': '2000ms' },
    untouched: '0 keys, 2 replicas, 2 other Sentinels, epoch 0',
    async describe([server, sentinel]) {
      const send = async (port: number | undefined, command: string) => {
        await using connection = new RedisConnection(`redis://127.0.0.1:${port}`);
        const result = await connection.sendAndReadReply(command.split(' '), REQUEST_TIMEOUT_NS);
        return result.type === 'reply' ? result.reply : null;
      };
      const primary = parseFields(await send(sentinel, 'SENTINEL MASTER shop'));
      return (
        `${JSON.stringify(await send(server, 'DBSIZE'))} keys, ${primary.get('num-slaves')} replicas, ` +
        `${primary.get('num-other-sentinels')} other Sentinels, epoch ${primary.get('config-epoch')}`
      );
    },
  },
  {
    target: 'nats',
    flags: '--allow-documented',
    recorded: { promises: 'weaker' },
    untouched: '3 servers, 0 streams, 0 clients so far',
    async describe([monitoring]) {
      const get = async (page: string) =>
        JSON.parse(await (await fetch(`http://127.0.0.1:${monitoring}/${page}`)).text());
      const [{ meta_cluster: group, streams }, server] = [await get('jsz'), await get('varz')];
      return `${group.cluster_size} servers, ${streams} streams, ${server.total_connections} clients so far`;
    },
  },
  {
    target: 'cockroachdb',
    flags: '--workload list-append --set cockroachdb.user=root --set cockroachdb.database=shop',
    recorded: { promises: 'serializable' },
    untouched: '3 nodes, 0 tables',
    describe([port]) {
      const login = { user: 'root', database: 'shop', password: '' };
      const server = {
        url: `postgres://127.0.0.1:${port}`,
        portDefault: 0,
        wire: PG_DRIVER_AND_DIALECT,
      };
      return withServerSession(
        'cockroachdb',
        { ...server, login, timeoutNs: REQUEST_TIMEOUT_NS },
        async (query) => {
          const count = async (rows: string) =>
            (await query(`SELECT count(*)::text FROM ${rows}`)).value;
          return `${await count('crdb_internal.gossip_nodes')} nodes, ${await count('[SHOW TABLES]')} tables`;
        },
      );
    },
  },
];

export const composeStores: Scenario = {
  name: 'compose-stores',
  promise:
    'NATS, Redis with Sentinel, and CockroachDB with an init job run from Compose files with ' +
    'partitions and kills, and a running stack of the same file is untouched',
  needs: ['docker', 'compose'],
  async run(context) {
    const selected = context.isShort
      ? ['redis']
      : selectTargets(STACKS.map(({ target }) => target));
    for (const stack of STACKS)
      if (selected.includes(stack.target) && (await context.has(stack.target)))
        await testStack(stack, context);
  },
};

async function testStack(stack: StoreStack, { isShort, id, log }: ScenarioContext): Promise<void> {
  const { target, flags, recorded, untouched } = stack;
  const engine = await connectEngine();
  await using directory = await createTempDirectory();
  await using claimed = await claimPorts(3);
  await using image = await buildProgramImage(engine, target, path.join(directory.path, 'image'));
  // The name of the directory is the name of the user's project.
  const cwd = path.join(directory.path, `gong-user-${process.pid}-${target}`);
  await mkdir(cwd);
  await copyFile(`${STORES_DIR}/compose/${target}.yaml`, `${cwd}/compose.yaml`);
  const variables = claimed.ports.map((port, i) => `PORT_${i + 1}=${port}\n`);
  await writeFile(`${cwd}/.env`, `IMAGE=${image.tag}\n${variables.join('')}`);

  await using other = isShort ? undefined : await startUserStack(engine, cwd);
  const describeOther = async (): Promise<string> =>
    `${await stack.describe(claimed.ports)}, ${await other?.describeProcesses()}`;
  let lastState = '';
  if (other !== undefined)
    await waitUntil('the other stack to serve', WAIT_MS, async () => {
      const state = await stack.describe(claimed.ports).catch(String);
      if (state !== lastState) log(`${target}: the other stack reports ${state}`);
      lastState = state;
      return state === untouched;
    });
  const before = other && (await describeOther());

  // Without a failover, Redis responds so fast that only a closed loop has concurrent operations.
  const [specs, timing] = isShort
    ? ['partition:follower,kill:follower', '--duration 10s --nemesis-interval 3s --concurrency 4']
    : ['partition,kill', '--duration 40s --nemesis-interval 10s --rate 50/s'];
  const args =
    `run --compose compose.yaml --egress none --target ${target} ${flags} --nemesis ${specs} ` +
    `${timing} --seed ${SEED} --json`;
  const started = startProcess([GONG_PROGRAM, ...args.split(' ')], { id, cwd });
  const ended = await started.ended;
  requireExit(ended.code, 0, formatProcessResult(ended));
  log(`${target}: ${requireInjectedFaults(ended.stdout, specs)}`);
  const { config } = JSON.parse(await readFile(`${cwd}/results/latest/manifest.json`, 'utf8'));
  for (const [name, value] of Object.entries(recorded))
    must(config[name] === value, `the manifest has ${name}=${config[name]} instead of ${value}`);
  const left = await listRunResources(engine, createRunId(SEED, started.child.pid));
  must(left.length === 0, 'the run left Docker resources');

  if (other === undefined) return;
  const after = await describeOther();
  must(after === before, `the other stack changed from ${before} to ${after}`);
  log(`${target}: the other stack is untouched: ${after}`);
}
