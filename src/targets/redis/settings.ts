import { durationParser, integerParser, choiceParser } from '../../lib/setting-forms.ts';
import {
  defineSettings,
  type SettingsParser,
  type UnparsedSettingValues,
} from '../define-settings.ts';
import { findOption, type ServerOptionRules } from '../server-options.ts';
import { SECOND } from '../../lib/duration.ts';

/** The target's name, which is also the prefix of its settings. */
export type RedisVariant = 'redis' | 'valkey' | 'redlock';

export interface RedisSettings {
  /** When a write reaches the disk: before the response, within a second, or never. */
  readonly fsync: 'always' | 'everysec' | 'never';
  readonly sentinels: number;
  readonly wait: number;
  /** A primary rejects requests when fewer replicas than this responded in the last second. */
  readonly minReplicas: number;
  readonly downAfterNs: number;
}

const FSYNC_SETTING = {
  type: choiceParser(['always', 'everysec', 'never']),
  default: 'always',
  help: 'when writes are flushed to disk',
};

const SETTING_DEFINITIONS = {
  fsync: FSYNC_SETTING,
  sentinels: { type: integerParser(0, 7), default: '0', help: 'the number of Sentinel nodes' },
  wait: {
    type: integerParser(0, 14),
    default: '0',
    help: 'the number of replicas that must confirm a write',
  },
  minReplicas: {
    type: integerParser(0, 14),
    default: '0',
    help: 'the number of replicas that a primary requires to accept writes',
  },
  downAfterNs: {
    name: 'downAfter',
    type: durationParser('1s', '60s'),
    default: '1s',
    help: 'the time after which Sentinel considers an unresponsive server down',
  },
};

const CONTROLLED_DIRECTIVES = [
  'bind.*|(?:tls-)?port|unixsocket|dir|(?:db|append)filename|appenddirname|logfile|pidfile|daemonize',
  'include|(?:replica|slave)of|(?:replica|slave)-announce-.*|sentinel|cluster-enabled',
  'requirepass|aclfile|user|rename-command|protected-mode|version|help',
].join('|');

const SERVER_OPTION_RULES: ServerOptionRules = {
  normalize: (name) => name.toLowerCase(),
  controlled: new RegExp(`^(?:${CONTROLLED_DIRECTIVES})$`),
};

export function makeRedisSettingsParser(flavor: RedisVariant): SettingsParser<RedisSettings> {
  const options = { server: SERVER_OPTION_RULES };
  const all = defineSettings<RedisSettings>(flavor, 'GONG-E406', SETTING_DEFINITIONS, options);
  if (flavor !== 'redlock') return all;
  // Redlock servers have no replicas, so only `fsync` can be set.
  const own = defineSettings(flavor, 'GONG-E406', { fsync: FSYNC_SETTING }, options);
  return { ...own, parse: (settings) => ({ ...all.parse({}), ...own.parse(settings) }) };
}

/** Returns when a write reaches the disk. Server options take precedence over the setting `fsync`. */
export function findEffectiveFsync(
  flavor: RedisVariant,
  settings: UnparsedSettingValues,
): RedisSettings['fsync'] {
  const parser = makeRedisSettingsParser(flavor);
  const { fsync } = parser.parse(settings);
  const read = (name: string): string | undefined =>
    findOption(parser.serverOptions(settings), name)?.value.toLowerCase();
  if ((read('appendonly') ?? (fsync === 'never' ? 'no' : 'yes')) !== 'yes') return 'never';
  const isAlways = (read('appendfsync') ?? fsync) === 'always';
  return isAlways && read('no-appendfsync-on-rewrite') !== 'yes' ? 'always' : 'everysec';
}

/** Whether the servers may delete any key when they reach `maxmemory`. */
export function evictsKeys(flavor: RedisVariant, settings: UnparsedSettingValues): boolean {
  const options = makeRedisSettingsParser(flavor).serverOptions(settings);
  const policy = findOption(options, 'maxmemory-policy')?.value.toLowerCase() ?? 'noeviction';
  const limit = Number.parseInt(findOption(options, 'maxmemory')?.value ?? '0', 10);
  // Only locks have an expiry, which the other policies need.
  return (
    limit > 0 && policy.startsWith(flavor === 'redlock' ? '' : 'all') && policy !== 'noeviction'
  );
}

/**
 * With `everysec`, Redis delays a write to its file for up to two seconds (Redis's manual, "Diagnosing
 * latency issues"). A promoted replica may not have a complete file yet, so Sentinel has no such bound.
 */
export function findSyncDelayNs(
  flavor: RedisVariant,
  settings: UnparsedSettingValues,
): number | undefined {
  const parser = makeRedisSettingsParser(flavor);
  const { fsync, sentinels } = parser.parse(settings);
  const read = (name: string): string | undefined =>
    findOption(parser.serverOptions(settings), name)?.value.toLowerCase();
  const isPeriodic =
    (read('appendfsync') ?? fsync) === 'everysec' && read('no-appendfsync-on-rewrite') !== 'yes';
  return isPeriodic && sentinels === 0 && findEffectiveFsync(flavor, settings) !== 'never'
    ? 2 * SECOND
    : undefined;
}
