import { durationParser, integerParser, choiceParser } from '../../lib/setting-forms.ts';
import { defineSettings, type SettingsParser } from '../define-settings.ts';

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

export function makeRedisSettingsParser(flavor: RedisVariant): SettingsParser<RedisSettings> {
  const all = defineSettings<RedisSettings>(flavor, 'GONG-E406', SETTING_DEFINITIONS);
  if (flavor !== 'redlock') return all;
  // Redlock servers have no replicas, so only `fsync` can be set.
  const { parse, resolve } = defineSettings(flavor, 'GONG-E406', { fsync: FSYNC_SETTING });
  return { parse: (settings) => ({ ...all.parse({}), ...parse(settings) }), resolve };
}
