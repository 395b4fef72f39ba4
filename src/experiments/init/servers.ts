import { existsSync } from 'node:fs';
import { usageError } from '../../lib/failure-message.ts';
import { TARGETS } from '../../targets/index.ts';
import { splitVersion } from '../../targets/install/catalog.ts';
import { findBuiltInServer, listServerTargets } from '../../plan/service/servers.ts';
import { requireOneOf } from '../../plan/flags/flag-values.ts';

const SCHEMA_FILE = './schema.sql';

/** An entry of `uses` in a generated target file. */
export interface StarterServer {
  readonly role: string;
  readonly target: string;
  readonly init: string | undefined;
  /** The environment variable in which an instance receives the URL. */
  readonly variable: string;
}

/**
 * Parses `--uses postgres,redis`. The first SQL server is the service's database.
 *
 * @throws UserError (`usage`)
 */
export function parseUsesFlag(
  text: string | undefined,
  start: string | undefined,
): readonly StarterServer[] {
  if (text === undefined) return [];
  if (start === undefined) {
    throw usageError({
      code: 'GONG-E387',
      what: '--uses needs --start',
      why: 'Gong passes the addresses of the servers to the instances that it starts',
      fix: "for example --start 'node app.js {port}' --nodes 3",
    });
  }
  const servers = new Map<string, StarterServer>();
  for (const target of text.split(',').map((one) => one.trim())) {
    const name = requireOneOf('--uses', splitVersion(target).target, listServerTargets());
    const isDatabase =
      TARGETS.get(name)?.().asServer?.runScript !== undefined && !servers.has('db');
    const role = isDatabase ? 'db' : name;
    const init = isDatabase && existsSync(SCHEMA_FILE) ? SCHEMA_FILE : undefined;
    findBuiltInServer('--uses', role, target);
    servers.set(role, {
      role,
      target,
      init,
      variable: `${isDatabase ? 'DATABASE' : name.toUpperCase()}_URL`,
    });
  }
  return [...servers.values()];
}
