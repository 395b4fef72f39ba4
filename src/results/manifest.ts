import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { AuditTerms } from './audit.ts';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { errorMessage } from '../lib/text.ts';
import { UserError } from '../lib/user-error.ts';
import type { TestedProgram } from './program.ts';
import { writeJson } from './atomic-file.ts';
import type { Weakness } from '../contracts/anomaly.ts';
import type { GivenOptions } from '../lib/options/values.ts';

export const MANIFEST_SCHEMA_VERSION = 1;

/**
 * The content of `manifest.json`: everything needed to repeat a run. Written before the cluster
 * starts.
 */
export interface Manifest {
  readonly schema: typeof MANIFEST_SCHEMA_VERSION;
  /** The versions of Gong and Node. The runtime affects the measurements. */
  readonly gong: string;
  readonly node: string;
  /** The operating system and architecture, such as `linux-x64`. */
  readonly platform: string;
  /** The hardware, such as `2 × AMD EPYC 7763, 8 GiB`. Absent in older runs. */
  readonly machine?: string;
  /** The commit of Gong's checkout, with `-dirty` if it was modified; null outside a checkout. */
  readonly revision: string | null;
  readonly argv: readonly string[];
  /** The options that were set, also by a planted bug or a replay file. Absent in older runs. */
  readonly options?: GivenOptions;
  /** The origin of a generated `argv`, such as `gong.config.ts, suite nightly`. */
  readonly argvFrom?: string;
  /** The start time in ISO 8601 format. */
  readonly startedAt: string;
  readonly suite: string;
  /** True if the run shared the machine with the other run of a comparison. */
  readonly isSimultaneous?: boolean;
  readonly seed: string;
  readonly target: string;
  /** The tested program. Its version is added once the cluster is up. Absent in older runs. */
  readonly program?: TestedProgram;
  /** The bug that `--defect` planted in every node. */
  readonly plantedBug?: string;
  readonly cluster: string;
  readonly nodes: number;
  /** The name of the workload. Several names, and their models, are separated by commas. */
  readonly workload: string;
  /** Present in a run of several workloads. Each has a run directory in `workloads/NAME`. */
  readonly workloads?: readonly string[];
  /** The name of the checker model. */
  readonly model: string;
  /** The isolation level for transactions. Absent if the run is checked for linearizability. */
  readonly isolation?: IsolationLevel | undefined;
  /** The level at which the clients' operations ran, if the store has levels. */
  readonly clientIsolation?: string | undefined;
  /** The anomalies that `--allow` tolerated at that level. */
  readonly allow?: readonly string[] | undefined;
  /** The anomalies that the target documents. Absent in older runs. */
  readonly documented?: DocumentedAnomalies;
  /** Whether only the leader is meant to serve the reads. Absent in older runs. */
  readonly readsNeedLeader?: boolean;
  /** The terms of each workload, by its name. Absent in older runs. */
  readonly terms?: Readonly<Record<string, CheckTerms>>;
  /** Absent without an audit, and in older runs. */
  readonly audit?: AuditTerms | undefined;
  /** The round-trip times between the nodes, in words. Present only with `--rtt`. */
  readonly rtt?: string;
  /** The data that the run writes to a running cluster. Absent in older runs. */
  readonly footprint?: FootprintRecord;
  /** Every option with its final value, defaults included. */
  readonly config: { readonly [key: string]: Json };
  readonly plan: readonly PlannedFault[];
  /** The container images of the run. `id` is the digest (`sha256:…`). */
  readonly images?: readonly {
    readonly name: string;
    readonly tag: string;
    readonly id: string;
  }[];
}

/** The digests of the rules by which a workload is judged. A replay confirms a fix only under the same ones. */
export interface CheckTerms {
  readonly promise: string;
  /** Covers the local modules that the file imports. Absent for a built-in workload. */
  readonly workloadFile?: string | undefined;
}

/** The data that a run writes to a running cluster. */
export interface FootprintRecord {
  /** In a dry run, only the part that the prefixes of all runs share. */
  readonly keyPrefix: string;
  /** Names the keys, and their table, streams or namespace. */
  readonly description: string;
  /** False if the run removes its data at its end. */
  readonly stays: boolean;
  /** True if `gong remove-keys` can remove the data. */
  readonly isRemovable: boolean;
  /** The target file that `gong remove-keys` needs for that. */
  readonly targetFile?: string;
}

/** The anomalies that the target documents for the settings and the workload of a run. */
export interface DocumentedAnomalies {
  /** Whether a read, including a final read, may be stale. */
  readonly hasWeakReads: boolean;
  /** See `ConsistencyPromise`. */
  readonly leaderServesReads?: true;
  /** Whether the target declares the Raft protocol. Absent in older runs. */
  readonly isRaft?: boolean;
  readonly weaknesses: readonly Weakness[];
}

export async function writeManifest(path: string, manifest: Manifest): Promise<void> {
  await writeJson(path, manifest);
}

/** Replaces fields of a stored manifest. Throws GONG-E043 or GONG-E041. */
export async function updateManifest(path: string, fields: Partial<Manifest>): Promise<void> {
  await writeManifest(path, { ...(await readManifest(path)), ...fields });
}

/** Adds the container images, which are known only just before startup, to a manifest. */
export async function recordContainerImages(
  path: string,
  images: NonNullable<Manifest['images']>,
): Promise<void> {
  const known = images.map(({ name, tag, id }) => ({ name, tag, id }));
  await updateManifest(path, { images: known });
}

/** Reads a manifest. Throws GONG-E043 if it is missing, invalid or has another schema version. */
export async function readManifest(path: string): Promise<Manifest> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (cause) {
    throw invalidManifestError(path, errorMessage(cause), cause);
  }
  return parseManifest(path, text);
}

/** Parses a manifest. Throws like `readManifest`. */
export function parseManifest(path: string, text: string): Manifest {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw invalidManifestError(path, errorMessage(cause), cause);
  }
  if (typeof parsed !== 'object' || parsed === null || !('schema' in parsed)) {
    throw invalidManifestError(path, 'the field "schema" is missing');
  }
  if (parsed.schema !== MANIFEST_SCHEMA_VERSION) {
    const why = `the manifest has the schema version ${JSON.stringify(parsed.schema)}, but this version of Gong reads ${MANIFEST_SCHEMA_VERSION}`;
    throw invalidManifestError(path, why);
  }
  for (const name of ['seed', 'target', 'workload', 'model', 'startedAt'] as const) {
    if (typeof Reflect.get(parsed, name) !== 'string') {
      throw invalidManifestError(path, `the field "${name}" must be a string`);
    }
  }
  if (!('argv' in parsed) || !Array.isArray(parsed.argv)) {
    throw invalidManifestError(path, 'the field "argv" must be an array');
  }
  if (!('config' in parsed) || typeof parsed.config !== 'object' || parsed.config === null) {
    throw invalidManifestError(path, 'the field "config" must be an object');
  }
  return parsed as Manifest;
}

function invalidManifestError(path: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E043',
    what: `${path} is not a valid run manifest`,
    why,
    fix: 'pass a directory that gong run created, such as results/latest',
    cause,
  });
}

/**
 * Returns the commit of a checkout, with `-dirty` if files were modified; null outside a checkout.
 */
export async function gitRevision(directory: string): Promise<string | null> {
  try {
    const { stdout } = await promisify(execFile)(
      'git',
      ['-C', directory, 'describe', '--always', '--abbrev=40', '--dirty', '--exclude=*'],
      // Git may take seconds on a busy machine, but a hung git must not block the run.
      { timeout: 30_000 },
    );
    return stdout.trim() || null;
  } catch {
    return null;
  }
}

/** Describes the nodes of a stored run, such as "3 etcd nodes in containers". */
export function describeNodes({ nodes, target, cluster }: Manifest): string {
  return `${nodes} ${target} nodes${cluster === 'docker' ? ' in containers' : ''}`;
}
