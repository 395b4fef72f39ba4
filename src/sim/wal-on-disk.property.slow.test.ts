import { expect, test } from 'vitest';
import { doesRecoveryDetectDamage, WalCrashTester } from './testing/wal-crash-tester.ts';
import { propertyTestRuns } from '../../checker/testing/runs.ts';

/** The cases that the seeds must each reach several times, or the test would prove little. */
const REQUIRED_CASES = [
  'torn-none',
  'torn-prefix',
  'torn-whole',
  'torn-holes',
  'cache-kept',
  'ghost-read',
  'cache-evicted',
  'sync-failed',
  'directory-sync-failed',
  'read-failed',
  'disk-full',
  'create kept',
  'create lost',
  'rename kept',
  'rename lost',
  'remove kept',
  'remove lost',
  'conflict',
  'segment begun',
  'segment removed',
  'empty segment found',
  'torn bytes found',
  'found more than was acknowledged',
  'kill in recovery',
  'kill in work',
  'power failure in recovery',
  'power failure in work',
  'power failure while down',
  'unsynced names at kill',
  'unsynced names at power failure',
  'failed in recovery',
  'failed in work',
  'ended at list',
  'ended at read wal-N.log',
  'ended at append wal-N.log',
  'ended at sync wal-N.log',
  'ended at append wal-segment.new',
  'ended at sync wal-segment.new',
  'ended at rename wal-segment.new',
  'ended at remove wal-N.log',
  'ended at allocate wal-segment.spare',
  'ended at rename wal-segment.spare',
  'ended at remove wal-segment.spare',
  'allocation-failed',
  'ended at sync-directory',
];

function add(sum: Map<string, number>, tester: WalCrashTester): void {
  for (const [what, count] of tester.counts) sum.set(what, (sum.get(what) ?? 0) + count);
}

test('after any crash the WAL holds exactly the durable or previously recovered entries, in order', async () => {
  const sum = new Map<string, number>();
  for (let seed = 1; seed <= propertyTestRuns(1500, 2); seed++) {
    const tester = new WalCrashTester(seed);
    try {
      await tester.run(8);
      await tester.recoverAndCheck();
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
    add(sum, tester);
  }
  const rare = REQUIRED_CASES.filter((what) => (sum.get(what) ?? 0) < 5);
  expect(rare, 'cases that occurred too rarely').toEqual([]);
});

test('WAL recovery rejects a bit flip in a non-final batch unless the batch is no longer needed', async () => {
  const counts = { refused: 0, whole: 0 };
  for (let seed = 1; seed <= 500; seed++) {
    const tester = new WalCrashTester(seed);
    await tester.run(4);
    if (!(await tester.runWithBitFlip())) continue;
    const wasRefused = await doesRecoveryDetectDamage(tester);
    counts[wasRefused ? 'refused' : 'whole'] += 1;
    // A second recovery must reach the same result.
    expect(await doesRecoveryDetectDamage(tester), `seed ${seed}, second recovery`).toBe(
      wasRefused,
    );
  }
  expect(counts.refused).toBeGreaterThan(200);
  // In these cases the flip hit a segment that a snapshot had made obsolete.
  expect(counts.whole).toBeLessThan(counts.refused / 2);
});

test('WAL recovery rejects a log with a missing segment unless no entry was lost', async () => {
  const counts = { refused: 0, whole: 0 };
  for (let seed = 1; seed <= 500; seed++) {
    const tester = new WalCrashTester(seed);
    await tester.run(5);
    await tester.recoverAndCheck();
    if (!(await tester.removeRandomSegment())) continue;
    counts[(await doesRecoveryDetectDamage(tester)) ? 'refused' : 'whole'] += 1;
  }
  expect(counts.refused).toBeGreaterThan(200);
  // In these cases an earlier recovery had copied the segment's only batch.
  expect(counts.whole).toBeGreaterThan(5);
});
