import type {
  Footprint,
  LoadCost,
  Quota,
  VolatileData,
  VolatileDataSearch,
} from '../../contracts/footprint.ts';
import { plural } from '../../lib/text.ts';
import { BASIC_FOOTPRINT, extendFullStorePattern } from '../footprint.ts';
import { isKeyOfAnyRun } from '../key-prefix.ts';
import { parseFields } from './probe.ts';
import { removeKeys } from './remove-keys.ts';
import { Server } from './server.ts';
import { SENTINEL_HELLO_CHANNEL } from './server-settings.ts';
import type { RedisVariant } from './settings.ts';
import { findRedisLogin } from './url.ts';

type Info = ReadonlyMap<string, string>;

/** The allocator rounds a size up by at most a quarter. */
const LOAD_COST: LoadCost = {
  bytesPerWrite: 200,
  valueFactor: 1.25,
  keepsOldValues: false,
  // The buffers of the clients count towards maxmemory. Each may hold a request and a reply.
  workingBytes: (connections, valueBytes) => connections * (40 * 1024 + 2 * valueBytes),
  lagNs: 0,
};

/**
 * @param endpoints - they all have the same database
 * @param addDiscovered - adds the other servers of a Redis Cluster
 */
export function makeRedisFootprint(
  flavor: RedisVariant,
  endpoints: readonly string[] = [],
  addDiscovered: (urls: readonly string[]) => readonly string[] = (urls) => urls,
): Footprint {
  const database = endpoints[0] === undefined ? 0 : findRedisLogin(endpoints[0]).database;
  return {
    ...BASIC_FOOTPRINT,
    describe: (keyPrefix) => `keys of the database ${database} that start with ${keyPrefix}`,
    async findVolatileData(search) {
      for (const url of search.urls) {
        await using server = new Server(url, search.timeoutNs);
        const found = await findVolatileKeys(server, search);
        if (found !== undefined) return found;
      }
      return undefined;
    },
    async readQuotas({ urls, timeoutNs }) {
      const quotas = addDiscovered(urls).map((url) =>
        readMemoryLimit(url, timeoutNs).catch(() => undefined),
      );
      return (await Promise.all(quotas)).filter((one) => one !== undefined);
    },
    fullStorePattern: extendFullStorePattern(/\bOOM command not allowed/),
    removeKeys: (servers, keyPrefix) => removeKeys(servers, keyPrefix, flavor === 'redlock'),
  };
}

async function findVolatileKeys(
  server: Server,
  { signal }: VolatileDataSearch,
): Promise<VolatileData | undefined> {
  const info = await server.readInfo();
  if (info.get('loading') === '1') throw new Error(`${server.host} is loading its data`);
  const databases = [...info.keys()].filter((name) => /^db\d+$/.test(name));
  if (databases.length === 0 || (await isMereCopy(server, info))) return undefined;
  const risk = await explainVolatility(server, info);
  if (risk === undefined) return undefined;
  const report = (keys: string): VolatileData => ({
    finding: `${server.host} has ${keys}, and ${risk.finding}`,
    remedy: risk.remedy,
  });
  // Gong's clients use only the database of their URL.
  const other = databases.find((name) => name !== `db${server.database}`);
  if (other !== undefined) return report(`keys in the database ${other.slice('db'.length)}`);
  for await (const keys of server.scan('*')) {
    signal.throwIfAborted();
    if (keys instanceof Error) return report('keys that Gong may not list');
    if (!keys.every(isKeyOfAnyRun)) return report('keys that Gong did not write');
  }
  return undefined;
}

/** Whether the server is a replica that gets its data back after a restart, and that nothing promotes. */
async function isMereCopy(server: Server, info: Info): Promise<boolean> {
  const isCopy = info.get('master_link_status') === 'up' && info.get('slave_read_only') === '1';
  if (!isCopy || info.get('cluster_enabled') === '1') return false;
  const subscribers = parseFields(await server.send('PUBSUB', 'NUMSUB', SENTINEL_HELLO_CHANNEL));
  return subscribers.get(SENTINEL_HELLO_CHANNEL) === '0';
}

/** Returns undefined if the server would start with its present keys after a kill. */
async function explainVolatility(server: Server, info: Info): Promise<VolatileData | undefined> {
  const changes = Number(info.get('rdb_changes_since_last_save'));
  // A replica does not count the keys of a full synchronization, which may bypass its disk.
  const isSaved = changes === 0 && (info.get('role') === 'master' || info.get('rdb_saves') !== '0');
  const hasLog = info.get('aof_enabled') === '1';
  if (hasLog && info.get('aof_last_write_status') !== 'ok')
    return { finding: 'it cannot write its append-only file', remedy: 'repair its disk' };
  if (hasLog) {
    if (isSaved || !(await mayHaveTemporaryLog(server, info))) return undefined;
    return {
      finding: 'CONFIG SET may have enabled its append-only file, which a restart would ignore',
      remedy: 'run CONFIG REWRITE once for each CONFIG SET, or run BGSAVE',
    };
  }
  if (isSaved) return undefined;
  const unsaved =
    changes > 0 ? `a snapshot of its last ${plural(changes, 'change')}` : 'a snapshot';
  return {
    finding: `it has neither an append-only file nor ${unsaved}`,
    remedy: 'start the server with appendonly yes, or run BGSAVE and wait for its end',
  };
}

/**
 * A server that enables the append-only file while it runs starts with a rewrite of that file. The
 * statistics do not show the order of commands, so each `CONFIG SET` needs its `CONFIG REWRITE`.
 */
async function mayHaveTemporaryLog(server: Server, info: Info): Promise<boolean> {
  const isPending = ['scheduled', 'in_progress'].some(
    (is) => info.get(`aof_rewrite_${is}`) === '1',
  );
  if (info.get('aof_last_rewrite_time_sec') === '-1' && !isPending) return false;
  const statistics = await server.readInfo('commandstats');
  const countSuccesses = (command: string): number => {
    const text = statistics.get(`cmdstat_config|${command}`) ?? '';
    const [, calls = 0, failed = 0] = /^calls=(\d+).*failed_calls=(\d+)/.exec(text) ?? [];
    return Number(calls) - Number(failed);
  };
  return countSuccesses('set') + countSuccesses('resetstat') > countSuccesses('rewrite');
}

/** By default, a replica ignores its limit, and follows the evictions of its primary. */
async function ignoresMemoryLimit(server: Server, info: Info): Promise<boolean> {
  if (info.get('role') === 'master') return false;
  const name = 'replica-ignore-maxmemory';
  return parseFields(await server.send('CONFIG', 'GET', name)).get(name) !== 'no';
}

async function readMemoryLimit(url: string, timeoutNs: number): Promise<Quota | undefined> {
  await using server = new Server(url, timeoutNs);
  const info = await server.readInfo();
  const read = (name: string): number => Number(info.get(name) ?? 0);
  if (read('maxmemory') === 0 || (await ignoresMemoryLimit(server, info))) return undefined;
  return {
    name: `maxmemory of ${server.host}`,
    usedBytes: read('used_memory') - read('mem_not_counted_for_evict'),
    limitBytes: read('maxmemory'),
    evicts: info.get('maxmemory_policy') !== 'noeviction',
    cost: LOAD_COST,
  };
}
