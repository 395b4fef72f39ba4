import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { type Measure, must, type Scenario } from './scenario.ts';

export interface ScenarioSelection {
  readonly scenarios: readonly Scenario[];
  readonly isShort: boolean;
  readonly enforces: Measure | undefined;
  /** The JSON file that receives the attempts. */
  readonly recordFile: string | undefined;
}

/**
 * Interprets the arguments of `npm run acceptance`. `--limits` and `--rates` enforce that measure,
 * and `all` then means everything that has it.
 *
 * @throws if a name or flag is unknown
 */
export async function selectScenarios(args: readonly string[]): Promise<ScenarioSelection> {
  const { values, positionals } = parseArgs({
    args,
    options: {
      short: { type: 'boolean', default: false },
      limits: { type: 'boolean' },
      rates: { type: 'boolean' },
      record: { type: 'string' },
      shard: { type: 'string', default: '1/1' },
    },
    allowPositionals: true,
  });
  const { scenarios, limits } = await importCandidates(positionals);
  const measure = (['limits', 'rates'] as const).find((one) => values[one]);
  const measured = [...limits, ...scenarios].filter(({ measures }) => measures === measure);
  const all = scenarios.filter(({ nightlyOnly }) => !values.short || nightlyOnly === undefined);
  const byName = Map.groupBy([...scenarios, ...limits], ({ name }) => name)
    .set('all', measure === undefined ? all : measured)
    .set(
      'nightly-only',
      scenarios.filter(({ nightlyOnly }) => nightlyOnly !== undefined),
    );
  const chosen = (positionals.length === 0 ? ['all'] : positionals).flatMap((name) => {
    const found = byName.get(name);
    must(
      found !== undefined,
      `unknown scenario ${name}; available: ${[...byName.keys()].join(', ')}`,
    );
    return found;
  });
  const hasLimit = chosen.some((one) => limits.includes(one));
  const enforces = measure ?? (hasLimit ? 'limits' : undefined);
  // A lengthy performance limit has a short form for the release check.
  const hasShortForm =
    enforces === undefined || chosen.every((one) => limits.includes(one) && one.isLengthy === true);
  must(!values.short || hasShortForm, 'a benchmark has no short form; remove --short');
  const first = chosen.filter(({ startsFirst }) => startsFirst === true);
  const [shard = 0, shards = 0] = values.shard.split('/').map(Number);
  const share = [...new Set([...first, ...chosen])].filter((_, i) => i % shards === shard - 1);
  must(share.length > 0, `--shard ${values.shard} selects no scenario; an example is 1/4`);
  return { scenarios: share, isShort: values.short, enforces, recordFile: values.record };
}

/** Importing every scenario takes seconds, so the files that mention the names are tried first. */
async function importCandidates(
  names: readonly string[],
): Promise<Readonly<Record<'scenarios' | 'limits', readonly Scenario[]>>> {
  const scenarios = await importScenarios('scenarios', names);
  const limits = await importPerformanceLimits(names);
  const found = new Set([...scenarios, ...limits].map(({ name }) => name));
  return names.every((name) => found.has(name)) ? { scenarios, limits } : importCandidates([]);
}

/** Imports the scenarios that only measure performance. Their limits are always enforced. */
export async function importPerformanceLimits(
  names: readonly string[] = [],
): Promise<readonly Scenario[]> {
  const limits = await importScenarios('../benchmarks/limits', names);
  return limits.map((one) => ({ ...one, measures: 'limits' }));
}

/** Imports the scenarios of the folder's files that mention one of the names, or of all if there is none. */
async function importScenarios(folder: string, names: readonly string[]): Promise<Scenario[]> {
  const cwd = path.join(import.meta.dirname, folder);
  const mentionsName = (file: string): boolean => {
    const text = readFileSync(path.join(cwd, file), 'utf8');
    return names.some((name) => text.includes(`name: '${name}'`));
  };
  const files = globSync('*.ts', { cwd })
    .filter((file) => names.length === 0 || mentionsName(file))
    .toSorted();
  const modules: object[] = await Promise.all(files.map((file) => import(path.join(cwd, file))));
  return modules.flatMap(Object.values).filter((value) => typeof value.run === 'function');
}
