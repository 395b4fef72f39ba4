// Reads a history for a `WholeHistoryCheck`, and turns the result into a verdict.
import { formatDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import type { JudgeVerdict, UndecidedReason } from '../../results/verdict.ts';
import { AnnotationCollector } from '../eventual/annotations.ts';
import type { MergedHistory } from '../histories/merged.ts';
import { type HistoryReadSettings, type LoadedHistory, readHistory } from '../histories/read.ts';
import { AnalysisBudget, type AnalysisLimits, ReadAbortedError } from '../judge/analysis-budget.ts';
import type { AnalysisRequest, ModelVerdictResult } from '../judge/analysis.ts';
import type { HistoryFiles } from '../judge/history-files.ts';
import { countCompletions } from '../judge/key-partition.ts';
import { makeSingleKeyVerdict } from '../judge/single-key.ts';
import type { WholeHistoryCheck, WholeHistoryOptions } from './table.ts';

type NamedCheck = WholeHistoryCheck & { readonly model: string };

/** In the verdict, the history counts as one key. @throws UserError */
async function judgeHistory(
  check: NamedCheck,
  history: LoadedHistory,
  options: WholeHistoryOptions,
  allowance: AnalysisBudget,
): Promise<JudgeVerdict> {
  allowance.recordReadTime();
  const beginNs = allowance.now();
  const checkBudget = (): void => allowance.throwIfExhausted();
  const { size: operations, return: returns } = history.columns;
  const completed = countCompletions(returns);
  const makeVerdict = (valid: JudgeVerdict['valid'], reason: UndecidedReason): JudgeVerdict => {
    const elapsedNs = Math.round(allowance.now() - beginNs);
    const [{ model }, { failed, isTorn: torn }, { readNs }] = [check, history, allowance];
    const counts = { completed, crashed: operations - completed, failed };
    return makeSingleKeyVerdict({ valid, model, ...counts, torn, readNs, elapsedNs }, reason);
  };
  try {
    const result = await check.judge(history, { ...options, checkBudget });
    const { anomalies = [], undecided } = result.findings ?? result.eventual ?? {};
    // As in every model, a history without a successful operation is valid, but proves nothing.
    const valid =
      completed === 0 || (anomalies.length === 0 && (undecided === undefined || 'unknown'));
    return { ...makeVerdict(valid, 'final-reads'), ...result };
  } catch (error) {
    if (!(error instanceof ReadAbortedError)) throw error;
    return makeVerdict('unknown', error.reason);
  }
}

/** Checks the history of a run after its end. The verdict is unknown if the budget runs out. */
export async function judgeRunHistory(
  check: NamedCheck,
  name: string,
  limits: AnalysisLimits,
): Promise<JudgeVerdict> {
  const allowance = new AnalysisBudget(limits);
  try {
    const history = await readHistory(name, { onRead: () => allowance.throwIfExhausted() });
    return await judgeHistory(check, history, { name }, allowance);
  } catch (error) {
    if (!(error instanceof ReadAbortedError)) throw error;
    const [{ model }, { readNs }] = [check, allowance];
    return makeSingleKeyVerdict({ valid: 'unknown', model, readNs }, error.reason);
  }
}

/**
 * Checks the files of `gong check`. With `clockErrorNs`, the verdict is unknown if a clock error of
 * that size explains every anomaly.
 *
 * @throws UserError (`usage`), with GONG-E392 for a flag that does not apply; ReadAbortedError
 */
export async function judgeHistoryFiles(
  check: NamedCheck,
  logs: HistoryFiles,
  request: AnalysisRequest,
  allowance: AnalysisBudget,
): Promise<ModelVerdictResult> {
  const { model, needs, hasKeysInValues = false } = check;
  const { name, reading = {}, run, convergenceWaitNs: waitNs, clockErrorNs = 0 } = request;
  const given = { '--engine': request.engine, '--initial': reading.firstStates };
  const [flag] = Object.entries(given).find(([, value]) => value !== undefined) ?? [];
  if (flag !== undefined) {
    throw usageError({
      code: 'GONG-E392',
      what: `${flag} does not apply to the model ${model}`,
      why: 'this model starts with empty objects, and judges the final reads without a search',
      fix: `omit ${flag}`,
    });
  }
  // Go programs return null for an empty list, which a reader of EDN would take for no result.
  const settings: HistoryReadSettings = {
    nil: 'absent',
    ...(!hasKeysInValues && run === undefined && { isIndependent: 'auto' }),
    ...reading,
  };
  const collector = new AnnotationCollector();
  const read = async (): Promise<MergedHistory> => {
    await logs.open();
    return logs.readObserved(settings, collector.createObserver);
  };
  const merged = await unlessAborted(read(), request.signal);
  if (merged === undefined) throw new ReadAbortedError('interrupted');
  const order = (slackNs: number): Promise<LoadedHistory> =>
    logs.guard(() => merged.orderByTime(slackNs));
  const judge = (one: LoadedHistory): Promise<JudgeVerdict> =>
    judgeHistory(check, one, { name, waitNs, annotations: collector.finish(one) }, allowance);
  const history = await order(0);
  let verdict = await judge(history);
  if (verdict.valid === false && clockErrorNs > 0) {
    verdict = await judge(await order(clockErrorNs));
    if (verdict.valid === true)
      verdict = { ...verdict, ...makeSingleKeyVerdict({ ...verdict, valid: 'unknown' }, 'clocks') };
  }
  const decidedBy = run !== undefined && request.model === undefined ? 'run' : 'user';
  const type = needs.allowsLag === true ? 'eventual' : 'whole-history';
  const interpretation = { type, model, decidedBy } as const;
  const remarks = history.remarks.filter(
    (one) => !hasKeysInValues || !one.includes('without a key'),
  );
  if (verdict.unknown[0]?.reason === 'clocks')
    remarks.push(`a clock error of ${formatDuration(clockErrorNs)} explains every anomaly`);
  return { type: 'model', interpretation, verdict, remarks, fields: history.fields };
}
