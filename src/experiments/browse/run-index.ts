import path from 'node:path';
import type { ListedRun } from '../../report/json.ts';
import { listRunDirectories } from '../../report/list.ts';
import { DirectoryCache } from './catalog.ts';
import { formatListedExit } from '../../report/list.ts';
import { readRunRow, type RunRow } from './run-row.ts';

export interface RunFilter {
  /** `valid`, `invalid`, `unknown` or `none`; any other value matches all runs. */
  readonly verdict: string;
  /** Search terms that must all occur in the run's name, headline or options. */
  readonly text: string;
  readonly from: number;
}

export interface RunListPage {
  readonly runs: readonly RunRow[];
  readonly hasMore: boolean;
  /** The number of all runs, whether they match or not. */
  readonly total: number;
}

const READ_CONCURRENCY = 16;

/**
 * A cache of the runs in a results directory. It reads only the runs that a page needs, and rereads
 * a run only after its directory changes.
 */
export class RunListingCache {
  readonly #resultsDir: string;
  readonly #known = new DirectoryCache(readRunRow);

  constructor(resultsDir: string) {
    this.#resultsDir = resultsDir;
  }

  async listFilteredRunPage(
    { verdict, text, from }: RunFilter,
    size: number,
  ): Promise<RunListPage> {
    const directories = await listRunDirectories(this.#resultsDir);
    const terms = text.toLowerCase().split(/\s+/);
    const matching: RunRow[] = [];
    for (let i = 0; i < directories.length; i += READ_CONCURRENCY) {
      if (matching.length > from + size) break;
      const some = directories.slice(i, i + READ_CONCURRENCY);
      const runs = await Promise.all(some.map((directory) => this.#readCachedRun(directory)));
      for (const run of runs) if (run && matchesFilter(run, verdict, terms)) matching.push(run);
    }
    return {
      runs: matching.slice(from, from + size),
      hasMore: matching.length > from + size,
      total: directories.length,
    };
  }

  /** Reads all runs in advance, so that the first search is fast. */
  async preloadCache(signal: AbortSignal): Promise<void> {
    for (const directory of await listRunDirectories(this.#resultsDir)) {
      if (signal.aborted) return;
      await this.#readCachedRun(directory);
    }
  }

  /** Returns undefined if the run was deleted in the meantime. */
  async #readCachedRun(directory: string): Promise<RunRow | undefined> {
    const run = await this.#known.get(directory).catch(() => undefined);
    // An unfinished run is not cached, because it can change without changing its directory.
    if (run?.exit === null) this.#known.forget(directory);
    return run;
  }
}

function matchesFilter(run: RunRow, verdict: string, terms: readonly string[]): boolean {
  const known = ['valid', 'invalid', 'unknown', 'none'];
  if (known.includes(verdict) && verdict !== classifyRunVerdict(run)) return false;
  const { directory, workload, target, nemesis, plantedBug, seed, headline, options } = run;
  const suite = path.basename(path.dirname(directory));
  const fields = [suite, path.basename(directory), workload, target, nemesis, plantedBug, seed];
  const all = [
    ...fields,
    run.exit === null ? formatListedExit(run) : run.meaning,
    headline,
    ...options,
  ]
    .join(' ')
    .toLowerCase();
  return terms.every((word) => all.includes(word));
}

export function classifyRunVerdict({
  valid,
  completed,
}: ListedRun): 'valid' | 'invalid' | 'unknown' | 'none' {
  // An empty history is valid, but proves nothing.
  if (valid === null || (valid === true && completed === 0)) return 'none';
  if (valid === 'unknown') return 'unknown';
  return valid ? 'valid' : 'invalid';
}
