import { parseDuration } from '../../lib/duration.ts';
import { durationParser, type SettingValueParser } from '../../lib/setting-forms.ts';
import { defineSettings, type SettingsParser } from '../define-settings.ts';

export const DEFAULT_SYNC_INTERVAL = '2m';
const INTERVAL_PARSER = durationParser('1ms', '24h');

const SYNC_INTERVAL_PARSER: SettingValueParser<string> = {
  form: `always, or ${INTERVAL_PARSER.form}`,
  parse: (text) =>
    text === 'always' || INTERVAL_PARSER.parse(text) !== undefined ? text : undefined,
};

const CONTROLLED_OPTIONS = [
  'listen|host|net|port|server_name|client_advertise|https?(?:_port)?|monitor_port|prof_port',
  'include|pid_?file|log_?file|authorization|accounts|operator|tls|leaf(?:nodes)?|gateway|websocket|mqtt',
  'cluster\\.(?:name|listen|host|net|port|routes|(?:cluster_)?advertise|authorization|tls)',
  'jetstream\\.(?:store(?:_?dir)?|enabled?|domain)',
].join('|');

export const natsSettings: SettingsParser<{ readonly syncInterval: string }> = defineSettings(
  'nats',
  'GONG-E440',
  {
    syncInterval: {
      type: SYNC_INTERVAL_PARSER,
      default: DEFAULT_SYNC_INTERVAL,
      help: 'the time between syncs of the files of JetStream',
    },
  },
  {
    unknownFix: (name) =>
      /direct/i.test(name) ? 'to enable direct get, pass --read-mode direct' : undefined,
    server: {
      normalize: (name) => name.toLowerCase(),
      controlled: new RegExp(`^(?:${CONTROLLED_OPTIONS})(?:\\.|$)|^(?:cluster|jetstream)$`),
      replacedBy: { 'jetstream.sync_interval': 'syncInterval', 'jetstream.sync': 'syncInterval' },
    },
  },
);

/** Returns undefined if the servers sync each write. */
export function findSyncIntervalNs(settings: Readonly<Record<string, string>>): number | undefined {
  return parseDuration(natsSettings.parse(settings).syncInterval);
}
