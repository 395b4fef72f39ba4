/** The verdict of a workload file with invariants. This code runs in the thread of custom models. */
import type { ModelWatch } from '../../../checker/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { plural } from '../../lib/text.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { STDIN_PATH } from '../histories/source.ts';
import { AnalysisBudget, ReadAbortedError } from '../judge/analysis-budget.ts';
import type { AnalysisRequest } from '../judge/analysis.ts';
import { makeSingleKeyVerdict } from '../judge/single-key.ts';
import { type InvariantHooks, type InvariantRules, judgeInvariants } from './judge.ts';
import { readKeyedHistory } from './read.ts';

/** @throws UserError (`usage`, GONG-E392) unless the request names one file that needs no options */
export function requirePlainRequest(request: AnalysisRequest, hasModel: boolean): void {
  const { paths, reading = {}, clockErrorNs, isMerged = false } = request;
  const isPlain = paths.length === 1 && !isMerged && clockErrorNs === undefined;
  const hasOptions = Object.values(reading).some((one) => one !== undefined);
  if (isPlain && !hasOptions && !(hasModel && paths[0] === STDIN_PATH)) return;
  throw usageError({
    code: 'GONG-E392',
    what: 'the invariants of this workload cannot be checked with these options',
    why: "invariants need one file in Gong's own format, without options for reading it",
    fix: 'pass a run directory, or convert the history with gong convert first',
  });
}

/** In the verdict, the history counts as one key. @throws UserError (`usage`) */
export async function checkInvariants(
  rules: InvariantRules,
  request: AnalysisRequest,
  watch: ModelWatch,
  hasViolation: boolean,
): Promise<JudgeVerdict> {
  const allowance = new AnalysisBudget(request);
  const hooks = makeInvariantHooks(watch, allowance);
  const model = rules.file;
  try {
    const history = await readKeyedHistory(request.paths[0] ?? '', hooks.checkBudget);
    allowance.recordReadTime();
    const beginNs = allowance.now();
    const findings = judgeInvariants(rules, history, hooks, hasViolation);
    const counts = { ok: 0, fail: 0, info: 0 };
    for (const { operation } of history.byKey.values().flatMap((all) => all))
      counts[operation.outcome]++;
    const { anomalies, undecided } = findings;
    // As in every model, a history without a successful operation is valid, but proves nothing.
    const isOpen = undecided !== undefined && counts.ok > 0;
    const valid = anomalies.length === 0 && (!isOpen || 'unknown');
    const given = { completed: counts.ok, crashed: counts.info, failed: counts.fail };
    const times = { readNs: allowance.readNs, elapsedNs: Math.round(allowance.now() - beginNs) };
    const subject = `${plural(counts.ok + counts.info, 'operation')}, ${findings.subject}`;
    const verdict = makeSingleKeyVerdict(
      { valid, model, torn: history.isTorn, ...given, ...times },
      'final-reads',
    );
    return {
      ...verdict,
      // An excuse for the violations must not let the undecided rest pass.
      keys: { ...verdict.keys, unknown: Number(isOpen) },
      findings: { ...findings, subject },
    };
  } catch (error) {
    if (!(error instanceof ReadAbortedError)) throw error;
    return makeSingleKeyVerdict(
      { valid: 'unknown', model, readNs: allowance.readNs },
      error.reason,
    );
  }
}

export function makeInvariantHooks(watch: ModelWatch, allowance: AnalysisBudget): InvariantHooks {
  const checkBudget = (): void => allowance.throwIfExhausted();
  const guard = <T>(line: number, call: () => T): T => {
    watch.enter(line - 1);
    try {
      return call();
    } finally {
      watch.leave();
    }
  };
  return { guard, checkBudget };
}
