import type { ReadServerSettingsArgs } from '../../contracts/target.ts';
import { Connection, makeRemainingTimeGetter } from './connection.ts';
import { parseFields } from './probe.ts';
import type { Reply } from './reply.ts';
import type { RedisVariant, RedisSettings } from './settings.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';

type FsyncPolicy = RedisSettings['fsync'];

/** From the least to the most durable. */
const FSYNC_LEVELS: readonly FsyncPolicy[] = ['never', 'everysec', 'always'];

/** Every Sentinel subscribes to this channel on each server that it monitors. */
const SENTINEL_HELLO_CHANNEL = '__sentinel__:hello';

/**
 * Reads the durability of running servers, and whether Sentinels monitor them. The least durable server
 * decides. A server that refuses `CONFIG GET` counts as having the user's setting, or else Redis's default,
 * which is no append-only file.
 *
 * @throws Error when a server does not respond
 */
export async function readServerSettings(
  flavor: RedisVariant,
  { endpoints, explicitSettings, timeoutNs }: ReadServerSettingsArgs,
): Promise<UnparsedSettingValues> {
  const servers = await Promise.all(endpoints.map((url) => readServerConfig(url, timeoutNs)));
  const levels = servers.map(
    ({ fsync }) => fsync ?? explicitSettings[`${flavor}.fsync`] ?? 'never',
  );
  return {
    [`${flavor}.fsync`]: FSYNC_LEVELS.find((level) => levels.includes(level)) ?? 'never',
    [`${flavor}.hasSentinels`]: String(servers.some(({ hasSentinels }) => hasSentinels)),
  };
}

async function readServerConfig(
  url: string,
  timeoutNs: number,
): Promise<{ readonly fsync: FsyncPolicy | undefined; readonly hasSentinels: boolean }> {
  await using connection = new Connection(url);
  const leftNs = makeRemainingTimeGetter(timeoutNs);
  const request = async (...args: readonly string[]): Promise<Reply> => {
    const result = await connection.sendAndReadReply(args, leftNs());
    if (result.type === 'reply') return result.reply;
    throw new Error(`${new URL(url).host}: ${result.error}`);
  };
  const config = parseFields(await request('CONFIG', 'GET', 'append*'));
  const subscribers = parseFields(await request('PUBSUB', 'NUMSUB', SENTINEL_HELLO_CHANNEL));
  return {
    fsync: parseFsync(config),
    hasSentinels: Number(subscribers.get(SENTINEL_HELLO_CHANNEL)) > 0,
  };
}

function parseFsync(config: ReadonlyMap<string, string>): FsyncPolicy | undefined {
  if (!config.has('appendonly')) return undefined;
  if (config.get('appendonly') !== 'yes') return 'never';
  return FSYNC_LEVELS.find((level) => level === config.get('appendfsync')) ?? 'never';
}
