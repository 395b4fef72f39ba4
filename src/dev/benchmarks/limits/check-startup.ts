import path from 'node:path';
import { median, writeGeneratedHistory } from '../checker/measure.ts';
import { buildBenchmarkRows } from '../checker/rows.ts';
import { createTempDirectory, startProcess } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { installTarball } from '../../acceptance/tarball.ts';

/** A guard against regressions. Unlike a time, a ratio holds on slow machines too. */
const START_RATIO_MAX = 3.5;
const ROUNDS = 41;

export const checkStartup: Scenario = {
  name: 'check-startup',
  promise: `the installed gong check of 1,000 operations, none crashed, takes at most ${START_RATIO_MAX} times as long as the start of Node`,
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const program = path.join(await installTarball(id), 'gong/src/cli/gong.mjs');
    const file = path.join(directory.path, 'history.jsonl');
    const measureMs = async (...args: readonly string[]): Promise<number> =>
      1000 * (await startProcess(args, { id, exit: 0 }).ended).seconds;
    // Crashed operations need a search that takes as long as Node's start. `checker-ladder` limits it.
    const rows = buildBenchmarkRows(1).filter(
      ({ options, valid }) =>
        valid && options.operations === 1000 && options.clients <= 10 && !options.crashRate,
    );
    must(rows.length > 0, 'the benchmark has no history of 1,000 operations');
    const slow: string[] = [];
    for (const { name, options } of rows) {
      writeGeneratedHistory(options, file);
      const [bare, checks]: [number[], number[]] = [[], []];
      for (let round = 0; round < ROUNDS; round++) {
        bare.push(await measureMs('-e', ''));
        checks.push(await measureMs(program, 'check', file));
      }
      const ratio = median(checks) / median(bare);
      log(`${name}: ${ratio.toFixed(2)} times Node's ${median(bare).toFixed(0)} ms`);
      if (ratio > START_RATIO_MAX) slow.push(name);
    }
    must(slow.length === 0, `the check takes too long: ${slow.join(', ')}`);
  },
};
