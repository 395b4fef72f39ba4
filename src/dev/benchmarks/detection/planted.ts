// Hunts for planted bugs on real processes.
// npm run bench:detection -- [SUITE|BUG…] [--budget 90s] [--seed N] [--seeds 3] [--gong FILE]
//   [--draw N] [--shrink] [--nightly]
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { makeRandom } from '../../../lib/prng.ts';
import { markdownTable } from '../../../report/markdown.ts';
import { createTempDirectory, GONG_PROGRAM, ROOT } from '../../acceptance/gong.ts';
import { type Detection, DetectionJournal } from './journal.ts';
import { runHunt } from './run-hunt.ts';
import { runNight } from './run-night.ts';
import { DETECTION_SUITES, type DetectionSuite } from './suites.ts';

const SHRINK_BUDGET = '3m';
/** With `--shrink`, this share of the findings needs a replay that failed this often. */
const RELIABLE_REPLAYS = { shareMin: 0.8, failuresMin: 3 };

const { values, positionals } = parseArgs({
  options: {
    budget: { type: 'string' },
    seed: { type: 'string' },
    seeds: { type: 'string' },
    // Hunts only this many of the selected bugs, which the first seed draws.
    draw: { type: 'string' },
    // Shrinks each finding, and reports how often its replay fails.
    shrink: { type: 'boolean' },
    // Runs the suite of `gong init` instead of `gong hunt`. Only for the Go stores.
    nightly: { type: 'boolean' },
    // The `gong.mjs` of another version.
    gong: { type: 'string', default: GONG_PROGRAM },
  },
  allowPositionals: true,
});
const known = DETECTION_SUITES.flatMap(({ name, bugs }) => [name, ...bugs]);
const isNamed = (name: string): boolean => positionals.length === 0 || positionals.includes(name);
const isNumber = (text = '1'): boolean => /^[1-9]\d*$/.test(text);
if (
  !positionals.every((name) => known.includes(name)) ||
  ![values.seed, values.seeds, values.draw].every(isNumber)
) {
  const suites = DETECTION_SUITES.map(({ name }) => name).join(', ');
  process.stderr.write(
    `name bugs or the suites ${suites}; --seed, --seeds and --draw take integers\n`,
  );
  process.exit(64);
}
const id = `detection-${process.pid}`;
const journal = new DetectionJournal(path.join(ROOT, 'results'), { values, positionals });
await using scratch = await createTempDirectory();

function hasFired(bug: string, runDirectory: string): boolean {
  return globSync(`${runDirectory}/logs/*.log`).some((file) =>
    readFileSync(file, 'utf8').includes(`bug fired: ${bug}`),
  );
}

async function hunt(suite: DetectionSuite, bug: string, seed: string, env: NodeJS.ProcessEnv) {
  const flags = [...suite.plant(bug), '--budget', values.budget ?? suite.budget, '--seed', seed];
  flags.push(...(values.shrink ? ['--shrink-budget', SHRINK_BUDGET] : ['--no-shrink']));
  const result = await runHunt(values.gong, [...flags, '--results-dir', scratch.path], { id, env });
  const finding = result.findings.find(
    ({ directory }) => !suite.logsBugs || hasFired(bug, directory),
  );
  for (const other of finding === undefined ? result.findings : [])
    process.stderr.write(`${bug}  did not take effect before ${other.name}: ${other.sentence}\n`);
  const { failed, runs } = finding?.reproduction ?? {};
  const rate = runs === undefined ? '' : `; ${finding?.faults} faults, failed ${failed} of ${runs}`;
  const found = finding && {
    seconds: Math.round(finding.foundNs / 1e9),
    name: finding.name.replace(`${result.target}: `, '') + rate,
    failedReplays: failed,
  };
  journal.append({ suite: suite.name, bug, seed, found: found ?? null });
  const outcome = found ? `${found.seconds} s  ${found.name}` : JSON.stringify(result.trials);
  process.stderr.write(`${bug}  seed ${seed}  ${outcome}\n`);
}

async function huntAtNight(
  suite: DetectionSuite,
  bug: string,
  seed: string,
  env: NodeJS.ProcessEnv,
) {
  const flags = [...suite.plant(bug), '--budget', values.budget ?? suite.budget];
  const findings = await runNight(flags, scratch.path, { id, env });
  const found = findings.find(({ directory }) => hasFired(bug, directory)) ?? null;
  journal.append({ suite: suite.name, bug, seed, found });
  process.stderr.write(`${bug}  ${found ? `${found.seconds} s  ${found.name}` : 'not found'}\n`);
}

/** Prints the results, and returns the mean number of bugs that a seed found. */
function report(
  { name: suite }: DetectionSuite,
  bugs: readonly string[],
  seeds: readonly string[],
) {
  const foundBy = (bug: string, seed: string): Detection['found'] =>
    journal.find({ suite, bug, seed })?.found ?? null;
  const rows = bugs.map((bug) => {
    const results = seeds.map((seed) => foundBy(bug, seed));
    const cells = results.map((found) => (found === null ? '–' : `${found.seconds} s`));
    return [bug, ...cells, results.find((found) => found !== null)?.name ?? ''];
  });
  const counts = seeds.map((seed) => bugs.filter((bug) => foundBy(bug, seed) !== null).length);
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  const lines = [
    ...markdownTable(['Bug', ...seeds.map((seed) => `Seed ${seed}`), 'Finding'], rows),
    '',
    `${suite}: found ${counts.join(', ')} of ${bugs.length}; mean ${mean}`,
  ];
  process.stdout.write(`${lines.join('\n')}\n\n`);
  return mean;
}

const first = Number(values.seed ?? journal.firstSeed);
const selected = DETECTION_SUITES.flatMap((suite) =>
  suite.bugs.filter((bug) => isNamed(suite.name) || isNamed(bug)).map((bug) => ({ suite, bug })),
);
const drawn = makeRandom(String(first))
  .shuffle(selected)
  .slice(0, Number(values.draw ?? Infinity));
for (const suite of DETECTION_SUITES) {
  const bugs = suite.bugs.filter((bug) =>
    drawn.some((one) => one.suite === suite && one.bug === bug),
  );
  if (bugs.length === 0) continue;
  const length = Number(values.seeds ?? suite.seeds);
  const seeds = Array.from({ length }, (_, i) => String(first + i));
  const env = await suite.build(scratch.path, id);
  for (const seed of seeds) {
    for (const bug of bugs)
      if (!journal.find({ suite: suite.name, bug, seed }))
        await (values.nightly ? huntAtNight : hunt)(suite, bug, seed, env);
  }
  const isWhole = bugs.length === suite.bugs.length;
  if (report(suite, bugs, seeds) < suite.foundMin && isWhole) process.exitCode = 1;
}
if (values.shrink) {
  const counts = journal.detections.flatMap(({ found }) =>
    found ? (found.failedReplays ?? 0) : [],
  );
  const reliable = counts.filter((count) => count >= RELIABLE_REPLAYS.failuresMin).length;
  process.stdout.write(`${reliable} of ${counts.length} shrunk replays are reliable\n`);
  if (reliable < RELIABLE_REPLAYS.shareMin * Math.max(1, counts.length)) process.exitCode = 1;
}
journal.remove();
