import {
  columnsOf,
  type HistoryEvent,
  type IsolationResult,
  type Json,
  type Operation,
  transactionsOf,
} from '../../../../checker/index.ts';
import { canonicalJson } from '../../../../checker/internal.ts';
import { assert } from '../../../lib/assert.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import { isReadStep, parseSteps, type TransactionStep } from '../../anomalies/committed-writes.ts';
import type { AnalysisBudget } from '../analysis-budget.ts';
import { checkIsolationLevels } from './decide.ts';
import { mergeEpochResults } from './merge-epochs.ts';
import { type IsolationRequirement, resultFromAnomalies } from './verdict.ts';

const KEY_GROUPS_CAVEAT =
  'only dependencies within key groups were checked; they can refute an isolation level, but proving one requires the list-append workload';

interface RecordedTransaction {
  readonly invoke: HistoryEvent;
  /** Absent if the outcome is unknown. */
  end?: HistoryEvent;
}

/** One write of a value, under a name that no other write to its key has. */
interface Version {
  readonly writer: RecordedTransaction;
  readonly name: Json;
}

/**
 * Checks the workload `txn` against levels below strict serializability, by the dependency graph of
 * each key group. A condition that held is a read, and a delete is a write.
 *
 * SAFETY: a read that several writes could explain is left out, as is a failed comparison. That only
 * removes dependencies, so each anomaly that remains is one of the history.
 */
export class KeyGroupChecker {
  readonly #groups = new Map<string | undefined, RecordedTransaction[]>();
  readonly #pending = new Map<HistoryEvent['process'], RecordedTransaction>();

  addEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis') return;
    if (event.type === 'invoke') {
      const transaction = { invoke: event };
      this.#pending.set(event.process, transaction);
      getOrCreate(this.#groups, event.key, () => []).push(transaction);
      return;
    }
    const transaction = this.#pending.get(event.process);
    this.#pending.delete(event.process);
    if (transaction !== undefined && event.type !== 'info') transaction.end = event;
  }

  /** Returns the result, which is unknown if the budget ends. Call this once, after the last event. */
  async finish(
    requirement: IsolationRequirement,
    budget: AnalysisBudget,
  ): Promise<IsolationResult> {
    let merged = mergeEpochResults([], requirement);
    for (const [key = '', transactions] of this.#groups) {
      if (budget.findStopReason() !== undefined) {
        merged = { ...merged, valid: 'unknown' };
        break;
      }
      const read = transactionsOf(toRegisterHistory(key, transactions));
      assert(!('message' in read), `the key group ${key} does not consist of transactions`);
      const { result } = await checkIsolationLevels(key, read, requirement, budget);
      merged = mergeEpochResults([merged, result], requirement);
    }
    const { completed, crashed, failed, anomalies, unproven } = merged;
    const result = resultFromAnomalies({ completed, crashed, failed, anomalies }, requirement);
    const valid = result.valid !== false && merged.valid;
    return { ...result, valid, ...(unproven && { unproven }), caveat: KEY_GROUPS_CAVEAT };
  }
}

/** Translates a group into transactions on registers, with unique values. */
function toRegisterHistory(
  group: string,
  transactions: readonly RecordedTransaction[],
): Parameters<typeof transactionsOf>[0] {
  const versions = new Map<string, Version[]>();
  const versionsOf = ({ name, value }: TransactionStep): Version[] =>
    getOrCreate(versions, `${name} ${canonicalJson(value)}`, () => []);
  const written = transactions.map((writer) =>
    parseSteps(writer.invoke.value).map((step) => {
      if (isReadStep(step)) return null;
      const [same, { value }] = [versionsOf(step), step];
      const label = value === null ? 'deletion' : `${canonicalJson(value)}, write`;
      const name = value !== null && same.length === 0 ? value : `${label} ${same.length + 1}`;
      same.push({ writer, name });
      return name;
    }),
  );
  // The checker's arrays are indexed by position, so each group counts its own events.
  const events = transactions
    .flatMap(({ invoke, end }) => (end === undefined ? [invoke] : [invoke, end]))
    .toSorted((a, b) => a.index - b.index);
  const positions = new Map(events.map((event, position) => [event, position]));
  const operations = transactions.map((transaction, id): Operation => {
    const { invoke, end } = transaction;
    const applied = end === undefined || (end.type === 'ok' && end.applied !== false);
    const results = end !== undefined && applied ? parseSteps(end.value) : undefined;
    const steps = parseSteps(invoke.value).flatMap((asked, i): [string, string, Json][] => {
      const key = `${group}-${asked.name}`;
      if (!isReadStep(asked)) return [['w', key, written[id]?.[i] ?? null]];
      const step = asked.type === 'if' ? asked : results?.[i];
      if (results === undefined || step?.name !== asked.name) return [];
      const source = findSource(step.value, transaction, versionsOf(step));
      return source === undefined ? [] : [['r', key, source]];
    });
    return {
      id,
      process: Number(invoke.process),
      f: 'txn',
      key: undefined,
      input: steps.map(([type, key, value]) => [type, key, type === 'r' ? null : value]),
      output: results === undefined ? null : steps,
      outcome: end === undefined ? 'info' : 'ok',
      applied,
      invoke: positions.get(invoke) ?? 0,
      return: (end && positions.get(end)) ?? Infinity,
      invokeTime: invoke.time,
      returnTime: end?.time ?? Infinity,
      node: invoke.node,
      servedBy: undefined,
    };
  });
  const lines = Int32Array.from(events, ({ index }) => index + 1);
  return { columns: columnsOf(operations), lines };
}

/** Returns the name of the version that a read returned; undefined if it may be one of several. */
function findSource(
  value: Json,
  reader: RecordedTransaction,
  versions: readonly Version[],
): Json | undefined {
  // The versions are in the order of their invocations, and two candidates settle the question.
  const [first, second] = versions
    .slice(0, 2)
    .filter(({ writer }) => writer.invoke.index < (reader.end?.index ?? Infinity));
  if (value === null) return first === undefined ? null : undefined;
  return second === undefined ? value : undefined;
}
