import { stat } from 'node:fs/promises';
import path from 'node:path';
import { type ListedRun, readListed, runDirectories } from '../index.ts';

/** What somebody wants to see of all runs. */
export interface RunFilter {
  /** `valid`, `invalid`, `unknown` or `none`; anything else means all. */
  readonly verdict: string;
  /** Must occur in what the run is called, what it tested, and how. */
  readonly text: string;
  /** How many of the runs that fit come before those that are shown. */
  readonly from: number;
}

export interface RunPage {
  readonly runs: readonly ListedRun[];
  /** True when more runs fit. */
  readonly hasMore: boolean;
  /** How many there are, whether they fit or not. */
  readonly total: number;
}

/** Directories that are read at the same time. */
const AT_ONCE = 16;

/**
 * The runs of a results directory, newest first. It reads only as many as a page needs, and reads a run again
 * only after its directory has changed.
 */
export class RunIndex {
  readonly #resultsDir: string;
  readonly #known = new Map<string, { readonly changedMs: number; readonly run: ListedRun }>();

  constructor(resultsDir: string) {
    this.#resultsDir = resultsDir;
  }

  async page({ verdict, text, from }: RunFilter, size: number): Promise<RunPage> {
    const directories = await runDirectories(this.#resultsDir);
    const words = text.toLowerCase().split(/\s+/);
    const fitting: ListedRun[] = [];
    for (let i = 0; i < directories.length && fitting.length <= from + size; i += AT_ONCE) {
      const some = directories.slice(i, i + AT_ONCE);
      const runs = await Promise.all(some.map((directory) => this.#read(directory)));
      fitting.push(
        ...runs.filter((run) => run !== undefined).filter((run) => fits(run, verdict, words)),
      );
    }
    return {
      runs: fitting.slice(from, from + size),
      hasMore: fitting.length > from + size,
      total: directories.length,
    };
  }

  /** Reads all runs, so that the first search does not have to wait for that. */
  async readAhead(signal: AbortSignal): Promise<void> {
    for (const directory of await runDirectories(this.#resultsDir)) {
      if (signal.aborted) return;
      await this.#read(directory);
    }
  }

  /** Undefined when the run is gone meanwhile. */
  async #read(directory: string): Promise<ListedRun | undefined> {
    // Reports are written into the directory as new files, so its own time changes with them.
    const changedMs = await stat(directory).then(
      ({ mtimeMs }) => mtimeMs,
      () => undefined,
    );
    if (changedMs === undefined) return undefined;
    const known = this.#known.get(directory);
    if (known?.changedMs === changedMs) return known.run;
    const run = await readListed(directory);
    // One that has no end yet may go on without a change of its directory.
    if (run.exit !== null) this.#known.set(directory, { changedMs, run });
    return run;
  }
}

function fits(run: ListedRun, verdict: string, words: readonly string[]): boolean {
  const known = ['valid', 'invalid', 'unknown', 'none'];
  if (known.includes(verdict) && verdict !== verdictOf(run)) return false;
  const { directory, workload, target, nemesis, plantedBug, seed, meaning, set } = run;
  const suite = path.basename(path.dirname(directory));
  const told = [suite, path.basename(directory), workload, target, nemesis, plantedBug, seed];
  const all = [...told, meaning, ...set].join(' ').toLowerCase();
  return words.every((word) => all.includes(word));
}

export function verdictOf({ valid }: ListedRun): 'valid' | 'invalid' | 'unknown' | 'none' {
  if (valid === null) return 'none';
  if (valid === 'unknown') return 'unknown';
  return valid ? 'valid' : 'invalid';
}
