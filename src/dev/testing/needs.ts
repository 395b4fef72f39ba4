import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { connectEngine } from '../../clusters/docker/engine.ts';
import { UserError } from '../../lib/user-error.ts';
import { PROGRAMS } from '../../targets/install/catalog.ts';
import { findProgram } from '../../targets/install/find.ts';

/** What some tests and programs need of the machine, and do without where it is not there. */
export type Need =
  | 'corpus'
  | 'cases'
  | 'etcd'
  | 'consul'
  | 'zookeeper'
  | 'nats'
  | 'redis'
  | 'valkey'
  | 'postgres'
  | 'mariadb'
  | 'python'
  | 'docker'
  | 'chromium';

/** Histories with known verdicts, beside the repository: too many to keep in it. */
export const CORPUS: string = fileURLToPath(new URL('../../../../shared/corpus/', import.meta.url));

/** Small histories as people brought them, beside the repository as well. */
export const CASES: string = fileURLToPath(
  new URL('../../../../shared/cases/histories/', import.meta.url),
);

/** Where the browser is that shows reports in tests; undefined when there is none. */
export function chromiumPath(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => join(folder, 'chromium')).find((file) => existsSync(file));
}

const PROBES: Readonly<Record<Need, () => string | undefined | Promise<string | undefined>>> = {
  corpus: () => (existsSync(`${CORPUS}index.json`) ? undefined : `${CORPUS} is not there`),
  cases: () => (existsSync(CASES) ? undefined : `${CASES} is not there`),
  etcd: () =>
    spawnSync('etcd', ['--version']).status === 0
      ? undefined
      : 'etcd is not installed (Debian: etcd-server)',
  consul: () => whyNoProgram('consul'),
  zookeeper: () => whyNoProgram('zookeeper'),
  nats: () => whyNoProgram('nats'),
  redis: () => whyNoProgram('redis'),
  valkey: () => whyNoProgram('valkey'),
  postgres: () => whyNoProgram('postgres'),
  mariadb: () => whyNoProgram('mariadb'),
  python: () =>
    spawnSync('python3', ['-c', 'import ssl']).status === 0
      ? undefined
      : 'Python is not installed (Debian: python3)',
  docker: whyNoEngine,
  chromium: () =>
    chromiumPath() === undefined ? 'chromium is not installed (Debian: chromium)' : undefined,
};

/** Why it is not there; undefined when it is. */
export async function whyMissing(need: Need): Promise<string | undefined> {
  return PROBES[need]();
}

/**
 * True when `GONG_REQUIRE` (a list by comma) names it: what is skipped elsewhere fails then.
 *
 * @throws Error when the list holds a word that nobody asks for: it would require nothing
 */
export function isRequired(need: Need, list: string = process.env['GONG_REQUIRE'] ?? ''): boolean {
  const words = list.split(',').filter((word) => word !== '');
  const unknown = words.find((word) => !Object.hasOwn(PROBES, word));
  if (unknown !== undefined) {
    throw new Error(`GONG_REQUIRE names ${unknown}; it knows ${Object.keys(PROBES).join(', ')}`);
  }
  return words.includes(need);
}

/** @throws Error when it is not there, and required */
export async function isPresent(need: Need, say: (line: string) => void): Promise<boolean> {
  const why = await whyMissing(need);
  if (why === undefined) return true;
  if (isRequired(need)) throw new Error(`${why}, and GONG_REQUIRE names ${need}`);
  say(`SKIPPED, since ${why}`);
  return false;
}

function whyNoProgram(target: string): string | undefined {
  const program = PROGRAMS.get(target);
  const isThere = program !== undefined && findProgram(program) !== undefined;
  return isThere ? undefined : `${target} is not installed (gong target fetch ${target})`;
}

async function whyNoEngine(): Promise<string | undefined> {
  try {
    await connectEngine();
    return undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return `${error.message}: ${error.why}`;
  }
}
