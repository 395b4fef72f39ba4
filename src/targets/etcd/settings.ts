import { formatDuration, MILLISECOND } from '../../lib/duration.ts';
import {
  duration,
  type Form,
  integer,
  oneOf,
  size,
  TRUE_OR_FALSE,
} from '../../lib/setting-forms.ts';
import { UserError } from '../../lib/user-error.ts';
import { defineSettings, type RawSettings } from '../define-settings.ts';

/** What people tune of etcd, with units in the names. */
export interface EtcdTunables {
  readonly heartbeatIntervalNs: number;
  readonly electionTimeoutNs: number;
  readonly snapshotCount: number;
  readonly preVote: boolean;
  readonly quotaBytes: number;
  readonly containerVersion: '3.4' | '3.5';
  /** Empty, as the following, where it is not given. */
  readonly user: string;
  /** Paths. */
  readonly passwordFile: string;
  readonly cert: string;
  readonly key: string;
  readonly cacert: string;
}

const STRING: Form<string> = { form: 'a string', parse: (text) => text };

const ACCESS = {
  user: { type: STRING, default: '', help: 'the user name for authentication' },
  passwordFile: { type: STRING, default: '', help: 'a file that overrides ETCDCTL_PASSWORD' },
  cert: { type: STRING, default: '', help: 'the client certificate file' },
  key: { type: STRING, default: '', help: 'the private key file of the client certificate' },
  cacert: { type: STRING, default: '', help: "the CA file for the nodes' certificates" },
};

/** The names of the authentication and TLS settings, which apply only to an existing cluster. */
export const ACCESS_SETTINGS: readonly string[] = Object.keys(ACCESS).map((name) => `etcd.${name}`);

const DEFINITIONS = {
  heartbeatIntervalNs: {
    name: 'heartbeatInterval',
    type: duration('1ms', '10s'),
    default: '100ms',
    help: 'the time between heartbeats of the leader',
  },
  electionTimeoutNs: {
    name: 'electionTimeout',
    type: duration('5ms', '50s'), // etcd enforces both bounds.
    default: '1000ms',
    help: 'the minimum election timeout; the maximum is twice as long',
  },
  snapshotCount: {
    type: integer(10, 1_000_000_000),
    default: '100000',
    help: 'the number of committed entries between snapshots',
  },
  preVote: {
    type: TRUE_OR_FALSE,
    default: 'true',
    help: "whether Raft uses pre-vote; etcd's own default is false in 3.4 and true in 3.5",
  },
  quotaBytes: {
    name: 'quota',
    type: size('1MiB', '64GiB'),
    default: '8GiB',
    help: "the database size at which writes are rejected; etcd's own default is 2 GiB",
  },
  containerVersion: {
    type: oneOf(['3.4', '3.5']),
    default: '3.5',
    help: 'the release for containers; local clusters use the installed release',
  },
  ...ACCESS,
};

const parser = defineSettings<EtcdTunables>('etcd', 'GONG-E227', DEFINITIONS, {
  unknownCode: 'GONG-E226',
});

/** @throws UserError (`usage`): GONG-E226 for an unknown name, GONG-E227 for invalid values */
export function parseTunables(settings: RawSettings): EtcdTunables {
  refusePasswords(settings);
  const tunables = parser.parse(settings);
  const { heartbeatIntervalNs, electionTimeoutNs } = tunables;
  // It counts in whole milliseconds, and refuses to start otherwise.
  if ([heartbeatIntervalNs, electionTimeoutNs].some((ns) => ns % MILLISECOND !== 0)) {
    throw refused(
      'etcd takes its times in whole milliseconds',
      'a part of one would be lost',
      'for example --set etcd.heartbeatInterval=100ms',
    );
  }
  if (electionTimeoutNs < 5 * heartbeatIntervalNs) {
    throw refused(
      'the election timeout is too short for the heartbeat interval',
      `etcd wants five times ${formatDuration(heartbeatIntervalNs)} at least, and does not start otherwise`,
      'set etcd.electionTimeout to ten times etcd.heartbeatInterval',
    );
  }
  return tunables;
}

export function resolveSettings(settings: RawSettings): RawSettings {
  parseTunables(settings);
  return parser.resolve(settings);
}

/** Where people would put one, as `etcdctl --user NAME:PASSWORD` takes it. The message does not repeat it. */
function refusePasswords(settings: RawSettings): void {
  const isInUser = (settings['etcd.user'] ?? '').includes(':');
  if (!isInUser && settings['etcd.password'] === undefined) return;
  throw refused(
    isInUser ? 'etcd.user holds a password' : 'etcd.password is no setting',
    'it would stand in the run directory, which is there to be shown to others',
    'put it into the environment variable ETCDCTL_PASSWORD, or name its file: --set etcd.passwordFile=FILE',
  );
}

function refused(what: string, why: string, fix: string): UserError {
  return new UserError({ kind: 'usage', code: 'GONG-E227', what, why, fix });
}
