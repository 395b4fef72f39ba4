import type { QueueElements, SetElements } from '../../checker/index.ts';
import type { FoundAnomaly } from './anomalies.ts';
import type { AppliedExpectations } from './expectations.ts';
import type { Interpretation } from './interpretation.ts';
import type { JudgeVerdict } from './verdict.ts';

/** It changes when a field goes or changes its meaning, not when one is added. */
export const CHECK_SCHEMA = 1;

/** `gong check --json`: one line per file; the verdict's own fields stand beside these. */
export interface CheckJson extends Partial<Omit<JudgeVerdict, 'valid'>> {
  readonly schema: typeof CHECK_SCHEMA;
  readonly file: string;
  /** Null: it could not be judged, and `error` says why. `unknown` also if no operation completed. */
  readonly valid: boolean | 'unknown' | null;
  readonly error?: string;
  /** What Gong took the history to be. Absent if it was not read to its end. */
  readonly interpretation?: Interpretation;
  /** How the file was read where it could be read in several ways, and what would change the verdict. */
  readonly remarks?: readonly string[];
  /**
   * What became of the elements of queues (`type: 'queue'`) and sets (`'set'`), of all keys together; absent for
   * other models. Each kind has a count and its first elements, with their keys. Of queues: attempted,
   * acknowledged, lost, left, duplicated, recovered, unexpected; of sets: attempted, acknowledged, stable, stale,
   * lost, neverRead, unexpected, and how long it took until an element was there for good, or gone. What is lost,
   * duplicated, stale or unexpected is a violation, and `valid` says so.
   */
  readonly elements?: QueueElements | SetElements;
  /** Of `--expect`; absent without it. */
  readonly expectations?: AppliedExpectations;
  /** The violations by kind; absent without `--expect`. */
  readonly anomalies?: readonly FoundAnomaly[];
}
