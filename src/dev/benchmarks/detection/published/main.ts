// Reproduces the published bugs of real systems, and writes their page of the manual.
// npm run bench:detection -- published [BUG…] [--seed N]
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { format } from 'oxfmt';
import type { RunJson } from '../../../../report/json.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  GONG_PROGRAM,
  hasJsonResult,
  ROOT,
} from '../../../acceptance/gong.ts';
import { DetectionJournal } from '../journal.ts';
import { runHunt } from '../run-hunt.ts';
import { PUBLISHED_BUGS, type PublishedBug } from './bugs.ts';
import measured from './measured.json' with { type: 'json' };
import { startMysqlServer } from './mysql-server.ts';
import {
  type BugMeasurement,
  buildRunArgs,
  COMMAND_RUNS,
  formatPage,
  HUNT_BUDGET,
  HUNT_RUNS,
  isMysql,
  PAGE_PATH,
} from './page.ts';

/** For the whole record: the number of bugs that are found in at least this many runs. */
const REQUIRED = { commands: { bugs: 7, runs: 4 }, hunts: { bugs: 3, runs: 2 } };

const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  options: { seed: { type: 'string' } },
  allowPositionals: true,
});
const bugs = PUBLISHED_BUGS.filter(
  (bug) => positionals.length === 0 || positionals.includes(bug.id),
);
if (bugs.length < positionals.length || !/^\d*$/.test(values.seed ?? '')) {
  const ids = PUBLISHED_BUGS.map((bug) => bug.id).join(', ');
  process.stderr.write(`name any of ${ids}; --seed takes an integer\n`);
  process.exit(64);
}
const id = `published-${process.pid}`;
const resultsDir = path.join(ROOT, 'results');
const journal = new DetectionJournal(resultsDir, { published: positionals, values });
const listSeeds = (length: number): readonly string[] =>
  Array.from({ length }, (_, i) => String(Number(values.seed ?? journal.firstSeed) + i));

function readSummaries(directory: string): readonly string[] {
  return globSync(`${directory}/**/summary.md`).map((file) => readFileSync(file, 'utf8'));
}

function hasEvidence({ evidence }: PublishedBug, texts: readonly string[]): boolean {
  return texts.some((text) => evidence.every((pattern) => pattern.test(text)));
}

/** Runs the directed command on a release. A run with an unexpected result keeps its directory. */
async function runCommand(bug: PublishedBug, release: string, seed: string): Promise<void> {
  const suite = release === bug.fixed ? 'fixed' : 'command';
  if (journal.find({ suite, bug: bug.id, seed })) return;
  await using scratch = await createTempDirectory();
  await using server = isMysql(release)
    ? await startMysqlServer(release.replace(/.*@/, ''), scratch.path, id)
    : undefined;
  const args = buildRunArgs(bug, server ? ['mysql', '--endpoints', server.url] : [release]);
  const output = ['--results-dir', resultsDir, '--suite', 'published', '--json', '--no-html'];
  const run = await gong([...args, '--seed', seed, ...output], { id });
  if (!hasJsonResult(run.stdout)) throw new Error(formatProcessResult(run));
  const { directory }: RunJson = JSON.parse(run.stdout);
  const check = bug.isolation
    ? await gong(['check', directory, '--isolation', bug.isolation], { id })
    : undefined;
  const { code } = check ?? run;
  const texts = check === undefined ? readSummaries(directory) : [check.stdout];
  const isExpected = suite === 'fixed' ? code === 0 : code === 1 && hasEvidence(bug, texts);
  const seconds = Math.round(run.seconds);
  journal.append({
    suite,
    bug: bug.id,
    seed,
    found: isExpected ? { seconds, name: release } : null,
  });
  if (isExpected) rmSync(directory, { recursive: true });
  const note = isExpected ? '' : `  UNEXPECTED ${directory}`;
  process.stderr.write(`${bug.id}  ${release}  seed ${seed}  ${seconds} s  exit ${code}${note}\n`);
}

/** One hunt serves all bugs of its release. */
async function hunt(release: string, sought: readonly PublishedBug[], seed: string): Promise<void> {
  if (sought.every((bug) => journal.find({ suite: 'hunt', bug: bug.id, seed }))) return;
  const flags = ['--target', release, '--budget', HUNT_BUDGET, '--no-shrink', '--keep-going'];
  flags.push('--seed', seed, '--results-dir', resultsDir);
  const { findings } = await runHunt(GONG_PROGRAM, flags, { id, env: {} });
  for (const { name, foundNs, directory } of findings) {
    const seconds = Math.round(foundNs / 1e9);
    const shown = sought.filter((bug) => hasEvidence(bug, readSummaries(directory)));
    for (const bug of shown)
      journal.append({ suite: 'hunt', bug: bug.id, seed, found: { seconds, name } });
    const ids = shown.map((bug) => bug.id).join(', ') || 'ANOTHER FINDING';
    process.stderr.write(`${ids}  hunt of ${release}  seed ${seed}  ${seconds} s  ${directory}\n`);
  }
  // The journal returns the first entry, so these mark only the other bugs as missed.
  for (const bug of sought) journal.append({ suite: 'hunt', bug: bug.id, seed, found: null });
}

function measure(bug: PublishedBug): BugMeasurement {
  const listSeconds = (suite: string, runs: number): readonly number[] =>
    listSeeds(runs).flatMap(
      (seed) => journal.find({ suite, bug: bug.id, seed })?.found?.seconds ?? [],
    );
  return {
    commands: listSeconds('command', COMMAND_RUNS),
    hunts: listSeconds('hunt', HUNT_RUNS).length,
    passesFixed: bug.fixed === undefined ? null : listSeconds('fixed', 1).length === 1,
  };
}

const releases = new Set(bugs.flatMap(({ affected, fixed }) => [affected, fixed ?? affected]));
await gong(['target', 'fetch', ...[...releases].filter((one) => !isMysql(one))], { id, exit: 0 });
for (const bug of bugs) {
  for (const seed of listSeeds(COMMAND_RUNS)) await runCommand(bug, bug.affected, seed);
  for (const seed of listSeeds(1)) if (bug.fixed) await runCommand(bug, bug.fixed, seed);
}
const huntable = bugs.filter(({ whyNoHunt }) => whyNoHunt === undefined);
for (const seed of listSeeds(HUNT_RUNS)) {
  for (const [release, sought] of Map.groupBy(huntable, ({ affected }) => affected))
    await hunt(release, sought, seed);
}

const current = Object.fromEntries(bugs.map((bug) => [bug.id, measure(bug)]));
const all: Record<string, BugMeasurement> = { ...measured, ...current };
const file = path.join(import.meta.dirname, 'measured.json');
writeFileSync(file, (await format(file, JSON.stringify(all))).code);
writeFileSync(PAGE_PATH, formatPage(all));
journal.remove();

const results = Object.values(all);
const reproduced = results.filter(({ commands }) => commands.length >= REQUIRED.commands.runs);
const hunted = results.filter(({ hunts }) => hunts >= REQUIRED.hunts.runs);
process.stdout.write(
  `commands reproduce ${reproduced.length} of ${results.length} bugs, and hunts find ${hunted.length}; see ${path.relative(ROOT, PAGE_PATH)}\n`,
);
const isEnough =
  reproduced.length >= REQUIRED.commands.bugs && hunted.length >= REQUIRED.hunts.bugs;
if (!isEnough || results.some(({ passesFixed }) => passesFixed === false)) process.exitCode = 1;
