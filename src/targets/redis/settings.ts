import { duration, type Form, integer, oneOf } from '../../lib/setting-forms.ts';
import { UserError } from '../../lib/user-error.ts';

/** The name of a target, which stands before the names of its settings. */
export type Flavor = 'redis' | 'valkey' | 'redlock';
export type Settings = Readonly<Record<string, string>>;

export interface RedisTunables {
  /** When what was written is on the disk: before the answer, within a second, or never. */
  readonly fsync: 'always' | 'everysec' | 'never';
  /** How many of the nodes are Sentinels. */
  readonly sentinels: number;
  /** How many replicas must confirm a write. */
  readonly wait: number;
  /** A primary refuses to serve when fewer replicas than this have answered within the last second. */
  readonly minReplicas: number;
  /** How long a server may be silent before a Sentinel takes it for dead. */
  readonly downAfterNs: number;
}

const DEFAULTS = { fsync: 'always', sentinels: '0', wait: '0', minReplicas: '0', downAfter: '1s' };

function defaultsOf(flavor: Flavor): Settings {
  // The servers of Redlock have no replicas.
  const own = flavor === 'redlock' ? { fsync: DEFAULTS.fsync } : DEFAULTS;
  return Object.fromEntries(Object.entries(own).map(([name, text]) => [`${flavor}.${name}`, text]));
}

/**
 * Settings by name over the defaults.
 *
 * @throws UserError (`usage`, GONG-E406) for an unknown name or value
 */
export function parseTunables(flavor: Flavor, settings: Settings): RedisTunables {
  const refused = (what: string, why: string, example: keyof typeof DEFAULTS): UserError => {
    const fix = `for example --set ${flavor}.${example}=${DEFAULTS[example]}`;
    return new UserError({ kind: 'usage', code: 'GONG-E406', what, why, fix });
  };
  const known = Object.keys(defaultsOf(flavor));
  const unknown = Object.keys(settings).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw refused(
      `${unknown} is not a setting of ${flavor}`,
      `it has ${known.join(', ')}`,
      'fsync',
    );
  }
  const read = <T>(name: keyof typeof DEFAULTS, { form, parse }: Form<T>, says: string): T => {
    const text = settings[`${flavor}.${name}`] ?? DEFAULTS[name];
    const value = parse(text);
    if (value !== undefined) return value;
    const what = `${flavor}.${name}=${text} is not a value of this setting`;
    throw refused(what, `it takes ${form}, and says ${says}`, name);
  };
  return {
    fsync: read('fsync', oneOf(['always', 'everysec', 'never']), 'when writes are on the disk'),
    sentinels: read('sentinels', integer(0, 7), 'how many of the nodes are Sentinels'),
    wait: read('wait', integer(0, 14), 'how many replicas must confirm a write'),
    minReplicas: read('minReplicas', integer(0, 14), 'how many replicas a primary needs to serve'),
    downAfterNs: read('downAfter', duration('1s', '60s'), 'when a silent server counts as dead'),
  };
}

/** Every setting with its final value. @throws UserError as `parseTunables` */
export function resolveSettings(flavor: Flavor, settings: Settings): Settings {
  parseTunables(flavor, settings);
  return { ...defaultsOf(flavor), ...settings };
}
