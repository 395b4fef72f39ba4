/** States how much of a store's life the runs of a series have seen. */
import { parseDuration, SECOND } from '../../lib/duration.ts';
import type { StoredBenchmark } from '../../report/bench.ts';
import type { Manifest } from '../../results/manifest.ts';

export interface Coverage {
  /** How long the store was under load, including the warm-up of a benchmark. */
  readonly seconds: number;
  /** The length of one measurement. A search has one for each rate. */
  readonly measuredSeconds: number;
  readonly isSearch: boolean;
}

/** @param bench - for a benchmark, the measurements on one cluster */
export function measureCoverage(
  manifest: Pick<Manifest, 'config'> | undefined,
  bench: Pick<StoredBenchmark, 'figures' | 'knees'> | undefined,
): Coverage | undefined {
  const read = (name: string): number => {
    const text = manifest?.config[name];
    return (typeof text === 'string' ? (parseDuration(text) ?? 0) : 0) / SECOND;
  };
  const measured =
    bench?.figures.reduce((sum, { seconds }) => sum + seconds, 0) ?? read('duration');
  if (measured === 0) return undefined;
  return {
    seconds: read('warmup') + measured,
    measuredSeconds: measured / (bench?.figures.length ?? 1),
    isSearch: (bench?.knees.length ?? 0) > 0,
  };
}

/** Returns the coverage of the median run; undefined if no run has recorded one. */
export function findTypicalCoverage(
  runs: readonly { readonly coverage?: Coverage | undefined }[],
): Coverage | undefined {
  const all = runs.flatMap(({ coverage }) => coverage ?? []);
  return all.toSorted((a, b) => a.seconds - b.seconds)[(all.length - 1) >> 1];
}

/**
 * Returns `The result covers the first 7 s of a store's life, …`.
 *
 * @param isFresh - whether each run has started its own cluster
 */
export function describeCoverage(
  coverage: Coverage | undefined,
  isFresh: boolean,
  remedy = 'a longer --duration covers more',
): readonly string[] {
  if (coverage === undefined) return [];
  const { seconds, measuredSeconds, isSearch } = coverage;
  const span = isFresh
    ? `the first ${formatSeconds(seconds)} of a store's life`
    : `${formatSeconds(seconds)} of a store's life at a time`;
  const each = isSearch ? `, with ${formatSeconds(measuredSeconds)} at each rate` : '';
  return [
    `The result covers ${span}${each}, and may miss periodic work such as checkpoints; ${remedy}.`,
  ];
}

function formatSeconds(seconds: number): string {
  return `${Number(seconds.toFixed(seconds < 3 ? 1 : 0))} s`;
}
