import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { withVariable } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { formatLiveRunIdleTime, readRunRecord } from '../../report/record.ts';
import {
  KEY_LOCATIONS_FILE,
  type KeyLocation,
  readKeyLocations,
} from '../../results/key-locations.ts';
import { readManifest } from '../../results/manifest.ts';
import { runPaths } from '../../results/paths.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { parseStoredArgs } from '../../lib/options/command-line.ts';

/** A run that wrote to a running cluster. */
export interface StoredRun extends KeyLocation {
  readonly keyPrefix: string;
  /** See `src/lib/endpoint.ts`. */
  readonly endpoints: readonly string[];
  /** The file that names the prefix. */
  readonly source: string;
  /** True if the run may still be in progress. It would take a removal for lost writes. */
  readonly isLive: boolean;
}

/**
 * Finds the runs in and below the directories, each once. Symbolic links below them are not followed.
 *
 * @param onUnreadable - receives the error of each corrupt file
 * @throws UserError (`usage`, GONG-E912) if a directory cannot be read
 */
export async function findStoredRuns(
  directories: readonly string[],
  onUnreadable: (error: unknown) => void,
): Promise<readonly StoredRun[]> {
  const byPrefix = new Map<string, StoredRun>();
  const visit = async (directory: string): Promise<void> => {
    const entries = await readdir(directory, { withFileTypes: true }).catch((cause: unknown) => {
      throw unreadableError(directory, cause);
    });
    for (const entry of entries.toSorted((a, b) => a.name.localeCompare(b.name))) {
      const file = path.join(directory, entry.name);
      if (entry.isDirectory()) await visit(file);
      else {
        const runs = await readRuns(file).catch((error: unknown) => {
          onUnreadable(error);
          return [];
        });
        for (const run of runs) byPrefix.set(run.keyPrefix, run);
      }
    }
  };
  for (const directory of directories) await visit(directory);
  return [...byPrefix.values()];
}

async function readRuns(file: string): Promise<readonly StoredRun[]> {
  const directory = path.dirname(file);
  if (path.basename(file) === KEY_LOCATIONS_FILE) {
    const locations = await readKeyLocations(file).catch((cause: unknown) => {
      throw unreadableError(file, cause);
    });
    return locations.flatMap((one) => toStoredRun(one, file) ?? []);
  }
  if (path.basename(file) !== path.basename(runPaths(directory).manifest)) return [];
  const manifest = await readManifest(file);
  const { target = '' } = manifest.options ?? parseStoredArgs(manifest.argv.slice(1)).options;
  const run = toStoredRun({ footprint: { isRemovable: !isModulePath(target) }, ...manifest }, file);
  if (run === undefined) return [];
  // The clients have stopped when the verdict is written.
  if (existsSync(runPaths(directory).verdict)) return [run];
  const idleTime = await formatLiveRunIdleTime(await readRunRecord(directory));
  return [{ ...run, isLive: idleTime !== undefined }];
}

/** Returns undefined for a run on a cluster that Gong started. */
function toStoredRun(
  { target, config, footprint }: KeyLocation,
  source: string,
): StoredRun | undefined {
  const { keyPrefix, endpoints, endpointVariables } = config;
  if (typeof keyPrefix !== 'string' || !Array.isArray(endpoints)) return undefined;
  const variables = Array.isArray(endpointVariables) ? endpointVariables : [];
  return {
    target,
    config,
    footprint,
    keyPrefix,
    endpoints: endpoints.map((url, i) => withVariable(String(url), variables[i]?.toString())),
    source,
    isLive: false,
  };
}

function unreadableError(file: string, cause: unknown): Error {
  return usageError({
    code: 'GONG-E912',
    what: `cannot read ${file}`,
    why: errorMessage(cause),
    fix: 'pass the directory of a result, such as results/latest',
    cause,
  });
}
