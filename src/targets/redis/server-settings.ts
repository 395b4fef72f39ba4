import type { ReadServerSettingsArgs } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { requireAccess } from './access.ts';
import { Connection, makeRemainingTimeGetter } from './connection.ts';
import { parseFieldLists, parseFields } from './probe.ts';
import type { Reply } from './reply.ts';
import type { RedisVariant, RedisSettings } from './settings.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';

type FsyncPolicy = RedisSettings['fsync'];

/** From the least to the most durable. */
const FSYNC_LEVELS: readonly FsyncPolicy[] = ['never', 'everysec', 'always'];

/** Every Sentinel subscribes to this channel on each server that it monitors. */
export const SENTINEL_HELLO_CHANNEL = '__sentinel__:hello';

/** The range of the setting `downAfter`. */
const [DOWN_AFTER_MS_MIN, DOWN_AFTER_MS_MAX] = [1000, 60_000];

interface ServerConfig {
  /** Undefined if the server refuses `CONFIG GET`. */
  readonly fsync: FsyncPolicy | undefined;
  readonly hasSentinels: boolean;
  readonly isSharded: boolean;
}

interface SentinelConfig {
  readonly downAfterMs: number;
}

/**
 * Reads the durability of running servers, and whether Sentinels monitor them. The least durable server
 * decides. A server that refuses `CONFIG GET` counts as having the user's setting, or else Redis's default,
 * which is no append-only file.
 *
 * @param isStack - true if the endpoints are the nodes of a Compose stack, which may include Sentinels
 * @throws Error when a server does not respond; UserError (`usage`) if it denies access, or for a stack with Redis Cluster
 */
export async function readServerSettings(
  flavor: RedisVariant,
  { endpoints, explicitSettings, timeoutNs }: ReadServerSettingsArgs,
  isStack = false,
): Promise<UnparsedSettingValues> {
  const mayLackInfo = !isStack && flavor !== 'redlock';
  const nodes = await Promise.all(
    endpoints.map((url) => readNodeConfig(url, timeoutNs, mayLackInfo)),
  );
  const servers = nodes.filter((one) => 'hasSentinels' in one);
  const delaysMs = nodes.flatMap((one) => ('downAfterMs' in one ? one.downAfterMs : []));
  if (isStack && servers.some(({ isSharded }) => isSharded)) {
    throw usageError({
      code: 'GONG-E817',
      what: `the ${flavor} target cannot test Redis Cluster`,
      why: 'the servers have cluster-enabled yes, and the promise of the target assumes one primary',
      fix: "write a target file with client: { builtIn: 'redis' } and the promise of your cluster",
    });
  }
  const levels = servers.map(
    ({ fsync }) => fsync ?? explicitSettings[`${flavor}.fsync`] ?? 'never',
  );
  const downAfterMs = Math.min(Math.max(DOWN_AFTER_MS_MIN, ...delaysMs), DOWN_AFTER_MS_MAX);
  return {
    [`${flavor}.fsync`]: FSYNC_LEVELS.find((level) => levels.includes(level)) ?? 'never',
    [`${flavor}.hasSentinels`]: String(
      delaysMs.length > 0 || servers.some((one) => one.hasSentinels),
    ),
    ...(delaysMs.length > 0 && { [`${flavor}.downAfter`]: `${downAfterMs}ms` }),
  };
}

async function readNodeConfig(
  url: string,
  timeoutNs: number,
  mayLackInfo: boolean,
): Promise<ServerConfig | SentinelConfig> {
  await using connection = new Connection(url);
  const leftNs = makeRemainingTimeGetter(timeoutNs);
  const request = async (...args: readonly string[]): Promise<Reply> => {
    const result = await connection.sendAndReadReply(args, leftNs());
    if (result.type === 'reply') return result.reply;
    throw new Error(`${new URL(url).host}: ${result.error}`);
  };
  // A topology tells the user what Gong cannot see without `INFO`. Other runs depend on it.
  const first = mayLackInfo ? ['PING'] : ['INFO', 'server'];
  const reply = await requireAccess(url, connection, timeoutNs, first);
  const info = mayLackInfo ? await request('INFO', 'server') : reply;
  const mode =
    typeof info === 'string' ? /^(?:redis|server)_mode:(\w+)/m.exec(info)?.[1] : undefined;
  if (mode === 'sentinel') {
    const monitored = parseFieldLists(await request('SENTINEL', 'MASTERS'));
    const delaysMs = monitored.map((one) => Number(one.get('down-after-milliseconds')) || 0);
    return { downAfterMs: Math.max(0, ...delaysMs) };
  }
  const config = parseFields(await request('CONFIG', 'GET', 'append*'));
  const subscribers = parseFields(await request('PUBSUB', 'NUMSUB', SENTINEL_HELLO_CHANNEL));
  return {
    fsync: parseFsync(config),
    hasSentinels: Number(subscribers.get(SENTINEL_HELLO_CHANNEL)) > 0,
    isSharded: mode === 'cluster',
  };
}

function parseFsync(config: ReadonlyMap<string, string>): FsyncPolicy | undefined {
  if (!config.has('appendonly')) return undefined;
  if (config.get('appendonly') !== 'yes') return 'never';
  return FSYNC_LEVELS.find((level) => level === config.get('appendfsync')) ?? 'never';
}
