import { usageError } from '../../lib/failure-message.ts';
import { type SettingValueParser, choiceParser } from '../../lib/setting-forms.ts';
import { defineSettings, type SettingsParser } from '../define-settings.ts';
import type { SqlIsolationLevel, SqlDriverAndDialect } from './wire.ts';
import type { ServerOptionRules } from '../server-options.ts';

/** The user and database name on servers that Gong starts, and the default for other servers. */
export const DEFAULT_LOGIN_NAME = 'gong';

/** The properties of a SQL system that determine its settings. */
export interface SqlSettingsSpec {
  readonly name: string;
  readonly wire: SqlDriverAndDialect;
  /** The supported isolation levels, from the weakest to the strongest, which is the default. */
  readonly levels: readonly SqlIsolationLevel[];
  /** Additional settings and their allowed values, with the default first. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  /** Undefined for a system that Gong cannot start. */
  readonly optionRules?: ServerOptionRules;
}

/** Validated settings, by name without the target's prefix. */
export type SqlSettings = Readonly<Record<string, string>> & {
  readonly isolation: SqlIsolationLevel;
  readonly user: string;
  readonly database: string;
  readonly tls: string;
};

const IDENTIFIER_PARSER: SettingValueParser<string> = {
  form: 'a name without a colon or control characters',
  parse: (text) => (/^[^:\p{Cc}]+$/u.test(text) ? text : undefined),
};

export function makeSqlSettingsParser(spec: SqlSettingsSpec): SettingsParser<SqlSettings> {
  const { name, wire, levels, choices = {} } = spec;
  const extra = Object.entries(choices).map(([key, values]) => {
    const type = choiceParser(values);
    return [key, { type, default: values[0] ?? '', help: `an option of ${name}` }] as const;
  });
  const definitions = {
    isolation: {
      type: choiceParser(levels),
      default: levels.at(-1) ?? '',
      help: 'the isolation level',
    },
    ...Object.fromEntries(extra),
    user: { type: IDENTIFIER_PARSER, default: DEFAULT_LOGIN_NAME, help: 'the database user' },
    database: { type: IDENTIFIER_PARSER, default: DEFAULT_LOGIN_NAME, help: 'the database name' },
    tls: {
      type: choiceParser(['false', 'true']),
      default: 'false',
      help: 'whether clients use TLS',
    },
  };
  const passwordFix = `put the password in the environment variable ${wire.passwordVariable}, or pass a URL with --endpoints env:NAME; settings are saved with the run`;
  return defineSettings<SqlSettings>(name, 'GONG-E466', definitions, {
    server: spec.optionRules,
    hideValues: true,
    unknownFix: (unknown) => (/password/i.test(unknown) ? passwordFix : undefined),
  });
}

/** @throws UserError (`usage`, GONG-E466) for login settings that a launched server would reject */
export function requireDefaultLogin(target: string, { user, database, tls }: SqlSettings): void {
  if (user === DEFAULT_LOGIN_NAME && database === DEFAULT_LOGIN_NAME && tls === 'false') return;
  throw usageError({
    code: 'GONG-E466',
    what: `${target}.user, ${target}.database and ${target}.tls require --endpoints or --compose`,
    why: `a server that Gong starts has the user ${DEFAULT_LOGIN_NAME}, the database ${DEFAULT_LOGIN_NAME} and no TLS`,
    fix: 'remove these settings, or pass the address of your server: --endpoints URL,…',
  });
}
