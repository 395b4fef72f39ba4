import type { AnomalyKind } from '../contracts/anomaly.ts';
import { worstAnomalySentence } from '../rundir/run-isolation.ts';
import { culprits } from '../rundir/verdict.ts';
import type { RunRecord } from './record.ts';
import { measuredRun } from './run-staleness.ts';

/** The violations of one kind in a run. */
export interface FoundAnomaly {
  readonly kind: AnomalyKind;
  readonly count: number;
  /** One of them, for people. */
  readonly explanation: string;
  /** `expectation`: an entry of `--expect`. `promise`: the target documents this kind. */
  readonly excusedBy: 'expectation' | 'promise' | null;
}

/** The violations of a run by kind, the most serious first. Empty if the run has no violation. */
export async function findAnomalies(record: RunRecord): Promise<readonly FoundAnomaly[]> {
  const { verdict, outcome, manifest } = record;
  if (verdict?.valid !== false) return [];
  const explanation =
    worstAnomalySentence(verdict.transactions) ?? culprits(verdict)[0]?.sentence ?? '';
  const { staleness } = await measuredRun(record);
  const isStale = staleness?.corrupt.length === 0 && staleness.k.value !== null;
  const isPromised = isStale && manifest?.config['promises'] === 'weaker';
  const isExpected = outcome?.expectations?.excuses === true;
  return [
    {
      kind: isStale ? 'stale-or-lost' : 'other',
      count: verdict.keys.invalid,
      explanation,
      excusedBy: isExpected ? 'expectation' : isPromised ? 'promise' : null,
    },
  ];
}
