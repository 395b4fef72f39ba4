// The only place that selects the check of a run, and the check behind a verdict.
import type { EventualResult } from '../../results/eventual.ts';
import {
  type InitialVersionAndFaults,
  labelKeyVersions,
  labelTransactionVersions,
} from '../../results/served-versions.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { classifyKeys, classifyTransactions, type RunEvidence } from '../anomalies/classify.ts';
import { listEventualViolations } from '../anomalies/eventual.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import { BackgroundJudge } from '../judge/background-judge.ts';
import { chooseRunModelOrIsolation, type RunCheckSettings } from '../judge/interpretation.ts';
import {
  type IsolationJudgeOptions,
  LiveIsolationJudge,
} from '../judge/isolation/running-judge.ts';
import { IsolationChecker } from '../judge/isolation/checker.ts';
import { makeIsolationTask } from '../judge/isolation/verdict.ts';
import type { LiveHistoryChecker } from '../judge/live-checker.ts';
import { needsOf, WHOLE_HISTORY_CHECKS } from './table.ts';
import { judgeRunHistory } from './whole-history.ts';
import { InvariantJudge } from '../invariants/run-judge.ts';
import { judgeFile } from '../judge/judge.ts';

/**
 * Starts checking the history of a run while it is written. `analyzeHistory` interprets the finished run
 * directory in the same way.
 *
 * @param options.usesThreads - if false, a built-in check runs in this thread, on the complete history
 */
export function startRunJudge(
  path: string,
  run: RunCheckSettings & { readonly hasModel?: boolean; readonly hasOneKey?: boolean },
  options: IsolationJudgeOptions & { readonly usesThreads?: boolean },
): LiveHistoryChecker {
  const [mode, { model }] = [chooseRunModelOrIsolation(run), run];
  const { isWatching, note, onViolation, usesThreads = true } = options;
  if (mode.type === 'isolation') {
    const task = makeIsolationTask(path, model, mode);
    return usesThreads
      ? new LiveIsolationJudge(task, options)
      : deferCheck((budget) => new IsolationChecker().judge({ ...task, ...budget }));
  }
  const check = WHOLE_HISTORY_CHECKS.get(model);
  const startModel = () => new BackgroundJudge({ path, model, isWatching, note, onViolation });
  if (needsOf(run).hasInvariants === true)
    return new InvariantJudge(path, model, run.hasModel === true ? startModel() : undefined);
  if (check !== undefined)
    return deferCheck((limits) => judgeRunHistory({ ...check, model }, path, limits));
  // No key ends before the run does, so a live check would only hold every operation in memory.
  if (usesThreads && (run.hasOneKey !== true || isWatching)) return startModel();
  const threads = usesThreads ? undefined : { threads: 0 };
  return deferCheck(
    async (limits) =>
      (await judgeFile(path, { ...limits, model, threads, isHinting: false })).verdict,
  );
}

function deferCheck(verdict: LiveHistoryChecker['verdict']): LiveHistoryChecker {
  return { violated: new AbortController().signal, verdict, [Symbol.asyncDispose]: async () => {} };
}

/** The part of a check that relates its violations to the run. */
interface VerdictAnalysis {
  /** What a threshold on the convergence time limits. */
  readonly convergence?: EventualResult | undefined;
  /** True if the violations are anomalies of isolation, which belong to no single key. */
  readonly isOfIsolation?: true;
  classify(run: RunEvidence): readonly ViolationGroup[] | Promise<readonly ViolationGroup[]>;
  /** Names the versions that served the operations of each violation. */
  labelVersions(
    versions: InitialVersionAndFaults,
    history: string,
  ): JudgeVerdict | Promise<JudgeVerdict>;
}

export function analyzeVerdict(verdict: JudgeVerdict): VerdictAnalysis {
  const { transactions } = verdict;
  if (transactions !== undefined) {
    return {
      isOfIsolation: true,
      classify: (run) => classifyTransactions(transactions, run),
      labelVersions: async (...args) => ({
        ...verdict,
        transactions: await labelTransactionVersions(transactions, ...args),
      }),
    };
  }
  const findings = verdict.findings ?? verdict.eventual;
  return {
    convergence: verdict.eventual,
    classify: async (run) => [
      ...(findings ? listEventualViolations(findings, run) : []),
      // A model can fail beside the invariants of its workload.
      ...(findings && verdict.failures.length === 0 ? [] : await classifyKeys(verdict, run)),
    ],
    labelVersions: (versions) => labelKeyVersions(verdict, versions),
  };
}

/** Violations that cannot be classified, because the history is missing or the budget has ended, are of the kind `other`. */
export async function classifyVerdict(
  verdict: JudgeVerdict,
  run: RunEvidence,
): Promise<readonly ViolationGroup[]> {
  return (await analyzeVerdict(verdict).classify(run)).map((one) => ({
    ...one,
    unmetConditions: one.unmetConditions ?? run.conditions.listUnmet([]),
  }));
}
