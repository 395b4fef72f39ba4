import { integerParser } from '../../lib/setting-forms.ts';
import { defineSettings, type SettingsParser } from '../define-settings.ts';

export const consulSettings: SettingsParser<{ readonly raftMultiplier: number }> = defineSettings(
  'consul',
  'GONG-E403',
  {
    raftMultiplier: {
      type: integerParser(1, 10),
      default: '1',
      help: 'the factor that scales all Raft timeouts',
      format: String,
    },
  },
);
