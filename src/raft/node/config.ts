import { formatDuration } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { READ_CONSISTENCY_LEVELS, type ReadConsistencyLevel } from '../driver/requests.ts';
import type { FsyncMode } from '../driver/wal.ts';
import {
  durationParser,
  durationRangeParser,
  type SettingValueParser,
  integerParser,
  choiceParser,
  partsPerMillionParser,
  byteSizeParser,
  BOOLEAN_PARSER,
} from '../../lib/setting-forms.ts';

/** The parsed settings of a node. Field names end with their unit. */
export interface NodeSettings {
  readonly heartbeatIntervalNs: number;
  readonly electionTimeout: { readonly minNs: number; readonly maxNs: number };
  readonly maxEntriesPerAppend: number;
  readonly maxBytesPerAppend: number;
  readonly maxInflightAppends: number;
  readonly batchDelayNs: number;
  readonly fsync: FsyncMode;
  readonly fsyncIntervalNs: number;
  readonly snapshotThreshold: number;
  readonly snapshotTrailing: number;
  readonly snapshotThresholdBytes: number;
  readonly snapshotTrailingBytes: number;
  readonly readMode: ReadConsistencyLevel;
  readonly sessionExpiryNs: number;
  readonly requestTimeoutNs: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly leaseDriftPpm: number;
  readonly changeTimeoutNs: number;
  readonly followers: FollowerRequestMode;
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  readonly maxBodyBytes: number;
  readonly maxPendingRequests: number;
  readonly maxClientConnections: number;
}

/**
 * The Node.js flags for a node process. With the default young generation size, 50,000 writes of
 * 200 bytes and a snapshot transfer took the leader to 300–340 MB; with this size, to 176–188 MB.
 * Half this size costs more CPU per write at 64 connections on three nodes: 42.6 instead of 39.6
 * µs, and 50.7 instead of 43.3 µs.
 */
export const NODEJS_RUNTIME_FLAGS: readonly string[] = ['--max-semi-space-size=8'];

const FSYNC_MODES = ['always', 'interval', 'never'] as const satisfies readonly FsyncMode[];

interface SettingDefinition<K extends keyof NodeSettings> extends SettingValueParser<
  NodeSettings[K]
> {
  readonly name: string;
  readonly fallback: string;
  readonly meaning: string;
}

export const FOLLOWER_REQUEST_MODES = ['forward', 'redirect'] as const;
export type FollowerRequestMode = (typeof FOLLOWER_REQUEST_MODES)[number];

const SETTINGS_BY_FIELD: { readonly [K in keyof NodeSettings]: SettingDefinition<K> } = {
  heartbeatIntervalNs: {
    name: 'raft.heartbeatInterval',
    fallback: '100ms',
    meaning: 'the interval between heartbeats of an idle leader',
    ...durationParser('1ms', '10s'),
  },
  electionTimeout: {
    name: 'raft.electionTimeout',
    fallback: '1000..2000ms',
    meaning: 'the range of the random time after which a follower or candidate starts an election',
    ...durationRangeParser('10ms', '60s'),
  },
  maxEntriesPerAppend: {
    name: 'raft.maxEntriesPerAppend',
    fallback: '64',
    meaning: 'the maximum number of log entries per AppendEntries message',
    ...integerParser(1, 65_536),
  },
  maxBytesPerAppend: {
    name: 'raft.maxBytesPerAppend',
    fallback: '1MiB',
    meaning:
      'the maximum size of the entries in one AppendEntries message; a larger entry is sent alone',
    ...byteSizeParser('1KiB', '8MiB'),
  },
  maxInflightAppends: {
    name: 'raft.maxInflightAppends',
    fallback: '16',
    meaning: 'the maximum number of unacknowledged AppendEntries messages per follower',
    ...integerParser(1, 4096),
  },
  batchDelayNs: {
    name: 'raft.batchDelay',
    fallback: '0ms',
    meaning:
      'how long a leader waits to batch more writes; group commit batches them even without a delay',
    ...durationParser('0ms', '1s'),
  },
  fsync: {
    name: 'raft.fsync',
    fallback: 'always',
    meaning:
      'when the log is synced to disk. always: before every acknowledgement; the other modes ' +
      'lose writes in a power failure',
    ...choiceParser(FSYNC_MODES),
  },
  fsyncIntervalNs: {
    name: 'raft.fsyncInterval',
    fallback: '100ms',
    meaning: 'the interval between syncs with raft.fsync=interval',
    ...durationParser('1ms', '60s'),
  },
  snapshotThreshold: {
    name: 'raft.snapshotThreshold',
    fallback: '10000',
    meaning: 'the number of applied entries that triggers a snapshot',
    ...integerParser(100, 1_000_000_000),
  },
  snapshotTrailing: {
    name: 'raft.snapshotTrailing',
    fallback: '20000',
    meaning:
      'the number of log entries retained before a snapshot, so that a slow follower needs no ' +
      'snapshot and a node can fall back from a corrupt snapshot to the previous one',
    ...integerParser(0, 1_000_000_000),
  },
  snapshotThresholdBytes: {
    name: 'raft.snapshotThresholdBytes',
    fallback: '16MiB',
    meaning:
      'the size of applied entries that triggers a snapshot before raft.snapshotThreshold is ' +
      'reached; the log is held in memory',
    ...byteSizeParser('64KiB', '1024GiB'),
  },
  snapshotTrailingBytes: {
    name: 'raft.snapshotTrailingBytes',
    fallback: '24MiB',
    meaning: 'the maximum size of the log entries that raft.snapshotTrailing retains',
    ...byteSizeParser('0B', '1024GiB'),
  },
  readMode: {
    name: 'raft.readMode',
    fallback: 'linearizable',
    meaning: 'the consistency of reads that do not specify one',
    ...choiceParser(READ_CONSISTENCY_LEVELS),
  },
  requestTimeoutNs: {
    name: 'raft.requestTimeout',
    fallback: '1s',
    meaning: 'how long a request waits before the node reports its outcome as unknown',
    ...durationParser('10ms', '60s'),
  },
  preVote: {
    name: 'raft.preVote',
    fallback: 'true',
    meaning:
      'whether a node starts an election only if a majority would vote for it (PreVote); ' +
      'without this, a partitioned node forces an election when it rejoins',
    ...BOOLEAN_PARSER,
  },
  checkQuorum: {
    name: 'raft.checkQuorum',
    fallback: 'true',
    meaning:
      'whether a leader steps down without a quorum and a follower in contact with a leader ' +
      'rejects votes (CheckQuorum); leases require it, and it must be the same on all nodes',
    ...BOOLEAN_PARSER,
  },
  leaseDriftPpm: {
    name: 'raft.leaseDrift',
    fallback: '1%',
    meaning:
      'the maximum clock drift; leases are shortened accordingly, and lease reads are ' +
      'linearizable only while all clocks stay within it',
    ...partsPerMillionParser(500_000),
  },
  changeTimeoutNs: {
    name: 'raft.changeTimeout',
    fallback: '60s',
    meaning: 'the timeout of a membership change; new members have half of it to catch up',
    ...durationParser('100ms', '1h'),
  },
  sessionExpiryNs: {
    name: 'raft.sessionExpiry',
    fallback: '60s',
    meaning: 'how long a session lasts after its last write, measured in log time',
    ...durationParser('1s', '24h'),
  },
  followers: {
    name: 'raft.followers',
    fallback: 'forward',
    meaning:
      'how a follower handles a request for the leader: forward it, or redirect with status 307',
    ...choiceParser(FOLLOWER_REQUEST_MODES),
  },
  maxKeyBytes: {
    name: 'raft.maxKeyBytes',
    fallback: '512B',
    meaning: 'the maximum key size in UTF-8 bytes; a longer key gets status 400',
    ...byteSizeParser('1B', '512B'),
  },
  maxValueBytes: {
    name: 'raft.maxValueBytes',
    fallback: '256KiB',
    meaning: 'the maximum value size in UTF-8 bytes; a longer value gets status 413',
    ...byteSizeParser('1B', '256KiB'),
  },
  maxBodyBytes: {
    name: 'raft.maxBodyBytes',
    fallback: '4MiB',
    meaning:
      'the maximum size of a request body; JSON escaping can take six bytes per byte of a value',
    ...byteSizeParser('1KiB', '8MiB'),
  },
  maxPendingRequests: {
    name: 'raft.maxPendingRequests',
    fallback: '10000',
    meaning: 'the maximum number of pending client requests; further requests get status 503',
    ...integerParser(1, 1_000_000),
  },
  maxClientConnections: {
    name: 'raft.maxClientConnections',
    fallback: '4096',
    meaning: 'the maximum number of client connections; further connections are closed',
    ...integerParser(1, 65_536),
  },
};

export const SETTING_DEFINITIONS: readonly SettingDefinition<keyof NodeSettings>[] =
  Object.values(SETTINGS_BY_FIELD);

/**
 * Parses settings given by name and fills in the defaults.
 *
 * @throws UserError (`usage`) for an unknown name, an invalid value or conflicting values
 */
export function parseNodeSettings(settings: Readonly<Record<string, string>>): NodeSettings {
  for (const name of Object.keys(settings)) {
    if (SETTING_DEFINITIONS.some((definition) => definition.name === name)) continue;
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E051',
      what: `unknown setting ${name}`,
      why: `the raft target has the settings ${SETTING_DEFINITIONS.map((definition) => definition.name).join(', ')}`,
      fix: 'correct the name after --set',
    });
  }
  const fields = Object.entries(SETTINGS_BY_FIELD).map(([field, row]) => [
    field,
    parseSetting(settings, row),
  ]);
  // The type of `SETTINGS_BY_FIELD` guarantees a parser of the right type for every field.
  const parsedSettings = Object.fromEntries(fields) as NodeSettings;
  rejectConflictingSettings(parsedSettings);
  return parsedSettings;
}

/** Rejects conflicting settings. Merely unwise ones get a warning from `settingWarnings`. */
function rejectConflictingSettings(parsedSettings: NodeSettings): void {
  if (parsedSettings.readMode === 'lease' && !parsedSettings.checkQuorum) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E066',
      what: 'raft.readMode=lease conflicts with raft.checkQuorum=false',
      why: 'leases rely on CheckQuorum, which makes followers reject votes while they have a leader',
      fix: 'leave raft.checkQuorum on, or set raft.readMode=linearizable',
    });
  }
}

/** Returns a warning for each combination of settings that is valid but probably unintended. */
export function settingWarnings(parsedSettings: NodeSettings): readonly string[] {
  const { electionTimeout, heartbeatIntervalNs, maxBodyBytes, maxValueBytes } = parsedSettings;
  const { batchDelayNs, requestTimeoutNs } = parsedSettings;
  const warnings: string[] = [];
  if (electionTimeout.minNs < 2 * heartbeatIntervalNs) {
    const [least, beat] = [electionTimeout.minNs, heartbeatIntervalNs].map(formatDuration);
    warnings.push(
      `the minimum raft.electionTimeout (${least}) is less than two heartbeat intervals ` +
        `(${beat} each): followers may depose a healthy leader`,
    );
  }
  if (maxBodyBytes < maxValueBytes) {
    warnings.push(
      `raft.maxBodyBytes (${maxBodyBytes}) is less than raft.maxValueBytes ` +
        `(${maxValueBytes}): the largest values will be rejected`,
    );
  }
  if (batchDelayNs >= requestTimeoutNs) {
    warnings.push(
      'raft.batchDelay is not shorter than raft.requestTimeout: writes may time out before ' +
        'they are appended',
    );
  }
  return warnings;
}

/** Returns the effective string of every setting, by name. Throws like `parseNodeSettings`. */
export function resolveSettings(
  settings: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  parseNodeSettings(settings);
  return Object.fromEntries(
    SETTING_DEFINITIONS.map(({ name, fallback }) => [name, settings[name] ?? fallback]),
  );
}

function parseSetting(
  settings: Readonly<Record<string, string>>,
  definition: SettingDefinition<keyof NodeSettings>,
): unknown {
  const text = settings[definition.name] ?? definition.fallback;
  const parsed = definition.parse(text);
  if (parsed !== undefined) return parsed;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E052',
    what: `invalid setting ${definition.name}=${text}`,
    why: `expected ${definition.form}; the setting is ${definition.meaning}`,
    fix: `for example --set ${definition.name}=${definition.fallback}`,
  });
}
