import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { checkKey, MODELS, type Operation, partition, Table } from '../../../../checker/index.ts';
import { readHistory } from '../../../analysis/histories/read.ts';
import { defined } from '../../../lib/assert.ts';
import { runPaths } from '../../../results/paths.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { checkMinorityStaleRead } from '../minority-stale-read.ts';
import { must, type Scenario } from '../scenario.ts';

const STOP_DELAY_SECONDS_MAX = 15;

export const stopOnViolation: Scenario = {
  name: 'stop-on-violation',
  promise: `with --stop-on-violation gong ends within ${STOP_DELAY_SECONDS_MAX} s of the first violation, with 1`,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using results = await createTempDirectory();
    for (let round = 1; round <= (isShort ? 1 : 5); round++) {
      const args = 'run --nodes 5 --read-mode stale --nemesis partition:leader-minority --json';
      const more = ['--stop-on-violation', '--duration', '2m', '--results-dir', results.path];
      const ended = await gong([...args.split(' '), ...more], { id, exit: 1 });
      const endedMs = Date.now();
      const { directory, verdict, endedEarly } = JSON.parse(ended.stdout);
      must(verdict.valid === false, `the verdict is ${verdict.valid}`);
      must(endedEarly?.type === 'violation', `it was not stopped: ${JSON.stringify(endedEarly)}`);
      const paths = runPaths(directory);
      must(existsSync(paths.verdict), 'there is no verdict.json');
      must(existsSync(path.join(paths.failureDir, 'explain.md')), 'there is no explanation');
      const first = await firstViolationNs(paths.history);
      // The manifest is written before the history's clock starts, so this overestimates the delay.
      const { startedAt } = JSON.parse(readFileSync(paths.manifest, 'utf8'));
      const seconds = (endedMs - Date.parse(startedAt)) / 1e3 - first / 1e9;
      limit('seconds from the first violation to the end', seconds, {
        max: STOP_DELAY_SECONDS_MAX,
      });
      const again = await gong(['check', directory, '--json'], { id, exit: 1 });
      must(
        JSON.parse(again.stdout).keys.invalid === verdict.keys.invalid,
        'gong check counts other keys as invalid',
      );
      log(`ended ${seconds.toFixed(1)} s after the first violation, at ${endedEarly.atNs / 1e9} s`);
      if (isShort) continue;
      // Without the flag, the same run continues until the minority serves much older values.
      const whole = [...args.split(' '), '--duration', '30s', '--results-dir', results.path];
      for (const line of checkMinorityStaleRead(await gong(whole, { id }), isShort)) log(line);
    }
  },
};

/**
 * Finds the time of the first completion that makes the history non-linearizable. It can precede
 * the first provably stale read: a read may miss a pending write that another read has already
 * seen.
 */
async function firstViolationNs(history: string): Promise<number> {
  const { columns } = await readHistory(history);
  const parts = [...partition(new Table(columns).operations()).values()];
  const times = parts.filter((part) => !isLinearizable(part)).map(findViolationTimeNs);
  must(times.length > 0, 'no key has a violation');
  return Math.min(...times);
}

/** @param part - the operations of one key, which are not linearizable */
function findViolationTimeNs(part: readonly Operation[]): number {
  const completed = part.filter(({ outcome }) => outcome === 'ok');
  const ends = completed.toSorted((a, b) => a.return - b.return);
  // Binary search is valid because further completions cannot repair a violation.
  let [first, last] = [0, ends.length - 1];
  while (first < last) {
    const middle = (first + last) >>> 1;
    if (isLinearizable(truncateHistory(part, ends[middle]?.return ?? Infinity))) first = middle + 1;
    else last = middle;
  }
  return ends[first]?.returnTime ?? Infinity;
}

/** Returns the history as it was known after the event at this position. */
function truncateHistory(part: readonly Operation[], position: number): readonly Operation[] {
  const unknown = { outcome: 'info', output: null, applied: true } as const;
  return part
    .filter(({ invoke }) => invoke < position)
    .map((each) =>
      each.return <= position
        ? each
        : { ...each, ...unknown, return: Infinity, returnTime: Infinity },
    );
}

function isLinearizable(part: readonly Operation[]): boolean {
  const now = (): number => performance.now() * 1e6;
  const budget = { now, deadlineNs: now() + 60e9, memoryBytesMax: 2 ** 30 };
  const { valid } = checkKey(part, defined(MODELS.get('cas-register'), 'a model'), budget);
  must(valid !== 'unknown', 'a key is undecided');
  return valid;
}
