import { takeHistoryPrefix } from '../../evidence/prefix.ts';
import { Cursor, type Table } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import type { CounterFall, Decision, LegalOrder, NotLinearizable } from '../decision.ts';
import type { Slice } from '../run.ts';
import { SearchPortfolio } from '../wgl/portfolio.ts';
import type { CounterAudit } from './audit.ts';
import { DeclarationProbe } from './probe.ts';

/**
 * Uses a declared counter to show that no order gets past an obstacle.
 *
 * SAFETY: it decides only prefixes whose last completion is the only one without a legal order. So
 * the declaration has been tested on every response that the proof uses. A later response is no
 * evidence: it may follow an operation that lowers the counter, and that no search has tried yet.
 */
export class CounterRefuter {
  readonly #table: Table;
  readonly #audit: CounterAudit;
  readonly #budget: Budget;
  #search: SearchPortfolio | undefined;
  #finishedWork = 0;

  constructor(table: Table, audit: CounterAudit, budget: Budget) {
    this.#table = table;
    this.#audit = audit;
    this.#budget = budget;
  }

  /** The work so far, in the unit of `SearchPortfolio.work`. */
  get work(): number {
    return this.#finishedWork + (this.#search?.work ?? 0);
  }

  /**
   * Returns undefined if the declaration is wrong, or proves nothing here.
   *
   * @param obstacle - the rank of a completion
   * @param order - a legal order of the operations that completed earlier
   */
  *refute(obstacle: number, order: LegalOrder): Generator<Slice, NotLinearizable | undefined> {
    const [table, audit] = [this.#table, this.#audit];
    let legal = order;
    // The obstacle may be due to the response of an operation that completes later.
    for (let rank = obstacle, last = findLastPendingReturn(table, rank); rank <= last; rank++) {
      const event = table.events[rank] as number;
      if ((event & 1) === 0) continue;
      const prefix = takeHistoryPrefix(table, rank + 1, audit.model);
      const fall = findFall(table, event >>> 1, audit);
      const decided = fall === undefined ? yield* this.#decideWithCeilings(prefix) : undefined;
      if (decided?.type === 'unknown') return undefined;
      if (decided?.type === 'linearizable') {
        legal = { table: prefix, rows: decided.order };
        continue;
      }
      const accused = table.operation(event >>> 1);
      const probe = new DeclarationProbe(audit, prefix, legal, accused);
      if (!(yield* this.#runProbe(probe))) return undefined;
      // SAFETY: `seenBy` may misread a response that no tested state allows. It is trusted only if it
      // has read other responses to this call, and returns no likely error code, such as 0 or -1.
      const [seen, initial] = [audit.seenBy(accused), audit.of(audit.model.initial, accused)];
      const isTrusted =
        seen === undefined || probe.isAccepted || (probe.isListed && seen > initial);
      if (!isTrusted || audit.problem !== undefined) return undefined;
      const { table: orderTable, rows } = legal;
      const location = { byRank: rank, conflict: undefined, orderBefore: () => rows, orderTable };
      return { type: 'not-linearizable', ...location, fall };
    }
    return undefined;
  }

  *#decideWithCeilings(prefix: Table): Generator<Slice, Decision> {
    this.#search = new SearchPortfolio(prefix, this.#audit.model, this.#budget, this.#audit);
    const decided = yield* this.#search.decide();
    this.#finishedWork = this.work;
    this.#search = undefined;
    return decided;
  }

  *#runProbe(probe: DeclarationProbe): Generator<Slice, boolean> {
    const steps = probe.run();
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      this.#finishedWork += step.value;
      yield 'running';
    }
  }
}

/** Returns the last completion of the operations that are pending at a rank. */
function findLastPendingReturn(table: Table, rank: number): number {
  let last = rank;
  for (let row = 0; row < table.size && (table.invoke[row] as number) < rank; row++)
    if (table.isCompleted(row)) last = Math.max(last, table.return[row] as number);
  return last;
}

/** Finds the last operation that saw a higher counter than this row, and completed before it began. */
function findFall(table: Table, row: number, audit: CounterAudit): CounterFall | undefined {
  const cursor = new Cursor(table.columns);
  const to = audit.seenBy(cursor.at(row));
  if (to === undefined) return undefined;
  for (let rank = table.invoke[row] as number; rank >= 0; rank--) {
    const event = table.events[rank] as number;
    const from = (event & 1) === 1 ? audit.seenBy(cursor.at(event >>> 1)) : undefined;
    if (from !== undefined && from > to) return { earlier: event >>> 1, from, to };
  }
  return undefined;
}
