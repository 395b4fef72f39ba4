import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { createTempDirectory, ROOT } from '../gong.ts';
import { extractCommit } from '../released/checkout.ts';
import { listKitDirectories, readKitJson } from '../released/kit.ts';
import { CORRECTIONS } from '../released/probes/corrections.ts';
import { findDifferences, listUnannounced } from '../released/probes/differences.ts';
import {
  digestProbes,
  drawProbes,
  OBSERVATIONS_FILE,
  observeVersion,
  RECORDED_SEED,
  type VersionObservations,
} from '../released/probes/observe.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

/** Matches the members of a history's own values, which a result repeats. */
const HISTORY_VALUE_PATH_PATTERN = /\.(?:input|output|states?|used)[.[]/;

const ANNOUNCING_PAGES = ['CHANGELOG.md', 'docs/reference/changed-verdicts.md'];

export const releaseProbes: Scenario = {
  name: 'release-probes',
  promise:
    'generated histories, custom models and library calls give the same results as in the ' +
    'releases, apart from the corrections that the manual lists',
  async run(context) {
    const kits = listKitDirectories().filter((kit) =>
      existsSync(path.join(kit, OBSERVATIONS_FILE)),
    );
    must(kits.length > 0, `no kit has a ${OBSERVATIONS_FILE}`);
    const unannounced = listUnannounced(
      CORRECTIONS,
      ANNOUNCING_PAGES.map((page) => readFileSync(path.join(ROOT, page), 'utf8')).join('\n'),
    );
    const problems = [
      ...unannounced.map((words) => `${ANNOUNCING_PAGES.join(' and ')} lack the words "${words}"`),
      ...(await compareWithRecordings(kits, context)),
      ...(context.isShort ? [] : await compareWithCheckouts(kits, context)),
    ];
    const advice =
      'fix each difference, or declare it in src/dev/acceptance/released/probes/corrections.ts';
    must(problems.length === 0, `${problems.join('\n')}\n${advice}`);
  },
};

/** Needs no Git history, because the kits hold what the releases did. */
async function compareWithRecordings(
  kits: readonly string[],
  context: ScenarioContext,
): Promise<readonly string[]> {
  const probes = drawProbes(RECORDED_SEED);
  const recordings = kits.map((kit) => {
    const recorded = readKitJson(kit, OBSERVATIONS_FILE) as VersionObservations;
    must(
      recorded.digest === digestProbes(probes),
      `the probes have changed; run npm run record-kit -- CHECKOUT ${kit} --probes`,
    );
    return { kit, recorded };
  });
  const now = await observeVersion(probes, { root: ROOT, id: context.id });
  return recordings.flatMap(({ kit, recorded }) => [
    ...listMissingFields(kit, recorded, now),
    ...listBreaks(kit, recorded, now, RECORDED_SEED, context),
  ]);
}

/** Runs the released code itself, on the probes of a new seed. `GONG_TEST_SEED` repeats one. */
async function compareWithCheckouts(
  kits: readonly string[],
  context: ScenarioContext,
): Promise<readonly string[]> {
  const { id } = context;
  const seed = Number(process.env['GONG_TEST_SEED'] ?? randomInt(1e9));
  const probes = drawProbes(seed);
  const problems: string[] = [];
  let now: VersionObservations | undefined;
  for (const kit of kits) {
    const commit = path.basename(kit);
    if (spawnSync('git', ['cat-file', '-e', commit], { cwd: ROOT }).status !== 0) {
      context.skipPart(`this clone does not have the commit ${commit}`);
      continue;
    }
    await using checkout = await createTempDirectory();
    await extractCommit(commit, checkout.path, id);
    now ??= await observeVersion(probes, { root: ROOT, id });
    const before = await observeVersion(probes, { root: checkout.path, kit, id });
    problems.push(...listBreaks(kit, before, now, seed, context));
  }
  return problems;
}

function listBreaks(
  directory: string,
  before: VersionObservations,
  now: VersionObservations,
  seed: number,
  { log }: ScenarioContext,
): readonly string[] {
  const kit = path.basename(directory);
  const differences = findDifferences({ kit, probes: before.probes }, now.probes, CORRECTIONS);
  const breaks = differences.filter(({ correction }) => correction === undefined);
  const where = `${kit}, seed ${seed}`;
  log(
    `${where}: ${Object.keys(before.probes).length} probes, ${differences.length - breaks.length} corrected results, ${breaks.length} other differences`,
  );
  return breaks.map(({ probe, change, details }) => `${where}: ${probe}: ${change}  ${details}`);
}

/** With another seed, a rare field may appear only in a result that has been corrected. */
function listMissingFields(
  kit: string,
  before: VersionObservations,
  now: VersionObservations,
): readonly string[] {
  return Object.keys(before.fields)
    .filter((field) => !(field in now.fields) && !HISTORY_VALUE_PATH_PATTERN.test(field))
    .map((field) => `${path.basename(kit)}: no result has the field ${field}`);
}
