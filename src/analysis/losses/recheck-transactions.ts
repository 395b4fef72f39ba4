import {
  columnsOf,
  type HistoryEvent,
  type Operation,
  transactionsOf,
} from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import type { ReadWriteValueExtractor } from '../anomalies/provenance.ts';
import { listVersions } from '../anomalies/transaction-misses.ts';
import { listOperations } from '../eventual/history.ts';
import type { LoadedHistory } from '../histories/read.ts';
import type { AnalysisBudget } from '../judge/analysis-budget.ts';
import { BankIsolationChecker } from '../judge/isolation/balances.ts';
import { checkIsolationLevels } from '../judge/isolation/decide.ts';
import { type IsolationCheckSpec, isolationVerdict } from '../judge/isolation/verdict.ts';
import { BUDGET_ENDED, type RecheckResult } from './recheck.ts';
import { weakenExceptSurvivors } from './survivors.ts';
import { type Weakening, weakenOutcomes } from './weakening.ts';

const VERSIONS: ReadWriteValueExtractor = {
  writes: (transaction) => listVersions(transaction, 'written'),
  observes: (transaction) => listVersions(transaction, 'read'),
};

export async function recheckTransactions(
  task: IsolationCheckSpec,
  history: LoadedHistory,
  weakening: Weakening,
  allowance: AnalysisBudget,
): Promise<RecheckResult> {
  const [recorded, failed] = [
    listOperations(history.columns),
    listOperations(history.columns.refused),
  ];
  if (task.by === 'balances') {
    const check = new BankIsolationChecker();
    const events = [
      ...weakenOutcomes(recorded, weakening).flatMap((one) => toEvents(one, one.outcome)),
      ...failed.flatMap((one) => toEvents(one, 'fail')),
    ];
    for (const event of events.toSorted((a, b) => a.index - b.index)) check.addEvent(event);
    return { verdict: isolationVerdict(task, check.finish(task), { elapsedNs: 0 }) };
  }
  const isReadOnly = (one: Operation): boolean => VERSIONS.writes(one).length === 0;
  const operations = weakenExceptSurvivors(recorded, weakening, VERSIONS, isReadOnly);
  if (operations.every(({ outcome }) => outcome !== 'ok')) return {};
  const columns = columnsOf(operations, failed);
  const read = transactionsOf({ columns, lines: undefined });
  assert(!('message' in read), 'the weakened operations are not transactions');
  const { result } = await checkIsolationLevels(task.path, read, task, allowance);
  // Even if the level holds, the final reads may miss a write.
  const verdict = isolationVerdict(task, result, { elapsedNs: 0 });
  return { verdict, operations, undecided: result.valid === 'unknown' ? BUDGET_ENDED : undefined };
}

function toEvents(one: Operation, type: HistoryEvent['type']): readonly HistoryEvent[] {
  const { process, f, key = '', applied, invoke, invokeTime: time } = one;
  const head = { process, f, key, time };
  return [
    { ...head, type: 'invoke', index: invoke, value: one.input },
    { ...head, type, index: type === 'ok' ? one.return : invoke, value: one.output, applied },
  ];
}
