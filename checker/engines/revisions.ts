import { defined } from '../assert.ts';
import { fieldsOf } from '../history/json.ts';
import type { Breach } from '../models/kubernetes/breach.ts';
import { factsOf } from '../models/kubernetes/facts.ts';
import { kubernetes } from '../models/kubernetes/index.ts';
import { breachesOf, Ledger, type Recorded } from '../models/kubernetes/ledger.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import type { Slice } from './run.ts';
import { wgl } from './wgl/search.ts';
import { gaveUp, refutedBy } from './wgl/slots.ts';

/** The number of operations between two deadline checks. */
const SLICE = 64;

/**
 * Decides histories of the `kubernetes` model in quadratic time. Responses carry revisions, which
 * determine a candidate order. If the model rejects that order, a violated rule refutes all other
 * orders too. In the rare case that no rule is violated, the general search decides.
 */
export const revisions: Engine = {
  name: 'revisions',
  prepare: (table, model) => (model === kubernetes ? (budget) => decide(table, budget) : undefined),
};

function* decide(table: Table, budget: Budget): Generator<Slice, Decision> {
  const all = table.operations().map(factsOf);
  const rowOf = ({ call }: Recorded): number =>
    defined(table.rowOf(call.id), 'the row of an operation');
  let steps = 0;
  function* isOutOfTime(): Generator<Slice, boolean> {
    if (++steps % SLICE !== 0) return false;
    yield 'running';
    return budget.now() >= budget.deadlineNs;
  }

  const order = byRevision(table, all);
  const ledger = new Ledger();
  for (const one of order) {
    if (ledger.check(one) !== undefined) break;
    ledger.add(one);
    if (yield* isOutOfTime()) return gaveUp('time');
  }
  if (ledger.entries.length === all.length) {
    const needed = order.filter((one) => one.call.outcome === 'ok' || ledger.causes.used.has(one));
    return { type: 'linearizable', order: Int32Array.from(needed, rowOf) };
  }
  for (const breach of breachesOf(all, all)) {
    if (breach !== undefined) return refutedBy(table, conflictOf(breach, all).map(rowOf));
    if (yield* isOutOfTime()) return gaveUp('time');
  }
  return yield* defined(
    wgl.prepare(table, kubernetes),
    'the general search, which supports every history',
  )(budget);
}

/**
 * Orders operations by revision. Within a revision, its write comes first. Operations that may
 * explain a change are then ordered by invocation, and all others by completion.
 *
 * SAFETY: the order respects real time regardless of the responses, because no operation is sorted
 * under a lower revision than an operation that completed before its invocation.
 */
function byRevision(table: Table, all: readonly Recorded[]): readonly Recorded[] {
  const places = all.map((one) => ({ one, revision: one.revision ?? 0, rank: 0 }));
  let newest = 0;
  for (const [rank, event] of table.events.entries()) {
    const place = defined(places[event >>> 1], 'the row of an event');
    const { call, write, watch } = place.one;
    if ((event & 1) === 0) {
      place.rank = write !== undefined && place.revision > newest ? -1 : rank;
      place.revision = Math.max(place.revision, newest);
      continue;
    }
    newest = Math.max(newest, place.revision);
    if (watch !== undefined) place.revision = newest;
    if (write === undefined && call.f !== 'revoke') place.rank = rank;
  }
  return places
    .toSorted((a, b) => a.revision - b.revision || a.rank - b.rank)
    .map(({ one }) => one);
}

/**
 * Returns the operations that violate a rule, and those that could excuse the violation if their
 * outcomes were unknown.
 */
function conflictOf(
  { statements, unexplained }: Breach,
  all: readonly Recorded[],
): readonly Recorded[] {
  const speakers = new Set(statements.map(([who]) => who));
  const named = all.filter((one) => speakers.has(one));
  if (unexplained === undefined) return named;
  const end = named.reduce((latest, { call }) => Math.max(latest, call.return), 0);
  const related = all.filter(
    ({ call: { f, input, outcome, invoke } }) =>
      outcome === 'ok' &&
      invoke < end &&
      (f === 'revoke' || fieldsOf(input)['name'] === unexplained.name),
  );
  return [...new Set([...named, ...related])];
}
