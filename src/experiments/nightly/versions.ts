import { createHash } from 'node:crypto';
import { UserError } from '../../lib/user-error.ts';
import { type Combination, optionsToArgs } from './combinations.ts';
import { readRunConfig } from '../run/options.ts';
import { digestInputs } from '../sweep/inputs.ts';
import type { SchedulerOptions } from './scheduler.ts';
import { toRunFlags } from './suite.ts';

/**
 * Computes a version hash for each combination. A target's files are read once for all its
 * combinations.
 *
 * @param cells - those of all shards, so that every shard gets the same digest for a target
 * @param revision - the revision of Gong
 */
export async function readVersions(
  cells: readonly Combination[],
  revision: string,
): Promise<Required<Pick<SchedulerOptions, 'versionOf' | 'buildOf'>>> {
  const builds = new Map<string, string>();
  const real = cells.filter(({ simulated }) => simulated === undefined);
  for (const [target, own] of Map.groupBy(real, (cell) => cell.target)) {
    builds.set(target, await digestTarget(own, revision));
  }
  const buildOf = ({ simulated, target }: Combination): string | undefined =>
    simulated === undefined ? builds.get(target) : undefined;
  // The default duration depends on the budget, which may differ when a nightly run is resumed.
  const versionOf = (cell: Combination): string =>
    digest([buildOf(cell) ?? revision, { ...cell.options, duration: undefined }]);
  return { versionOf, buildOf };
}

async function digestTarget(cells: readonly Combination[], revision: string): Promise<string> {
  const runs = [];
  for (const { options } of cells) {
    runs.push({ config: await readRunConfig(toRunFlags(options)), args: optionsToArgs(options) });
  }
  const isBuiltIn = runs.some(({ config }) => !config.isTargetFile);
  try {
    // The names of the inputs are paths, which differ between machines.
    return digest([isBuiltIn && revision, Object.values(await digestInputs(runs)).toSorted()]);
  } catch (error) {
    // The program is not installed. The first run reports that, and the other targets are still tested.
    if (error instanceof UserError) return digest([revision]);
    throw error;
  }
}

function digest(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}
