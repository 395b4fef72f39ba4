import { globSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { must, type Scenario } from './scenario.ts';

export interface ScenarioSelection {
  readonly scenarios: readonly Scenario[];
  readonly isShort: boolean;
}

/**
 * Interprets the arguments of `npm run acceptance`. With `--limits`, `all` means the performance
 * limits instead of the scenarios.
 *
 * @throws if a name or flag is unknown
 */
export async function selectScenarios(args: readonly string[]): Promise<ScenarioSelection> {
  const { values, positionals } = parseArgs({
    args,
    options: {
      short: { type: 'boolean', default: false },
      limits: { type: 'boolean' },
      shard: { type: 'string', default: '1/1' },
    },
    allowPositionals: true,
  });
  const scenarios = await importScenarios('scenarios');
  const limits = await importScenarios('../benchmarks/limits');
  const all = scenarios.filter(({ nightlyOnly }) => !values.short || nightlyOnly === undefined);
  const byName = Map.groupBy([...scenarios, ...limits], ({ name }) => name)
    .set('all', values.limits === true ? limits : all)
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
  must(!values.short || !hasLimit, 'a performance limit has no short form; remove --short');
  const first = chosen.filter(({ startsFirst }) => startsFirst === true);
  const [shard = 0, shards = 0] = values.shard.split('/').map(Number);
  const share = [...new Set([...first, ...chosen])].filter((_, i) => i % shards === shard - 1);
  must(share.length > 0, `--shard ${values.shard} selects no scenario; an example is 1/4`);
  return { scenarios: share, isShort: values.short };
}

/** Imports every scenario that a file of the folder exports. */
async function importScenarios(folder: string): Promise<Scenario[]> {
  const cwd = path.join(import.meta.dirname, folder);
  const files = globSync('*.ts', { cwd }).toSorted();
  const modules: object[] = await Promise.all(files.map((file) => import(path.join(cwd, file))));
  return modules.flatMap(Object.values).filter((value) => typeof value.run === 'function');
}
