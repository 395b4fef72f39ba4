import type { Cluster } from '../../contracts/cluster.ts';
import type { Target } from '../../contracts/target.ts';
import type { HarnessStage } from '../../harness/run-options.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { findInCatalog } from '../../targets/install/catalog.ts';
import { requireProgram } from '../../targets/install/find.ts';
import { readManifest, updateManifest } from '../../results/manifest.ts';
import type { TestedProgram } from '../../results/program.ts';
import { locateEtcd } from '../../targets/etcd/launch.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import type { FaultPlan } from '../../plan/faults/fault-plan.ts';

const VERSION_TIMEOUT_NS = 5 * SECOND;
const VERSION_CHARS_MAX = 100;

/**
 * Returns the name and path of the tested program. Its version is recorded after startup.
 *
 * @throws UserError (`infrastructure`) if the program of a built-in target is not installed
 */
export function locateProgram({ system, faults }: RunPlan): TestedProgram {
  const {
    target: { name },
    namedVersion,
  } = system;
  const isLocal = system.clusterKind.runsLocalPrograms;
  // An upgrade fetches its two programs itself.
  const isInstalled = isLocal && faults.versions === undefined && !system.isUserTarget;
  if (!isInstalled || findInCatalog(name) === undefined) return { name, version: null, path: null };
  // etcd has its own error, which names more ways to install it.
  if (name === 'etcd' && namedVersion === undefined) locateEtcd();
  return { name, version: null, path: requireProgram(name, namedVersion).file };
}

/** The codes for a missing launch command, or a program that cannot be fetched, run or built. */
const MISSING_PROGRAM_ERROR_CODES = new Set(['GONG-E035', 'GONG-E400', 'GONG-E401', 'GONG-E522']);

/**
 * True for the errors that `locateProgram` cannot foresee: a target file names its command only when the
 * ports are chosen, and an upgrade fetches its programs first. An error with a log occurred after that.
 */
export function isMissingProgramError(error: unknown): boolean {
  return (
    error instanceof UserError &&
    MISSING_PROGRAM_ERROR_CODES.has(error.code) &&
    error.log === undefined
  );
}

interface VersionRecordingContext extends Pick<FaultPlan, 'versions'> {
  readonly target: Target;
  readonly manifest: string;
  readonly cluster: Cluster;
}

/**
 * Adds the versions of all nodes to the manifest before the clients start, and again at the end of an
 * upgrade. If no node reports a version, `--from` and `--to` name them.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function recordVersions(
  stage: HarnessStage,
  { manifest, target, cluster, versions }: VersionRecordingContext,
): Promise<void> {
  if (stage !== 'run' && (stage !== 'down' || versions === undefined)) return;
  const last = versions?.first === versions?.older ? versions?.newer : versions?.older;
  const fallback = stage === 'run' ? versions?.first : last;
  const responses = await Promise.all(
    cluster.nodes.map((node) => requestVersion(target, cluster.url(node))),
  );
  const reported = responses.filter((version) => version !== '');
  const found = reported.length === 0 && fallback !== undefined ? [fallback] : reported;
  const { program } = await readManifest(manifest);
  if (program === undefined || found.length === 0) return;
  const all = new Set([...(program.version?.split(', ') ?? []), ...found]);
  await updateManifest(manifest, { program: { ...program, version: [...all].join(', ') } });
}

/** Returns one short line, or an empty string when the node does not report its version. */
async function requestVersion(target: Target, url: string): Promise<string> {
  let version: string | undefined;
  try {
    if (target.serverVersion === undefined) {
      const status = await target.probe(url, VERSION_TIMEOUT_NS);
      version = status === undefined || 'failure' in status ? undefined : status.version;
    } else {
      version = await target.serverVersion(url, VERSION_TIMEOUT_NS);
    }
  } catch {
    // An unknown version must not end the run.
  }
  return (version ?? '')
    .replaceAll(/[\p{C}\s,]+/gu, ' ')
    .trim()
    .slice(0, VERSION_CHARS_MAX);
}
