import { type Cell, wordsOf } from './cells.ts';
import type { PastRun } from './night-log.ts';
import { seedRanges } from './simulated.ts';
import type { HuntJson } from '../../sim/search/text.ts';
import { type ChildRun, describeFirstError } from './child-run.ts';

/** Returns the next seed range that a combination has not searched yet, if any. */
export function nextSeeds(
  cell: Cell,
  night: string,
  tonight: readonly PastRun[],
): string | undefined {
  const done = new Set(
    tonight.flatMap((run) => (run.purpose === 'search' && run.cell === cell.id ? run.seeds : [])),
  );
  return seedRanges(cell, night).find((range) => !done.has(range));
}

/** Builds the arguments of `gong sim`. `seeds` is a range, or a single seed that failed before. */
export function simulatedWords({ options }: Cell, seeds: string): readonly string[] {
  const range = seeds.includes('..') ? seeds : `${seeds}..${seeds}`;
  // The corpus gives the same results in every run, so it is skipped.
  return [...wordsOf(options), '--seeds', range, '--no-corpus'];
}

/** Returns the log fields that are specific to simulated runs. */
export function simulatedMarks(
  {
    cell,
    purpose,
    words,
  }: Pick<PastRun, 'purpose'> & { readonly cell: Cell; readonly words: readonly string[] },
  run: ChildRun<HuntJson>,
): Partial<PastRun> {
  const seeds = words[words.indexOf('--seeds') + 1] ?? '';
  return { seeds, ...(purpose === 'search' ? toldBySimulator(cell, run) : {}) };
}

function toldBySimulator({ target }: Cell, run: ChildRun<HuntJson>): Partial<PastRun> {
  const { result } = run;
  const said = describeFirstError(run);
  if (result === undefined) return said === undefined ? {} : { sentence: said };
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
