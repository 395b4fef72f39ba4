import { isMeasurable, stalenessOfRun } from '../analysis/staleness/files/run-staleness.ts';
import type { StalenessReport } from '../analysis/staleness/report.ts';
import { reasonOf } from './documents.ts';
import { OPS_CSV_HISTORY_BYTES_MAX } from './ops-csv-bound.ts';
import type { RunRecord } from './record.ts';

export interface MeasuredRun {
  /** Undefined if staleness was not measured. */
  readonly staleness: StalenessReport | undefined;
  readonly problem?: string;
}

const NOTHING: MeasuredRun = { staleness: undefined };

/** Several reports need the staleness, so it is cached per run. */
const measured = new WeakMap<RunRecord, Promise<MeasuredRun>>();

/**
 * Returns whether the reports of a run include staleness. Measuring it loads the whole history into
 * memory, so larger histories need an explicit `gong stale`.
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
