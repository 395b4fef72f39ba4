import { rm } from 'node:fs/promises';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { toReplayFile, type Trial } from './trial.ts';

const identify = (trial: Trial): string => JSON.stringify(toReplayFile(trial));

/** Keeps one failed run of each trial that shrinking has tried. Disposal deletes them. */
export class RecurredRuns implements AsyncDisposable {
  readonly #runs = new Map<string, { record: LoadedRunDirectory; directory: string }>();

  /** Returns whether this object now owns `directory`, which contains the run. */
  keep(trial: Trial, record: LoadedRunDirectory | undefined, directory: string): boolean {
    const key = identify(trial);
    if (record === undefined || this.#runs.has(key)) return false;
    this.#runs.set(key, { record, directory });
    return true;
  }

  find(trial: Trial): LoadedRunDirectory | undefined {
    return this.#runs.get(identify(trial))?.record;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { directory } of this.#runs.values())
      await rm(directory, { recursive: true, force: true });
  }
}

/** Whether a trial has fewer faults or workloads than the original. */
export function isReduced(trial: Trial, original: Trial): boolean {
  return (
    trial.faults.length < original.faults.length ||
    trial.options.workload !== original.options.workload
  );
}

/** Whether a run has injected no fault, not even for its audit. */
export function hasNoFaults(record: LoadedRunDirectory | undefined): boolean {
  return record?.faults.every(({ outcome }) => outcome !== 'injected') === true;
}
