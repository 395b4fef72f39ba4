import path from 'node:path';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../../acceptance/gong.ts';
import { buildRelease } from '../../acceptance/released/checkout.ts';
import { runInTimeSlices } from '../time-slices.ts';
import { listCheckFlags } from './measure-row.ts';
import { median, writeGeneratedHistory } from './measure.ts';
import type { CheckerBenchmarkCase } from './rows.ts';

const ROUNDS = 3;
/** Each check is suspended for half of this time. */
const BUDGET = '120s,2GiB';

/** Yields the duration of each row's check, relative to that of a release in the same seconds. */
export async function* measureAgainstRelease(
  rows: readonly CheckerBenchmarkCase[],
  commit: string,
  id: string,
): AsyncGenerator<{ readonly name: string; readonly ratio: number }> {
  if (rows.length === 0) return;
  await using checkout = await createTempDirectory();
  const released = await buildRelease(commit, checkout.path, id);
  const file = path.join(checkout.path, 'history');
  for (const row of rows) {
    writeGeneratedHistory(row.options, file);
    const args = ['check', file, ...listCheckFlags(row, BUDGET)];
    const options = { id, exit: row.valid ? 0 : 1 };
    const ratios: number[] = [];
    while (ratios.length < ROUNDS) {
      const [now, before] = await runInTimeSlices(
        startProcess([GONG_PROGRAM, ...args], options),
        startProcess([released, ...args], { ...options, env: { GONG_USE_DIST: '1' } }),
      );
      ratios.push(now.seconds / before.seconds);
    }
    yield { name: row.name, ratio: median(ratios) };
  }
}
