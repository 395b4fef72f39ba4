import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { gong, createTempDirectory, hasJsonResult } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

/** The batch delay of the second variant adds 50 ms to every write. */
const SLOWER_VARIANT_FLAGS = ['--set', 'raft.batchDelay=0ms', '--set', 'raft.batchDelay=50ms'];

const SLOWED_RAFT_TARGET_PATH = path.join(
  import.meta.dirname,
  '../../benchmarks/calibration/slowed-raft.ts',
);
/** The extra CPU share of the second variant, and the expected result. Each case runs twice. */
const CPU_OVERHEAD_CASES = [
  { share: '0', answer: 'no difference', exit: 0 },
  { share: '0.1', answer: 'worse', exit: 4 },
] as const;

export const compare: Scenario = {
  name: 'compare',
  promise:
    'gong compare reports the slower of two settings as worse and stores the runs; it finds ' +
    'no difference between equal variants, and finds 10 % more CPU',
  async run(context) {
    const { isShort, id, log } = context;
    await using results = await createTempDirectory();
    const runs = ['--nodes', '3', '--duration', '3s', '--rate', '100/s', '--metric', 'p50(write)'];
    // The short form runs one pair, which can never show a difference.
    const maxTime = isShort ? '1s' : '15m';
    const args = ['compare', ...SLOWER_VARIANT_FLAGS, ...runs, '--max-time', maxTime, '--json'];
    const exit = isShort ? 2 : 4;
    const { stdout } = await gong([...args, '--results-dir', results.path], { id, exit });
    await assertNoProcessLeft(id);
    const found = JSON.parse(stdout) as ComparisonDocument;
    log(`${found.sentence}; ${found.primary.pairs} pairs`);
    must(found.primary.answer === (isShort ? 'cannot tell' : 'worse'), found.sentence);
    for (const { name, runs: count, violated } of found.variants) {
      must(count === found.primary.pairs && violated === 0, `${name}: ${violated} of ${count}`);
    }
    const directory = found.directory ?? '';
    const csv = await readFile(path.join(directory, 'runs.csv'), 'utf8');
    must(csv.trimEnd().split('\n').length === 1 + found.runs.length, `runs.csv is\n${csv}`);

    const folders = ['0ms', '50ms'].map((value) =>
      path.join(directory, `raft.batchDelay_${value}`),
    );
    const options = ['--metric', 'p50(write)', '--json', '--results-dir', results.path];
    const again = await gong(['compare', ...folders, ...options], { id });
    must(hasJsonResult(again.stdout), again.stderr);
    const { primary } = JSON.parse(again.stdout) as ComparisonDocument;
    must(
      JSON.stringify(primary) === JSON.stringify(found.primary),
      `comparing the stored runs again gives ${JSON.stringify(primary)}`,
    );
    if (!isShort) await compareSmallDifferences(context, results.path);
  },
};

/** Compares variants with small differences. The machine must be quiet. */
async function compareSmallDifferences(
  { id, log }: ScenarioContext,
  results: string,
): Promise<void> {
  for (const { share, answer, exit } of [...CPU_OVERHEAD_CASES, ...CPU_OVERHEAD_CASES]) {
    const load = ['--workload', 'rw-register', '--nodes', '3', '--metric', 'cpu'];
    const variants = ['one: slowed.by=0', `other: slowed.by=${share}`];
    const args = variants.flatMap((variant) => ['--variant', variant]);
    args.push('--target', SLOWED_RAFT_TARGET_PATH, '--json', '--results-dir', results);
    const { stdout, seconds } = await gong(['compare', ...load, ...args], { id, exit });
    const { sentence, primary } = JSON.parse(stdout) as ComparisonDocument;
    log(
      `${Number(share) * 100} % more CPU: ${sentence}; ${primary.pairs} pairs in ${seconds.toFixed(0)} s`,
    );
    must(primary.answer === answer, sentence);
  }
}
