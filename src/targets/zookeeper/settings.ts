import { MILLISECOND } from '../../lib/duration.ts';
import { durationParser } from '../../lib/setting-forms.ts';
import { defineSettings, type UnparsedSettingValues } from '../define-settings.ts';

/** The leader and a follower disconnect after this many ticks without a message. */
export const SYNC_LIMIT_TICKS = 5;
/** A follower has this many ticks to join a new leader. */
export const INIT_LIMIT_TICKS = 10;

const { parse } = defineSettings('zookeeper', 'GONG-E431', {
  tickTime: {
    type: durationParser('50ms', '10s'),
    default: '400ms',
    help: 'the length of a tick, in which ZooKeeper measures its timeouts',
  },
});

export function tickTimeMs(settings: UnparsedSettingValues): number {
  return Math.round(parse(settings).tickTime / MILLISECOND);
}

export function resolveSettings(settings: UnparsedSettingValues): UnparsedSettingValues {
  return { 'zookeeper.tickTime': `${tickTimeMs(settings)}ms` };
}
