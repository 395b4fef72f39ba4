import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { NightLog } from './night-log.ts';
import { SIM_SUITE } from '../../results/run-dir.ts';
import { usageError } from '../../lib/failure-message.ts';

const DAY_MS = 24 * 3600 * 1000;
/** How directories of runs and of nights begin: nothing else is ever removed. */
const NAME = /^\d{8}T\d{6}Z-[\w.-]+$/;

/** `30d`. @returns milliseconds. @throws UserError (`usage`, GONG-E062) */
export function keepFlag(text: string): number {
  const days = Number(/^(\d+)d$/.exec(text)?.[1]);
  if (days > 0) return days * DAY_MS;
  throw usageError({
    code: 'GONG-E062',
    what: `--keep ${text} is no number of days`,
    why: '--keep takes how long directories of runs stay',
    fix: 'for example --keep 30d',
  });
}

/**
 * Removes what nights of a suite left longer ago. Only directories that its log names, in the results directory; the log
 * itself stays, since later nights plan from it.
 */
export async function removeOld(
  { runs, marks }: NightLog,
  which: { readonly resultsDir: string; readonly suite: string; readonly before: Date },
): Promise<void> {
  const { resultsDir, suite, before } = which;
  const isOld = ({ at }: { readonly at: string }): boolean => Date.parse(at) < before.getTime();
  const nights = marks.filter((mark) => mark.suite === suite && isOld(mark));
  const names = new Set(nights.map(({ night }) => night));
  const old = runs.filter((run) => names.has(run.night) && isOld(run));
  const simulated = old.filter(({ seeds }) => seeds !== undefined);
  const places = [
    { folder: suite, found: old.map(({ directory = '' }) => path.basename(directory)) },
    // Where the simulator leaves what it found.
    { folder: SIM_SUITE, found: simulated.map(({ directory = '' }) => path.basename(directory)) },
    { folder: 'nights', found: [...names, ...nights.flatMap((mark) => mark.shardNight ?? [])] },
  ];
  for (const { folder, found } of places) {
    for (const name of found.filter((one) => NAME.test(one))) {
      await rm(path.join(resultsDir, folder, name), { recursive: true, force: true });
    }
  }
}
