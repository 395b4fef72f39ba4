import { findOption, type ServerOptionRules, type ServerOptions } from '../server-options.ts';
import type { ServerSettings } from '../sql/server-settings.ts';

const CONTROLLED_OPTIONS = [
  'basedir bind-address bootstrap character-sets-dir chroot datadir defaults-extra-file',
  'defaults-file extra-port grant-tables help init-connect init-file innodb-data-home-dir',
  'innodb-log-group-home-dir innodb-undo-directory lc-messages-dir log-error networking',
  'no-defaults pid-file plugin-dir port socket tmpdir user version wsrep-cluster-address',
  'wsrep-cluster-name wsrep-new-cluster wsrep-node-address wsrep-node-name wsrep-on',
  'wsrep-provider wsrep-sst-method wsrep-sst-receive-address',
].flatMap((line) => line.split(' '));

/** The variables that `prepareMariadbSession` sets, besides those of `REPLACED_BY`. */
const SESSION_OPTIONS = ['autocommit', 'wsrep-retry-autocommit', 'wsrep-sync-wait'];

const REPLACED_BY = {
  'transaction-isolation': 'isolation',
  'innodb-snapshot-isolation': 'snapshotIsolation',
};

export const GALERA_PROVIDER_OPTIONS = 'wsrep-provider-options';

const KNOWN_OPTIONS = [
  ...CONTROLLED_OPTIONS,
  ...SESSION_OPTIONS,
  ...Object.keys(REPLACED_BY),
  'log-bin',
  'sync-binlog',
  'innodb-flush-log-at-trx-commit',
  'innodb-doublewrite',
  'debug-no-sync',
  GALERA_PROVIDER_OPTIONS,
];

/** The server accepts underscores, several prefixes, and every unambiguous abbreviation. */
export const MARIADB_OPTION_RULES: ServerOptionRules = {
  normalize(spelled) {
    const name = spelled
      .toLowerCase()
      .replaceAll('_', '-')
      .replace(/^(?:loose-)?(?:(?:skip|disable|enable)-)?/, '');
    const [only, other] = KNOWN_OPTIONS.filter((one) => one.startsWith(name));
    return only !== undefined && other === undefined ? only : name;
  },
  controlled: new RegExp(`^(?:${CONTROLLED_OPTIONS.join('|')})$`),
  replacedBy: REPLACED_BY,
  overridden: SESSION_OPTIONS,
};

/** Returns the value of an option, with `0` for every way to turn it off. */
function readOption(options: ServerOptions, canonical: string): string | undefined {
  const option = findOption(options, canonical);
  if (option === undefined) return undefined;
  const isOff =
    /^(?:loose.)?(?:skip|disable)/i.test(option.name) || /^(?:off|false|0+)$/i.test(option.value);
  return isOff ? '0' : option.value;
}

/** Returns the durability that the options cause, in the terms of `readSettings`. */
export function deriveServerSettings(options: ServerOptions, nodes: number): ServerSettings {
  const read = (name: string): string | undefined => readOption(options, name);
  const isSyncless = (read('debug-no-sync') ?? '0') !== '0';
  const flush = read('innodb-flush-log-at-trx-commit') ?? (isSyncless ? '2' : undefined);
  const hasSyncedBinlog = read('log-bin') !== '0' && (read('sync-binlog') ?? '1') === '1';
  const timeout = isSyncless ? 'never' : read('innodb-flush-log-at-timeout');
  return {
    ...(timeout !== undefined && { innodb_flush_log_at_timeout: timeout }),
    ...(flush !== undefined && { innodb_flush_log_at_trx_commit: flush }),
    ...(nodes === 1 && !hasSyncedBinlog && { syncedBinlog: 'false' }),
    ...(read('innodb-doublewrite') === '0' && { innodb_doublewrite: 'OFF' }),
  };
}
