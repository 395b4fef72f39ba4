import type { Commit } from '../../experiments/nightly/commit.ts';
import type { NightlyOptions } from '../../experiments/nightly/run-nightly.ts';
import { SECOND } from '../../lib/duration.ts';

/** @param digit - is repeated to form the id */
export function makeCommit(digit: string, changes?: string): Commit {
  return { id: digit.repeat(40), hasChanges: changes !== undefined, ...(changes && { changes }) };
}

/** Returns the options of a night whose three combinations pass. Its budget allows four runs. */
export function planPlainNight(resultsDir: string): NightlyOptions {
  const combinations = ['a', 'b', 'c'].map((id) => ({
    id,
    target: 'store',
    options: { duration: '1s' },
  }));
  return {
    suite: { name: 's', file: undefined, budgetNs: 40 * SECOND, combinations, skipped: [] },
    shard: { index: 1, count: 1 },
    resultsDir,
    seed: undefined,
    retentionMs: Infinity,
    versionOf: () => 'v',
    runJob: async () => ({ facts: { exit: 0 }, seconds: 10 }),
  };
}
