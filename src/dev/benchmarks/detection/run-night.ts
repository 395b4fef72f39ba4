import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { parseDuration, SECOND } from '../../../lib/duration.ts';
import { NightlyProject } from '../../acceptance/nightly-project.ts';
import { STORES_DIR } from '../../acceptance/own-stores.ts';

export interface NightFinding {
  readonly name: string;
  readonly directory: string;
  /** The time since the start of the night. */
  readonly seconds: number;
}

/**
 * Runs the suite that `gong init` writes for a Go store, from the installed tarball.
 *
 * @param flags - the flags of the hunt to compare with. The night hunts for the same time
 */
export async function runNight(
  flags: readonly string[],
  parent: string,
  context: { readonly id: string; readonly env: NodeJS.ProcessEnv },
): Promise<readonly NightFinding[]> {
  const string = { type: 'string', default: '' } as const;
  const options = {
    target: string,
    set: string,
    budget: string,
    'storage-model': { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: [...flags], options });
  const home = mkdtempSync(path.join(parent, 'project-'));
  const target = `./stores/${path.relative(STORES_DIR, values.target)}`;
  const project = await NightlyProject.create(home, ['--target', target], context);
  const planted = {
    settings: [Object.fromEntries([values.set.split('=')])],
    options: { storageModel: values['storage-model'] },
  };
  project.edit('gong.config.ts', 'hunt: true,', `hunt: true, ...${JSON.stringify(planted)},`);
  const { findings, startedAt } = await project.runNight(
    `${(2 * (parseDuration(values.budget) ?? 0)) / SECOND}s`,
  );
  return findings.flatMap(({ name, runs }) =>
    runs.map(({ directory = '', at, cell }) => ({
      name: `${name}; in ${cell}`,
      directory: path.resolve(home, directory),
      seconds: Math.round((Date.parse(at) - Date.parse(startedAt)) / 1e3),
    })),
  );
}
