import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { splitArgs } from '../../../lib/text.ts';
import { asNumber, JsonGatewayClient, toBase64 } from '../../../targets/etcd/gateway.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { Connection } from '../../../targets/redis/connection.ts';
import { readScriptCalls, writeCallLoggingScript } from '../external-store.ts';
import { createTempDirectory, gong, startProcess } from '../gong.ts';
import { awaitParts } from '../concurrency.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const TIMEOUT_NS = 60 * SECOND;
const START_TIMEOUT_MS = 120_000;
const MEBIBYTE = 1024 ** 2;
const USER_KEYS = 50;
/** These loads would run for an hour if no quota stopped them. */
const ENDLESS = '--duration 60m';

/** The arguments of `gong`, without `--target` and `--endpoints`. */
const ETCD_LOADS = [
  `bench --operations write --keys 5 --value-size 100KiB --connections 4 ${ENDLESS}`,
  `run --workload register ${ENDLESS}`,
];
const MORE_ETCD_LOADS = [
  `bench --operations write --keys 5 --value-size 3KiB --workers 2 --set etcd.protocol=grpc ${ENDLESS}`,
  `bench --operations txn --keys 5 --value-size 20KiB --rate 500/s --warmup 0 ${ENDLESS}`,
  `bench --operations ycsb-d --keys 5 --value-size 20KiB --connections 8 ${ENDLESS}`,
  'bench --operations read --keys 1000000',
];

export const footprint: Scenario = {
  name: 'footprint',
  promise:
    'a running cluster keeps its data: Gong refuses a kill that would lose keys of Redis, stops ' +
    "before etcd's quota and Redis's maxmemory, and removes only its own keys",
  needs: ['etcd', 'redis'],
  async run(context) {
    const checkQuotas = async (): Promise<void> => {
      for (const load of [...ETCD_LOADS, ...(context.isShort ? [] : MORE_ETCD_LOADS)])
        await checkEtcdQuota(load, context);
    };
    await awaitParts([checkRedis(context), checkQuotas()]);
  },
};

/** Starts a server that Gong does not know, and returns its URL and a directory for results. */
async function startServer(
  owned: AsyncDisposableStack,
  id: string,
  describe: (ports: readonly number[]) => {
    command: string;
    args: string;
    env?: NodeJS.ProcessEnv;
  },
) {
  const { path: directory } = owned.use(await createTempDirectory());
  const { ports } = owned.use(await claimPorts(2));
  const cwd = path.join(directory, 'server');
  await mkdir(cwd);
  const { args, ...program } = describe(ports);
  const { child, ended } = startProcess(splitArgs(args), { ...program, id, cwd });
  owned.defer(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  return { address: `127.0.0.1:${ports[0]}`, directory, results: path.join(directory, 'results') };
}

async function checkEtcdQuota(load: string, { id, log }: ScenarioContext): Promise<void> {
  await using owned = new AsyncDisposableStack();
  const quotaBytes = load.startsWith('run') ? MEBIBYTE / 4 : 4 * MEBIBYTE;
  const { address, results } = await startServer(owned, id, ([client, peer]) => {
    const [own, others] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
    const clients = `--listen-client-urls ${own} --advertise-client-urls ${own}`;
    const peers = `--listen-peer-urls ${others} --initial-advertise-peer-urls ${others}`;
    const rest = `--initial-cluster default=${others} --quota-backend-bytes ${quotaBytes}`;
    return { command: 'etcd', args: `${clients} ${peers} ${rest}` };
  });
  const url = `http://${address}`;
  const gateway = owned.use(new JsonGatewayClient(url));
  const send = async (route: string, body: object) => {
    const result = await gateway.send(route, body, TIMEOUT_NS);
    return result.type === 'answer' ? result.response : undefined;
  };
  const putUserKey = async (): Promise<boolean> =>
    (await send('/v3/kv/put', { key: toBase64('gong-settings-a') })) !== undefined;
  await waitUntil('etcd to serve', START_TIMEOUT_MS, putUserKey);

  const args = [...splitArgs(`${load} --target etcd --endpoints ${url}`), '--results-dir', results];
  const { stdout, stderr } = await gong(args, { id, exit: 64 });
  const prefix = defined(/writes .*(gong-\w+-);.* stay/.exec(stderr)?.[1], `no prefix:\n${stderr}`);
  for (const text of [
    'GONG-E911',
    'backend quota',
    'gong remove-keys',
    'defrag',
    `${prefix}* stay`,
  ])
    must((stdout + stderr).includes(text), `${load}: the output lacks "${text}"\n${stderr}`);
  const { dbSize, errors } = (await send('/v3/maintenance/status', {})) ?? {};
  must(errors === undefined && (await putUserKey()), `${load}: etcd has an alarm`);
  await gong(['remove-keys', path.join(results, 'latest')], { id, exit: 0 });
  const all = await send('/v3/kv/range', { key: 'AA==', range_end: 'AA==', count_only: true });
  must(asNumber(all?.['count']) === 1, `${load}: etcd does not have exactly the user's key`);
  log(`${load}: stopped at ${Math.round((100 * asNumber(dbSize)) / quotaBytes)} % of the quota`);
}

async function checkRedis({ id, isShort, log }: ScenarioContext): Promise<void> {
  await using owned = new AsyncDisposableStack();
  const { file: command, env } = requireProgram('redis');
  const { address, directory, results } = await startServer(owned, id, ([port]) => ({
    command,
    env,
    args: `--bind 127.0.0.1 --port ${port} --maxmemory 12mb --maxmemory-policy allkeys-random`,
  }));
  const url = `redis://${address}`;
  const connection = owned.use(new Connection(url));
  const send = async (...words: readonly string[]): Promise<unknown> => {
    const result = await connection.sendAndReadReply(words, TIMEOUT_NS);
    return result.type === 'reply' ? result.reply : undefined;
  };
  await waitUntil('Redis to serve', START_TIMEOUT_MS, async () => (await send('PING')) === 'PONG');
  const script = await writeCallLoggingScript(directory, 'restart.sh', '');
  const perform = (words: string, exit?: number) =>
    gong([...splitArgs(`${words} --target redis --endpoints ${url}`), '--results-dir', results], {
      id,
      ...(exit !== undefined && { exit }),
    });
  const fault = `--nemesis exec:${script}`;
  const faulty = `run ${fault} --duration 5s --nemesis-interval 2s --rate 100/s`;

  for (let i = 0; i < USER_KEYS; i++) await send('SET', `cart:${i}`, 'x');
  for (const refused of [faulty, `hunt ${fault}`, `sweep ${fault} --set redis.wait=0,1`]) {
    const { stderr } = await perform(refused, 64);
    must(stderr.includes('GONG-E910'), `${refused} was not refused:\n${stderr}`);
  }
  must((await send('DBSIZE')) === USER_KEYS, 'a refused command has written keys');
  must(readScriptCalls(script).length === 0, 'a refused command has called the script');
  log('run, hunt and sweep refuse a script before they write');

  // The verdict of this short run is irrelevant.
  await perform(`${faulty} --allow-data-loss`);
  must(readScriptCalls(script).length > 0, '--allow-data-loss did not allow the script');
  // The values fit into maxmemory, but not together with the space that the allocator adds.
  const filling = await perform('bench --keys 60000 --value-size 110B --connections 1', 64);
  must(/GONG-E911[^]*maxmemory/.test(filling.stderr), `maxmemory was ignored:\n${filling.stderr}`);
  must(/evicted_keys:0\r/.test(String(await send('INFO', 'stats'))), 'Redis has evicted keys');
  await gong(['remove-keys', results], { id, exit: 0 });
  if (!isShort) {
    // Hunts and nightly suites delete the directories of most trials and self-tests.
    await perform('hunt --budget 15s');
    must(Number(await send('DBSIZE')) > USER_KEYS, 'the hunt has written no keys');
    const suite = { targets: ['redis'], options: { endpoints: url, duration: '2s' } };
    const config = path.join(directory, 'gong.config.json');
    await writeFile(config, JSON.stringify({ suites: { nightly: suite } }));
    await gong(['nightly', '--config', config, '--budget', '40s', '--results-dir', results], {
      id,
    });
    await gong(['remove-keys', results], { id, exit: 0 });
  }
  const kept = await send('EXISTS', ...Array.from({ length: USER_KEYS }, (_, i) => `cart:${i}`));
  must(kept === USER_KEYS && (await send('DBSIZE')) === kept, "not exactly the user's keys remain");
  log('a benchmark stops before Redis evicts, and remove-keys leaves the keys of the user');
}
