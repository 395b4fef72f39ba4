import { deriveAllowance } from '../../contracts/allowance.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import type { KnownViolationsReport } from '../../results/expectations.ts';
import type { DocumentedAnomalies } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { readRunEvidence, type RunViolationsAndFaults } from '../anomalies/classify.ts';
import { nameAbandonedRequests } from '../anomalies/diagnosis/abandoned-requests.ts';
import { withoutRaft } from '../anomalies/diagnosis/catalog.ts';
import { withCircumstances } from '../anomalies/diagnosis/circumstances.ts';
import { listExcuses, summarizeByKindAndDiagnosis } from '../anomalies/excuses.ts';
import type { AnalysisLimits } from '../judge/analysis-budget.ts';
import { classifyVerdict } from './index.ts';
import type { LossCheck } from '../../results/excuses.ts';
import { LossJudge } from '../losses/loss-judge.ts';
import { isModulePath } from '../../lib/module-path.ts';

type RunFiles = Pick<RunPaths, 'history' | 'cluster'>;

export interface ViolationAssessment {
  readonly anomalies: readonly AnomalyKindTally[];
  readonly diagnoses: readonly Diagnosis[];
  /** Absent without `--expect`. */
  readonly expectations?: KnownViolationsReport;
  readonly losses?: LossCheck;
}

export interface AssessedVerdict<Verdict> {
  /** The verdict, whose first counterexamples are those that no documented loss explains. */
  readonly verdict: Verdict | JudgeVerdict;
  readonly assessment: ViolationAssessment;
}

/**
 * Diagnoses a run's violations, and applies `--expect` and the documented weaknesses. A valid verdict
 * costs nothing.
 *
 * @param options.model - the model or the workload file that the user has named
 */
export async function assessViolations<Verdict extends JudgeVerdict | undefined>(
  paths: RunFiles,
  verdict: Verdict,
  { weaknesses, isRaft = true, ...reads }: DocumentedAnomalies,
  applyExpectations: (found: RunViolationsAndFaults) => KnownViolationsReport | null | undefined,
  { model = '', ...limits }: AnalysisLimits & { readonly model?: string | undefined } = {},
): Promise<AssessedVerdict<Verdict>> {
  const applicable = applyExpectations({ violations: [], faults: [] });
  if (verdict?.valid !== false)
    return {
      verdict,
      assessment: { anomalies: [], diagnoses: [], ...(applicable && { expectations: applicable }) },
    };
  const checkFile = isModulePath(model) ? model : undefined;
  const excuses = listExcuses({ expectations: applicable, weaknesses });
  const isolation = verdict.transactions?.isolation;
  const allowance = deriveAllowance({ ...reads, permissions: excuses, isolation });
  const run = await readRunEvidence(paths, { ...limits, ...reads, allowance, checkFile });
  const { faults } = run;
  const recorded = { verdict, violations: await classifyVerdict(verdict, run) };
  // A violation is known only if the entries explain it without the promise.
  const entries = excuses.filter(({ source }) => source === 'expectation');
  let judged = await new LossJudge(recorded, entries, run).judge();
  if (weaknesses.length > 0 && applyExpectations({ ...judged, faults })?.excuses !== true)
    judged = await new LossJudge(recorded, excuses, run).judge();
  const { violations, losses } = judged;
  const expectations = applyExpectations({ violations, faults });
  const summaries = summarizeByKindAndDiagnosis(violations, {
    verdict,
    faults,
    weaknesses,
    expectations,
  });
  const explained = summaries.diagnoses.map((one) =>
    withCircumstances(isRaft ? one : withoutRaft(one), verdict, run.events),
  );
  const diagnoses = await nameAbandonedRequests(explained, run);
  const assessment = {
    ...summaries,
    diagnoses,
    ...(expectations && { expectations }),
    ...(losses && { losses }),
  };
  return { verdict: judged.verdict, assessment };
}
