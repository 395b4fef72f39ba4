import { rm } from 'node:fs/promises';
import path from 'node:path';
import { HUNTS_DIRECTORY } from '../hunt/stored.ts';
import type { NightlyLog } from './log.ts';
import { SIM_SUITE_NAME } from '../../results/run-dir.ts';
import { usageError } from '../../lib/failure-message.ts';

const DAY_MS = 24 * 3600 * 1000;
/** The name pattern of run directories. Nothing else is ever deleted. */
const RUN_DIRECTORY_NAME_PATTERN = /^\d{8}T\d{6}Z-[\w.-]+$/;

/** Parses a retention time such as `30d` into milliseconds. @throws UserError GONG-E062 */
export function parseRetention(text: string): number {
  const days = Number(/^(\d+)d$/.exec(text)?.[1]);
  if (days > 0) return days * DAY_MS;
  throw usageError({
    code: 'GONG-E062',
    what: `invalid --keep ${text}`,
    why: '--keep expects the number of days to keep run directories',
    fix: 'for example --keep 30d',
  });
}

/**
 * Deletes the old results of a suite. Only directories that are named in the log and lie in the
 * results directory are deleted. The log is kept, because later runs plan from it.
 */
export async function removeOldResults(
  { runs, marks }: NightlyLog,
  which: { readonly resultsDir: string; readonly suite: string; readonly before: Date },
): Promise<void> {
  const { resultsDir, suite, before } = which;
  const isOld = ({ at }: { readonly at: string }): boolean => Date.parse(at) < before.getTime();
  const nights = marks.filter((mark) => mark.suite === suite && isOld(mark));
  const names = new Set(nights.map(({ night }) => night));
  const old = runs.filter((run) => names.has(run.night) && isOld(run));
  const basenames = (some: typeof runs) =>
    some.map(({ directory = '' }) => path.basename(directory));
  const locations = [
    { folder: suite, found: [...basenames(old), ...old.flatMap(({ hunt }) => hunt?.kept ?? [])] },
    { folder: HUNTS_DIRECTORY, found: basenames(old.filter(({ hunt }) => hunt !== undefined)) },
    // The simulator stores its failures in a separate directory.
    { folder: SIM_SUITE_NAME, found: basenames(old.filter(({ seeds }) => seeds !== undefined)) },
    { folder: 'nights', found: [...names, ...nights.flatMap((mark) => mark.shardNight ?? [])] },
  ];
  for (const { folder, found } of locations) {
    for (const name of found.filter((one) => RUN_DIRECTORY_NAME_PATTERN.test(one))) {
      await rm(path.join(resultsDir, folder, name), { recursive: true, force: true });
    }
  }
}
