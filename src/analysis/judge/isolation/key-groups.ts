import type { HistoryEvent, IsolationResult } from '../../../../checker/index.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import type { AnalysisBudget, StopReason } from '../analysis-budget.ts';
import { BankIsolationChecker } from './balances.ts';
import { KeyGroupChecker, reliesOnSessions } from './group-dependencies.ts';
import { StaleReadFinder } from './stale-reads.ts';
import {
  addAnomalies,
  type IsolationCheckSpec,
  isolationVerdict,
  partialVerdict,
} from './verdict.ts';

/** The events of a history in their order, in batches. */
export type EventBatches =
  | AsyncIterable<readonly HistoryEvent[]>
  | Iterable<readonly HistoryEvent[]>;

/** Checks the workloads `bank` and `txn` at an isolation level. */
export async function judgeKeyGroups(
  task: IsolationCheckSpec,
  batches: EventBatches,
  budget: AnalysisBudget,
): Promise<JudgeVerdict> {
  const begin = budget.now();
  const check = task.by === 'balances' ? new BankIsolationChecker() : new KeyGroupChecker();
  const needsBoth = task.by === 'balances' && reliesOnSessions(task.isolation);
  const dependencies = needsBoth ? new KeyGroupChecker() : undefined;
  const stale = new StaleReadFinder(task.isolation);
  let reason: StopReason | undefined;
  for await (const events of batches) {
    for (const event of events) {
      check.addEvent(event);
      dependencies?.addEvent(event);
      stale.addEvent(event);
    }
    reason = budget.findStopReason();
    if (reason !== undefined) break;
  }
  const read = budget.now();
  let result = addAnomalies(await check.finish(task, budget), stale.list());
  if (dependencies) result = addDependencies(result, await dependencies.finish(task, budget));
  const times = { readNs: read - begin, elapsedNs: Math.round(budget.now() - read) };
  if (result.valid === 'unknown') reason ??= budget.findStopReason();
  return reason === undefined
    ? isolationVerdict(task, result, times)
    : partialVerdict(task, result, { ...times, reason });
}

/** Adds the anomalies of a bank's dependencies that its balances have not shown. */
function addDependencies(ofBalances: IsolationResult, found: IsolationResult): IsolationResult {
  const known = new Set(['unwritten-element', ...ofBalances.anomalies.map(({ name }) => name)]);
  const added = found.anomalies.filter(({ name }) => !known.has(name));
  const result = addAnomalies(ofBalances, added);
  if (result.valid === false || found.valid !== 'unknown') return result;
  return { ...result, valid: 'unknown', ...(found.unproven && { unproven: found.unproven }) };
}
