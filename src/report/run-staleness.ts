import { isMeasurable, stalenessOfRun } from '../analysis/staleness/files/run-staleness.ts';
import type { StalenessReport } from '../analysis/staleness/report.ts';
import { reasonOf } from './documents.ts';
import { OPS_CSV_HISTORY_BYTES_MAX } from './ops-csv-bound.ts';
import type { RunRecord } from './record.ts';

export interface MeasuredRun {
  /** Undefined: nothing was measured. */
  readonly staleness: StalenessReport | undefined;
  /** Why not, where it should have been. */
  readonly problem?: string;
}

const NOTHING: MeasuredRun = { staleness: undefined };

/** Several files tell of it, and it is measured once. */
const measured = new WeakMap<RunRecord, Promise<MeasuredRun>>();

/**
 * Whether reports of this run tell how stale its reads were. To measure that, the whole history is held in memory: of a
 * larger one only `gong stale` does it, when somebody asks.
 */
export function hasStaleness({ manifest, historyBytes = 0 }: RunRecord): boolean {
  const isSmall = historyBytes > 0 && historyBytes <= OPS_CSV_HISTORY_BYTES_MAX;
  return isSmall && manifest !== undefined && isMeasurable(manifest);
}

export function measuredRun(record: RunRecord): Promise<MeasuredRun> {
  const known = measured.get(record);
  if (known !== undefined) return known;
  const measuring = measure(record);
  measured.set(record, measuring);
  return measuring;
}

async function measure(record: RunRecord): Promise<MeasuredRun> {
  const { manifest, paths } = record;
  if (manifest === undefined || !hasStaleness(record)) return NOTHING;
  try {
    return { staleness: await stalenessOfRun(paths, manifest) };
  } catch (error) {
    return { staleness: undefined, problem: `history.jsonl cannot be read: ${reasonOf(error)}` };
  }
}
