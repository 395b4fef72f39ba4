import {
  columnsOf,
  type HistoryEvent,
  type Json,
  type Operation,
  transactionsOf,
} from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { isReadStep, parseSteps } from '../anomalies/committed-writes.ts';
import type { ReadWriteValueExtractor } from '../anomalies/provenance.ts';
import { listVersions } from '../anomalies/transaction-misses.ts';
import { listOperations } from '../eventual/history.ts';
import type { LoadedHistory } from '../histories/read.ts';
import type { AnalysisBudget } from '../judge/analysis-budget.ts';
import { checkIsolationLevels } from '../judge/isolation/decide.ts';
import { reliesOnSessions } from '../judge/isolation/group-dependencies.ts';
import { judgeKeyGroups } from '../judge/isolation/key-groups.ts';
import { addLostWrites } from '../judge/isolation/lost-writes.ts';
import { type IsolationCheckSpec, isolationVerdict } from '../judge/isolation/verdict.ts';
import { BUDGET_ENDED, type RecheckResult } from './recheck.ts';
import { weakenExceptSurvivors } from './survivors.ts';
import { type Weakening, weakenOutcomes } from './weakening.ts';

const VERSIONS: ReadWriteValueExtractor = {
  writes: (transaction) => listVersions(transaction, 'written'),
  observes: (transaction) => listVersions(transaction, 'read'),
};

const GROUP_VERSIONS: ReadWriteValueExtractor = {
  writes: ({ key, input }) => listGroupVersions(key, input, 'write'),
  observes: ({ key, output }) => listGroupVersions(key, output, 'read'),
};

function listGroupVersions(key: string | undefined, steps: Json, type: string): readonly string[] {
  return parseSteps(steps)
    .filter((step) => step.type === type)
    .map(({ name, value }) => `${key} ${name} ${JSON.stringify(value)}`);
}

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
  if (task.by !== 'dependencies') {
    // Without dependencies, a read of a lost balance shows no anomaly, and so may stay.
    const weakened =
      task.by === 'balances' && !reliesOnSessions(task.isolation)
        ? weakenOutcomes(recorded, weakening)
        : weakenExceptSurvivors(recorded, weakening, GROUP_VERSIONS, ({ input }) =>
            parseSteps(input).every(isReadStep),
          );
    const events = [
      ...weakened.flatMap((one) => toEvents(one, one.outcome)),
      ...failed.flatMap((one) => toEvents(one, 'fail')),
    ].toSorted((a, b) => a.index - b.index);
    const checked = await judgeKeyGroups(task, [events], allowance);
    const verdict = await addLostWrites(checked, task, () => [events], allowance);
    return { verdict, undecided: verdict.valid === 'unknown' ? BUDGET_ENDED : undefined };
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
  const { process, f, key = '', applied, invoke, node, invokeTime: time } = one;
  const head = { process, f, key, time, ...(node !== undefined && { node }) };
  return [
    { ...head, type: 'invoke', index: invoke, value: one.input },
    { ...head, type, index: type === 'ok' ? one.return : invoke, value: one.output, applied },
  ];
}
