import { type Form, oneOf } from '../../lib/setting-forms.ts';
import { UserError } from '../../lib/user-error.ts';
import type { SqlLevel, Wire } from './wire.ts';

/** The user and the database of a server that Gong starts, and the default for other servers. */
export const OWN_NAME = 'gong';

/** What decides which settings a SQL target has. */
export interface SettingsOwner {
  readonly name: string;
  readonly wire: Wire;
  /** From the weakest to the strongest, which is the default. */
  readonly levels: readonly SqlLevel[];
  /** Its further settings with their values, the default first. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

/** Checked settings, by their names without the target's. */
export type Tunables = Readonly<Record<string, string>> & {
  readonly isolation: SqlLevel;
  readonly user: string;
  readonly database: string;
  readonly tls: string;
};

const NAME: Form<string> = {
  form: 'a name without a colon or control characters',
  parse: (text) => (/^[^:\p{Cc}]+$/u.test(text) ? text : undefined),
};

/** @throws UserError (`usage`, GONG-E466) for an unknown name or value. It repeats no value: one may be a password. */
export function parseTunables(
  { name: target, wire, levels, choices = {} }: SettingsOwner,
  settings: Readonly<Record<string, string>>,
): Tunables {
  const read = <T>(short: string, { form, parse }: Form<T>, fallback: string = ''): T => {
    const name = `${target}.${short}`;
    const value = parse(settings[name] ?? fallback);
    if (value !== undefined) return value;
    throw refused(
      `${name} has a wrong value`,
      `it takes ${form}`,
      `for example --set ${name}=${fallback}`,
    );
  };
  const tunables = {
    isolation: read('isolation', oneOf(levels), levels.at(-1)),
    ...Object.fromEntries(
      Object.entries(choices).map(([name, words]) => [name, read(name, oneOf(words), words[0])]),
    ),
    user: read('user', NAME, OWN_NAME),
    database: read('database', NAME, OWN_NAME),
    tls: read('tls', oneOf(['false', 'true']), 'false'),
  };
  const known = Object.keys(tunables).map((name) => `${target}.${name}`);
  const unknown = Object.keys(settings).find((name) => !known.includes(name));
  if (unknown === undefined) return tunables;
  throw refused(
    `${unknown} is not a setting of ${target}`,
    `it has ${known.join(', ')}`,
    /password/i.test(unknown)
      ? `put the password into the environment variable ${wire.passwordVariable}: settings are saved with the run`
      : 'use one of these names',
  );
}

/** @throws UserError (`usage`, GONG-E466) for settings that a server started by Gong would refuse */
export function requireOwnLogin(target: string, { user, database, tls }: Tunables): void {
  if (user === OWN_NAME && database === OWN_NAME && tls === 'false') return;
  throw refused(
    `${target}.user, ${target}.database and ${target}.tls need --endpoints`,
    `a server that Gong starts has the user ${OWN_NAME}, the database ${OWN_NAME} and no TLS`,
    'leave these settings out, or say where your server runs: --endpoints URL,…',
  );
}

function refused(what: string, why: string, fix: string): UserError {
  return new UserError({ kind: 'usage', code: 'GONG-E466', what, why, fix });
}
