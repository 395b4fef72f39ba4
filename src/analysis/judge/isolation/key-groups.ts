import type { HistoryEvent } from '../../../../checker/index.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import type { AnalysisBudget, StopReason } from '../analysis-budget.ts';
import { BankIsolationChecker } from './balances.ts';
import { KeyGroupChecker } from './group-dependencies.ts';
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
  const stale = new StaleReadFinder(task.isolation);
  let reason: StopReason | undefined;
  for await (const events of batches) {
    for (const event of events) {
      check.addEvent(event);
      stale.addEvent(event);
    }
    reason = budget.findStopReason();
    if (reason !== undefined) break;
  }
  const read = budget.now();
  const result = addAnomalies(await check.finish(task, budget), stale.list());
  const times = { readNs: read - begin, elapsedNs: Math.round(budget.now() - read) };
  if (result.valid === 'unknown') reason ??= budget.findStopReason();
  return reason === undefined
    ? isolationVerdict(task, result, times)
    : partialVerdict(task, result, { ...times, reason });
}
