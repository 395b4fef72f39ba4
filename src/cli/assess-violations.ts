import { classifyRun } from '../anomalies/classify.ts';
import { summarizeViolations } from '../anomalies/excuses.ts';
import type { Limits } from '../judge/allowance.ts';
import type { DocumentedAnomalies, FoundAnomaly } from '../rundir/anomalies.ts';
import type { AppliedExpectations } from '../rundir/expectations.ts';
import type { RunPaths } from '../rundir/paths.ts';
import type { JudgeVerdict } from '../rundir/verdict.ts';
import { applyExpectations, type ExpectationFile } from './expectations.ts';

export interface Assessment {
  readonly anomalies: readonly FoundAnomaly[];
  /** Absent without `--expect`. */
  readonly expectations?: AppliedExpectations;
}

/** Classifies the violations of a run, and applies `--expect` and the promise of the target. */
export async function assessViolations(
  verdict: JudgeVerdict | undefined,
  options: {
    readonly paths: Pick<RunPaths, 'history' | 'cluster'>;
    readonly run: Parameters<typeof applyExpectations>[1];
    readonly documented: DocumentedAnomalies;
    readonly expected: ExpectationFile | undefined;
    readonly limits: Limits;
  },
): Promise<Assessment> {
  const { paths, run, documented, expected, limits } = options;
  const { hasWeakReads, weaknesses } = documented;
  const classification = await classifyRun(paths, verdict, { ...limits, hasWeakReads });
  const { violations, faults } = classification;
  const expectations = expected && applyExpectations(expected, run, verdict, classification);
  const anomalies = summarizeViolations(violations, { verdict, faults, weaknesses, expectations });
  return { anomalies, ...(expectations && { expectations }) };
}
