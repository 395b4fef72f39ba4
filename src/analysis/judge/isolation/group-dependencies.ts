import {
  columnsOf,
  type HistoryEvent,
  type IsolationLevel,
  type IsolationResult,
  type Json,
  type Operation,
  transactionsOf,
} from '../../../../checker/index.ts';
import { canonicalJson, impliesLevel } from '../../../../checker/internal.ts';
import { assert } from '../../../lib/assert.ts';
import { getOrCreate } from '../../../lib/get-or-create.ts';
import { isReadStep, parseSteps, type TransactionStep } from '../../anomalies/committed-writes.ts';
import type { AnalysisBudget } from '../analysis-budget.ts';
import { checkIsolationLevels } from './decide.ts';
import { mergeEpochResults } from './merge-epochs.ts';
import { type IsolationRequirement, resultFromAnomalies } from './verdict.ts';

const KEY_GROUPS_CAVEAT =
  'only dependencies within key groups were checked; they can refute an isolation level, but proving one requires the list-append workload';

/** The search for an order of the writes grows faster than the history, so only neighbours are joined. */
const JOINED_TRANSACTIONS_MAX = 1_000;

/**
 * Whether a transaction must see the earlier ones of its session, but not all that ended before it. Only
 * dependencies then show a stale read, and they may lead through several key groups.
 */
export function reliesOnSessions(level: IsolationLevel): boolean {
  return impliesLevel(level, 'read-atomic') && !impliesLevel(level, 'strong-snapshot-isolation');
}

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
 * Checks key groups against levels below strict serializability, by their dependency graphs.
 * A condition that held is a read, and a delete is a write.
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
    const sizeMax = reliesOnSessions(requirement.isolation) ? JOINED_TRANSACTIONS_MAX : 0;
    for (const transactions of joinGroups(this.#groups.values(), sizeMax)) {
      const key = transactions[0]?.invoke.key ?? '';
      if (budget.findStopReason() !== undefined) {
        merged = { ...merged, valid: 'unknown' };
        break;
      }
      const read = transactionsOf(toRegisterHistory(transactions));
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

/** Yields the transactions of consecutive groups in the order of their invocations. No group is split. */
function* joinGroups(
  groups: Iterable<readonly RecordedTransaction[]>,
  sizeMax: number,
): Generator<readonly RecordedTransaction[]> {
  let joined: readonly RecordedTransaction[] = [];
  for (const group of groups) {
    if (joined.length > 0 && joined.length + group.length > sizeMax) {
      yield joined;
      joined = [];
    }
    joined = joined.concat(group).toSorted((a, b) => a.invoke.index - b.invoke.index);
  }
  if (joined.length > 0) yield joined;
}

/** Translates key groups into transactions on registers, with unique values. */
function toRegisterHistory(
  transactions: readonly RecordedTransaction[],
): Parameters<typeof transactionsOf>[0] {
  const versions = new Map<string, Version[]>();
  const versionsOf = ({ key }: HistoryEvent, { name, value }: TransactionStep): Version[] =>
    getOrCreate(versions, `${key} ${name} ${canonicalJson(value)}`, () => []);
  const written = transactions.map((writer) =>
    parseSteps(writer.invoke.value).map((step) => {
      if (isReadStep(step)) return null;
      const [same, { value }] = [versionsOf(writer.invoke, step), step];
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
      const key = `${invoke.key ?? ''}-${asked.name}`;
      if (!isReadStep(asked)) return [['w', key, written[id]?.[i] ?? null]];
      const step = asked.type === 'if' ? asked : results?.[i];
      if (results === undefined || step?.name !== asked.name) return [];
      const source = findSource(step.value, transaction, versionsOf(invoke, step));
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
    .values()
    .filter(({ writer }) => writer.end?.applied !== false)
    .take(2)
    .filter(({ writer }) => writer.invoke.index < (reader.end?.index ?? Infinity));
  if (value === null) return first === undefined ? null : undefined;
  // A failed comparison has written nothing. If no other transaction can be the source, the read is an anomaly.
  return second === undefined ? (first?.name ?? value) : undefined;
}
