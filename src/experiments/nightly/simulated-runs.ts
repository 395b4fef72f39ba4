import type { Combination, CombinationOptions } from './combinations.ts';
import type { LoggedRun } from './log-line.ts';
import { seedRanges } from './simulated.ts';
import type { SearchJson } from '../../sim/search/text.ts';
import { type ChildRunResult, describeFirstError } from '../run/child-run.ts';
import type { NightlyRunJob } from './job.ts';

/** Returns the next seed range that a combination has not searched yet, if any. */
export function nextSeedRange(
  cell: Combination,
  night: string,
  runs: readonly LoggedRun[],
): string | undefined {
  const done = new Set(
    runs.flatMap((run) => (run.purpose === 'search' && run.cell === cell.id ? run.seeds : [])),
  );
  return seedRanges(cell, night).find((range) => !done.has(range));
}

/** Builds the options of `gong sim`. `seeds` is a range, or a single seed that failed before. */
export function simulationOptions({ options }: Combination, seeds: string): CombinationOptions {
  const range = seeds.includes('..') ? seeds : `${seeds}..${seeds}`;
  // The corpus gives the same results in every run, so it is skipped.
  return { ...options, seeds: range, corpus: false };
}

export function simulationLogFields(
  { cell, purpose, options }: Pick<NightlyRunJob, 'cell' | 'purpose' | 'options'>,
  run: ChildRunResult<SearchJson>,
): Partial<LoggedRun> {
  const seeds = options.seeds ?? '';
  return { seeds, ...(purpose === 'search' ? readSimulationResult(cell, run) : {}) };
}

function readSimulationResult(
  { target }: Combination,
  run: ChildRunResult<SearchJson>,
): Partial<LoggedRun> {
  const { result } = run;
  const firstError = describeFirstError(run);
  if (result === undefined) return firstError === undefined ? {} : { sentence: firstError };
  const { digest, failure } = result;
  if (failure === null) return { digest };
  const { violation, seed, again, directory } = failure;
  return {
    digest,
    finding: `${target}: ${violation.invariant} does not hold`,
    sentence: violation.sentence.replace(/\.$/, ''),
    again,
    ...(seed === null ? {} : { seed }),
    ...(directory === null ? {} : { directory }),
  };
}
