/**
 * Error prefixes that prove that a command had no effect, each with its reason. After any other
 * error, including unknown ones, it may have had one. Source: `processCommand` in `server.c` of
 * Redis 7.0, which checks all of these before it runs a command.
 */
const DEFINITE: ReadonlyMap<string, string> = new Map([
  ['READONLY', 'a replica rejects commands that might write'],
  ['LOADING', 'a server that has just started loads its data first'],
  ['MASTERDOWN', 'a replica that must not serve stale data has lost its primary'],
  ['NOREPLICAS', 'the primary has fewer replicas than it requires'],
  ['MISCONF', 'the server cannot persist data and rejects writes'],
  ['NOAUTH', 'authentication is checked first'],
]);

/** Returns whether this error proves that the command had no effect. */
export function isDefinite(refusal: string): boolean {
  return DEFINITE.has(refusal.split(' ')[0] ?? '');
}
