import { selectShard } from '../../experiments/nightly/combinations.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseRetention } from '../../experiments/nightly/remove-old.ts';
import { printNightlyResult } from '../../experiments/nightly/save.ts';
import { readSuite } from '../../experiments/nightly/suite.ts';
import { runNightlySuite } from '../../experiments/nightly/run-nightly.ts';
import { parseShard, type Shard } from '../../experiments/sweep/matrix.ts';

export interface NightlyFlags {
  readonly config?: string;
  readonly budget?: string;
  readonly shard?: string;
  readonly only?: string;
  readonly seed?: string;
  readonly keep?: string;
  readonly dryRun?: boolean;
  readonly resultsDir: string;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

/**
 * `gong nightly`: runs a suite until its time budget is spent. Seeds that failed before run first.
 *
 * @returns the most severe exit code of its runs, or 5 if the runs could not have detected a bug
 * @throws UserError (`usage`, `infrastructure`)
 */
export async function runNightlyCommand(
  named: string | undefined,
  flags: NightlyFlags,
): Promise<ExitCode> {
  const shard = parseShardFlag(flags.shard);
  const retentionMs = flags.keep === undefined ? Infinity : parseRetention(flags.keep);
  const suite = await readSuite(named, flags);
  const cells = selectShard(suite.combinations, shard);
  for (const warning of suite.warnings ?? []) process.stderr.write(`warning: ${warning}\n`);
  if (flags.dryRun === true) {
    process.stdout.write(cells.map(({ id }) => `${id}\n`).join(''));
    for (const problem of suite.skipped) process.stderr.write(`skipped: ${problem}\n`);
    return EXIT.pass;
  }
  const { resultsDir, seed } = flags;
  const { folder, result } = await runNightlySuite({ suite, shard, resultsDir, seed, retentionMs });
  return printNightlyResult(folder, result, flags.json === true);
}

/** @throws UserError (`usage`, GONG-E062) */
function parseShardFlag(text = '1/1'): Shard {
  const shard = parseShard(text);
  if (shard !== undefined && shard.count <= 1000) return shard;
  throw usageError({
    code: 'GONG-E062',
    what: `invalid --shard ${text}`,
    why: '--shard expects i/n, where i is between 1 and the number of shards n',
    fix: 'for example --shard 2/4',
  });
}
