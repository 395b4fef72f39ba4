import { defined } from '../assert.ts';
import { asObjectOrEmpty } from '../history/json.ts';
import type { RuleViolation } from '../models/kubernetes/violation.ts';
import { extractObservations, findDeletedVersion } from '../models/kubernetes/facts.ts';
import { kubernetes } from '../models/kubernetes/index.ts';
import {
  findRuleViolations,
  LinearizedOperationLog,
  type TimedOperationFacts,
} from '../models/kubernetes/ledger.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import type { Slice } from './run.ts';
import { decideBySearch } from './wgl/search.ts';
import { unknownDecision, refutationFromConflict } from './wgl/slots.ts';

/** The number of operations between two deadline checks. */
const OPERATIONS_PER_DEADLINE_CHECK = 64;

/**
 * Decides histories of the `kubernetes` model in quadratic time. Responses carry revisions, which
 * determine a candidate order. If the model rejects that order, a violated rule refutes all other
 * orders too. In the rare case that no rule is violated, the general search decides.
 */
export const revisionsEngine: Engine = {
  name: 'revisions',
  prepare: (table, model) =>
    model === kubernetes ? (budget) => decideByRevisionRules(table, budget) : undefined,
};

function* decideByRevisionRules(table: Table, budget: Budget): Generator<Slice, Decision> {
  const all = table.operations().map(extractObservations);
  const rowOf = ({ call }: TimedOperationFacts): number =>
    defined(table.rowOf(call.id), 'an operation id is missing from the operation table');
  let steps = 0;
  function* isOutOfTime(): Generator<Slice, boolean> {
    if (++steps % OPERATIONS_PER_DEADLINE_CHECK !== 0) return false;
    yield 'running';
    return budget.now() >= budget.deadlineNs;
  }

  const order = sortByRevision(table, all);
  const ledger = new LinearizedOperationLog();
  for (const one of order) {
    if (ledger.findViolation(one) !== undefined) break;
    ledger.add(one);
    if (yield* isOutOfTime()) return unknownDecision('time');
  }
  if (ledger.entries.length === all.length) {
    const needed = order.filter((one) => one.call.outcome === 'ok' || ledger.causes.used.has(one));
    return { type: 'linearizable', order: Int32Array.from(needed, rowOf) };
  }
  for (const breach of findRuleViolations(all, all)) {
    if (breach !== undefined)
      return refutationFromConflict(table, collectConflictingOps(breach, all).map(rowOf));
    if (yield* isOutOfTime()) return unknownDecision('time');
  }
  return yield* decideBySearch(table, kubernetes, budget);
}

/**
 * Orders operations by revision. Within a revision, its write comes first. Operations that may
 * explain a change are then ordered by invocation, and all others by completion.
 *
 * SAFETY: the order respects real time regardless of the responses, because no operation is sorted
 * under a lower revision than an operation that completed before its invocation.
 */
function sortByRevision(
  table: Table,
  all: readonly TimedOperationFacts[],
): readonly TimedOperationFacts[] {
  const sortKeys = all.map((one) => ({
    one,
    revision: one.revision ?? placeDeletion(one, all),
    rank: 0,
  }));
  let newest = 0;
  for (const [rank, event] of table.events.entries()) {
    const sortKey = defined(sortKeys[event >>> 1], 'an event refers to a missing operation');
    const { call, write, mayLag } = sortKey.one;
    if ((event & 1) === 0) {
      sortKey.rank = write !== undefined && sortKey.revision > newest ? -1 : rank;
      sortKey.revision = Math.max(sortKey.revision, newest);
      continue;
    }
    newest = Math.max(newest, sortKey.revision);
    if (mayLag) sortKey.revision = newest;
    if (write === undefined && call.f !== 'revoke') sortKey.rank = rank;
  }
  return sortKeys
    .toSorted((a, b) => a.revision - b.revision || a.rank - b.rank)
    .map(({ one }) => one);
}

/** Places a deletion without a revision just after the last list that shows the deleted version. */
function placeDeletion(one: TimedOperationFacts, all: readonly TimedOperationFacts[]): number {
  const lists = all.filter(
    (list) => list.call.invoke < one.call.return && findDeletedVersion(list, one),
  );
  return lists.reduce((latest, { revision = 0 }) => Math.max(latest, revision + 0.5), 0);
}

/**
 * Returns the operations that violate a rule, and those that could excuse the violation if their
 * outcomes were unknown.
 */
function collectConflictingOps(
  { statements, unexplained }: RuleViolation,
  all: readonly TimedOperationFacts[],
): readonly TimedOperationFacts[] {
  const involved = new Set(statements.map(([operation]) => operation));
  const named = all.filter((one) => involved.has(one));
  if (unexplained === undefined) return named;
  const end = named.reduce((latest, { call }) => Math.max(latest, call.return), 0);
  const related = all.filter(
    ({ call: { f, input, outcome, invoke } }) =>
      outcome === 'ok' &&
      invoke < end &&
      (f === 'revoke' || asObjectOrEmpty(input)['name'] === unexplained.name),
  );
  return [...new Set([...named, ...related])];
}
