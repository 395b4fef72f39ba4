import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { UserError } from '../lib/user-error.ts';
import type { TestedProgram } from './program.ts';
import type { DocumentedAnomalies } from './anomalies.ts';
import { writeJson } from './whole-file.ts';

export const MANIFEST_SCHEMA = 1;

/** `manifest.json`: everything that is needed to repeat the run. Written before the cluster starts. */
export interface Manifest {
  readonly schema: typeof MANIFEST_SCHEMA;
  /** Versions of Gong and of the Node that ran it: the runtime is part of the measurement. */
  readonly gong: string;
  readonly node: string;
  /** `linux-x64`. */
  readonly platform: string;
  /** `2 × AMD EPYC 7763, 8 GiB`; absent in manifests of older runs. */
  readonly machine?: string;
  /** Commit of Gong's own checkout, with `-dirty` when it was changed; null outside of one. */
  readonly revision: string | null;
  readonly argv: readonly string[];
  /** Who gave `argv`, if no person did: `gong.config.ts, suite nightly`. */
  readonly argvFrom?: string;
  /** Time of day, ISO 8601. */
  readonly startedAt: string;
  readonly suite: string;
  readonly seed: string;
  readonly target: string;
  /** Its version is added once the cluster is up. Absent in manifests of older runs. */
  readonly program?: TestedProgram;
  /** Of `--defect`: what is wrong with every node, on purpose. */
  readonly plantedBug?: string;
  readonly cluster: string;
  readonly nodes: number;
  readonly workload: string;
  /** Name of the checker's model. */
  readonly model: string;
  /** The level that judges its transactions; absent where linearizability judges the run. */
  readonly isolation?: IsolationLevel;
  /** Absent in manifests of older runs. */
  readonly documented?: DocumentedAnomalies;
  /** Every option with its final value, defaults included. */
  readonly config: { readonly [key: string]: Json };
  readonly plan: readonly PlannedFault[];
  /** Of a run in containers: what they were made of, `id` by its digest (`sha256:…`). */
  readonly images?: readonly {
    readonly name: string;
    readonly tag: string;
    readonly id: string;
  }[];
}

/** @throws UserError (`infrastructure`, GONG-E041) */
export async function writeManifest(path: string, manifest: Manifest): Promise<void> {
  await writeJson(path, manifest);
}

/** Replaces fields of a stored manifest. @throws as `readManifest` and `writeManifest` */
export async function updateManifest(path: string, fields: Partial<Manifest>): Promise<void> {
  await writeManifest(path, { ...(await readManifest(path)), ...fields });
}

/** Adds what is known only when the cluster is about to start. @throws as `readManifest` and `writeManifest` */
export async function noteImages(
  path: string,
  images: NonNullable<Manifest['images']>,
): Promise<void> {
  const known = images.map(({ name, tag, id }) => ({ name, tag, id }));
  await updateManifest(path, { images: known });
}

/** @throws UserError (`usage`, GONG-E043) when it is missing, no manifest, or of another schema */
export async function readManifest(path: string): Promise<Manifest> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (cause) {
    throw notAManifest(path, cause instanceof Error ? cause.message : String(cause), cause);
  }
  return parseManifest(path, text);
}

/** @throws like `readManifest` */
export function parseManifest(path: string, text: string): Manifest {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw notAManifest(path, cause instanceof Error ? cause.message : String(cause), cause);
  }
  if (typeof parsed !== 'object' || parsed === null || !('schema' in parsed)) {
    throw notAManifest(path, 'it has no "schema"');
  }
  if (parsed.schema !== MANIFEST_SCHEMA) {
    const why = `its schema is ${JSON.stringify(parsed.schema)}, this Gong reads ${MANIFEST_SCHEMA}`;
    throw notAManifest(path, why);
  }
  for (const name of ['seed', 'target', 'workload', 'model', 'startedAt'] as const) {
    if (typeof Reflect.get(parsed, name) !== 'string') {
      throw notAManifest(path, `its "${name}" is no text`);
    }
  }
  if (!('argv' in parsed) || !Array.isArray(parsed.argv)) {
    throw notAManifest(path, 'its "argv" is no list');
  }
  if (!('config' in parsed) || typeof parsed.config !== 'object' || parsed.config === null) {
    throw notAManifest(path, 'its "config" is no object');
  }
  return parsed as Manifest;
}

function notAManifest(path: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E043',
    what: `${path} is not the manifest of a run`,
    why,
    fix: 'name a directory that gong run has written, such as results/latest',
    cause,
  });
}

/** The commit of a checkout, `-dirty` behind it when files were changed; null when there is none. */
export async function gitRevision(directory: string): Promise<string | null> {
  try {
    const { stdout } = await promisify(execFile)(
      'git',
      ['-C', directory, 'describe', '--always', '--abbrev=40', '--dirty', '--exclude=*'],
      // On a busy machine it may take seconds; one that hangs must not keep a run from its start.
      { timeout: 30_000 },
    );
    return stdout.trim() || null;
  } catch {
    return null;
  }
}
