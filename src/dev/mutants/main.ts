// Runs mutation testing on the Raft core and driver: npm run mutants
import { parseArgs } from 'node:util';
import { makeRandom } from '../../lib/prng.ts';
import { type Mutant, readMutants, instrumentSources } from './catalogue.ts';
import { readEquivalentMutants } from './equivalents.ts';
import { insertMutantSwitches, insertCoverageProbes } from './instrument.ts';
import { MutantProcessSupervisor } from './mutant-runner.ts';
import { formatReport, MUTATION_SCORE_MIN, computeScore } from './report.ts';
import { formatPercent } from '../../lib/text.ts';

const USAGE = `npm run mutants -- [--file src/raft/core/election.ts] [--sample 100] [--seed 1]
  all mutants of src/raft/core and src/raft/driver without --file and --sample`;

/** Fast trials run first, so that slower ones need not test the mutants that are already killed. */
const MUTATION_TEST_ROUNDS = [
  { name: 'tests', turnsMax: 3000 },
  { name: 'tests', turnsMax: 12_000 },
  { name: 'tests', turnsMax: 50_000 },
  { name: 'runs', turnsMax: Infinity },
] as const;

function exitWithMessage(code: number, message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(code);
}

const { values } = parseArgs({
  options: {
    file: { type: 'string' },
    sample: { type: 'string' },
    seed: { type: 'string', default: '1' },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) exitWithMessage(0, USAGE);
const sample = Number(values.sample ?? Infinity);
if (!(sample >= 1))
  exitWithMessage(64, `--sample must be a positive number, not ${values.sample}\n${USAGE}`);
const all = readMutants();
const inFile = all.filter(({ file }) => values.file === undefined || file === values.file);
if (inFile.length === 0) exitWithMessage(64, `--file ${values.file} has no mutants\n${USAGE}`);

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const mutants = drawSample(inFile);
const killed = await findKilledMutants();
const equivalents = readEquivalentMutants();
for (const line of formatReport(mutants, killed, equivalents)) print(line);
const { share } = computeScore(mutants, killed, equivalents);
if (share < MUTATION_SCORE_MIN) {
  exitWithMessage(
    1,
    `${formatPercent(share, 1)} of the mutants are killed; at least ${formatPercent(MUTATION_SCORE_MIN, 1)} must be`,
  );
}

function drawSample(from: readonly Mutant[]): readonly Mutant[] {
  if (sample >= from.length) return from;
  const shuffled = makeRandom(values.seed).fork('mutants').shuffle(from);
  return shuffled.slice(0, sample).toSorted((a, b) => a.id - b.id);
}

async function findKilledMutants(): Promise<ReadonlySet<number>> {
  using tests = new MutantProcessSupervisor(new URL('./run-tests.ts', import.meta.url));
  using runs = new MutantProcessSupervisor(new URL('./simulate.ts', import.meta.url));
  const runners = { tests, runs };
  for (const [signal, code] of Object.entries({ SIGINT: 130, SIGTERM: 143 })) {
    process.once(signal, () => {
      for (const one of [tests, runs]) one[Symbol.dispose]();
      process.exit(code);
    });
  }
  // All mutants are instrumented, even for a small sample, because their counters detect stuck
  // tests.
  const watched = instrumentSources(all, insertCoverageProbes);
  const passed = await Promise.all([tests.measureCoverage(watched), runs.measureCoverage(watched)]);
  const noticeable = mutants.filter(({ id }) => passed.some((ids) => ids.has(id)));
  print(`${noticeable.length} of ${mutants.length} mutants are reached by a test or run`);
  const dead = new Set<number>();
  const switched = instrumentSources(all, insertMutantSwitches);
  for (const { name, turnsMax } of MUTATION_TEST_ROUNDS) {
    const alive = noticeable.map(({ id }) => id).filter((id) => !dead.has(id));
    if (alive.length === 0) break;
    for (const id of await runners[name].findKilled(switched, alive, turnsMax)) dead.add(id);
    print(`${dead.size} killed, the last ones by ${name}`);
  }
  return dead;
}
