/** A shorter text occurs by chance, and its replacement would garble a message. */
const SECRET_LENGTH_MIN = 4;
const MASK = '***';
/** A client names few nodes, but nothing keeps it from returning a new name for each operation. */
const CACHED_NAMES_MAX = 1_024;
/** A parameter of a URL, or of a list of keywords and values. */
const SECRET_PARAMETER_PATTERN =
  /((?:password|passwd|pass|pwd|secret|token|key|sig|signature|credentials?)\s?=\s?)(?:'[^']*'|"[^"]*"|[^&;\s]*)/gi;

/** The secrets that this process has passed to a user's code, each with its form in a name. */
const secrets = new Map<string, string>();
let longestFirst: readonly string[] | undefined;
const safeNames = new Map<string, string>();

/** @param address - for a URL: the part that is no secret, and that tells one node from another */
export function registerSecret(secret: string, address: string = MASK): void {
  if (secret.length < SECRET_LENGTH_MIN || secrets.has(secret)) return;
  secrets.set(secret, address);
  longestFirst = undefined;
  safeNames.clear();
}

/** Replaces every registered secret. Call it before a text is truncated, which could leave a part of one. */
export function hideSecrets(text: string): string {
  return listSecrets().reduce((hidden, secret) => hidden.replaceAll(secret, MASK), text);
}

/**
 * Makes a name that a user's code has given to a node safe to store. A URL keeps its address. It loses
 * its login even if that is not registered, because a client may read its own environment.
 */
export function hideSecretsInName(name: string): string {
  const known = safeNames.get(name);
  if (known !== undefined) return known;
  const masked = listSecrets()
    .reduce((hidden, one) => hidden.replaceAll(one, () => secrets.get(one) ?? MASK), name)
    .replaceAll(SECRET_PARAMETER_PATTERN, `$1${MASK}`);
  const safe = removeLogin(masked);
  if (safeNames.size >= CACHED_NAMES_MAX) safeNames.clear();
  safeNames.set(name, safe);
  return safe;
}

function listSecrets(): readonly string[] {
  return (longestFirst ??= [...secrets.keys()].toSorted((a, b) => b.length - a.length));
}

/** A name such as Erlang's `riak@db1` has no login: that needs a scheme, or a colon before the `@`. */
function removeLogin(name: string): string {
  const end = name.lastIndexOf('@');
  const before = name.slice(0, Math.max(0, end));
  if (!before.includes(':')) return name;
  const scheme = before.indexOf('://');
  return name.slice(0, scheme === -1 ? 0 : scheme + '://'.length) + name.slice(end + 1);
}
