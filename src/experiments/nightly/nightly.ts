import path from 'node:path';
import { selectShard } from './combinations.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseRetention } from './remove-old.ts';
import { sendNightlyResult } from './save.ts';
import { readSuite, toRunFlags } from './suite.ts';
import { runNightlySuite } from './run-nightly.ts';
import { refuseDataLossInSeries } from '../guards/data-loss.ts';
import { namesRunningCluster } from '../../plan/flags/endpoints-flag.ts';
import { sendRemainingKeys, sendSeriesWrites } from '../guards/footprint.ts';
import type { NightlyResult } from './result.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendText,
  waitFor,
} from '../control.ts';
import { parseShard, type Shard } from '../../lib/shard.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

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
  control: ExperimentControl,
): Promise<ExperimentResult<NightlyResult>> {
  const shard = parseShardFlag(flags.shard);
  const retentionMs = flags.keep === undefined ? Infinity : parseRetention(flags.keep);
  const suite = await waitFor(
    control,
    'loading the suite',
    readSuite(named, flags, (text) => sendNote(control, text)),
  );
  const cells = selectShard(suite.combinations, shard);
  for (const warning of suite.warnings ?? []) sendNote(control, `warning: ${warning}\n`);
  const running = cells.filter(({ options }) => namesRunningCluster(options));
  const configs = await Promise.all(
    running.map(({ options }) => planSoleWorkload(toRunFlags(options))),
  );
  sendSeriesWrites(control, configs);
  if (flags.dryRun === true) {
    // Scripts read the standard output as the combinations of one workload and one fault.
    sendText(control, cells.map(({ id, hunt }) => (hunt ? '' : `${id}\n`)).join(''));
    for (const { id, hunt } of cells) if (hunt) sendNote(control, `also runs: ${id}\n`);
    for (const problem of suite.skipped) sendNote(control, `skipped: ${problem}\n`);
    return { exit: EXIT.pass };
  }
  const { resultsDir, seed } = flags;
  await waitFor(
    control,
    'inspecting the running clusters',
    refuseDataLossInSeries(configs, control.signal),
  );
  const saved = await runNightlySuite({ suite, shard, resultsDir, seed, retentionMs }, control);
  sendRemainingKeys(control, configs, path.join(resultsDir, suite.name));
  return sendNightlyResult(control, saved);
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
