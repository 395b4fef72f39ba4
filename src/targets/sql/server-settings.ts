import { describeEndpoint } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { UserError } from '../../lib/user-error.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { explainLoginError } from './endpoints.ts';
import type { QueryFunction } from './wire.ts';

/** The configuration of running servers, by names without the target's prefix. */
export type ServerSettings = Readonly<Record<string, string>>;

/**
 * Runs `work` in a new session of one server.
 *
 * @throws UserError (`usage`) when the login cannot succeed; otherwise an error that names the server
 */
export async function withServerSession<T>(
  target: string,
  options: ConnectionOptions & { readonly timeoutNs: number },
  work: (query: QueryFunction) => Promise<T>,
): Promise<T> {
  const { url, wire, timeoutNs } = options;
  try {
    using connection = new Connection(options);
    return await connection.runInSession(timeoutNs, work);
  } catch (cause) {
    if (cause instanceof UserError) throw cause;
    throw (
      explainLoginError(target, options, cause) ??
      new Error(`${describeEndpoint(url)}: ${describeError(wire, cause)}`, { cause })
    );
  }
}

/**
 * Merges the settings of all servers, and adds the target's prefix. Different values are joined by commas.
 *
 * @param settable - the names that `--set` accepts, without the prefix. A run has one value for each.
 * @throws UserError (`usage`, GONG-E571) when the servers differ in one of these
 */
export function mergeServerSettings(
  target: string,
  servers: readonly ServerSettings[],
  settable: readonly string[],
): Readonly<Record<string, string>> {
  const byName = Map.groupBy(servers.flatMap(Object.entries<string>), ([name]) => name);
  return Object.fromEntries(
    [...byName].map(([name, entries]) => {
      const values = [...new Set(entries.map(([, value]) => value))].toSorted();
      if (values.length === 1 || !settable.includes(name))
        return [`${target}.${name}`, values.join()];
      throw usageError({
        code: 'GONG-E571',
        what: `the servers differ in ${target}.${name}: ${values.join(' and ')}`,
        why: 'this setting determines how the run is checked, so all sessions need the same value',
        fix: `configure all servers identically, or choose the value: --set ${target}.${name}=${values[0]}`,
      });
    }),
  );
}

/** Removes the target's prefix from the names of settings. */
export function stripTargetPrefix(
  target: string,
  settings: Readonly<Record<string, string>>,
): ServerSettings {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name.slice(target.length + 1), value]),
  );
}

/** True when the setting has this value on at least one server. */
export function anyServerHasSetting(servers: ServerSettings, name: string, value: string): boolean {
  return servers[name]?.split(',').includes(value) === true;
}
