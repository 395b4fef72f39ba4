import type { KnownStateCut } from './configurations.ts';
import { isBlindWrite } from './state-graph.ts';
import { isArray, sameJson } from '../history/json.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { QUEUE_AND_STACK_FUNCTIONS } from './relevance.ts';
import { Cursor, pickColumns, Table } from '../history/table.ts';
import { beginParts, operationsOf } from '../initial-state/prepend-setup.ts';
import { toSequentialSetupSteps, type FirstOperation } from '../initial-state/setup.ts';

/** The suffix of a history after a cut: a point where the state of the object is certain. */
export interface HistoryAfterCut {
  /**
   * The operations after the cut, preceded by synthetic operations that establish the state at the
   * cut unless it is the initial state.
   */
  readonly table: Table;
  /** The ids of the synthetic operations. Only these ids are negative. */
  readonly syntheticIds: ReadonlySet<number>;
  /**
   * Returns true if a row's outcome must be treated as unknown, because the operation completed too
   * late or may have taken effect before the cut.
   */
  readonly isWeak: (row: number) => boolean;
}

/**
 * Returns the history after a cut, preceded by synthetic operations that establish the state at the
 * cut. If the whole history is linearizable, so is this suffix: by the definition of a cut, every
 * legal order has reached that state there, with the open operations still to come. Operations that
 * may have taken effect before the cut get an unknown outcome.
 *
 * @param last - the rank of the last event to include
 * @returns undefined if no short sequence of operations is known to reach that state
 */
export function suffixAfterCut(
  cut: KnownStateCut,
  table: Table,
  model: Model,
  last: number,
): HistoryAfterCut | undefined {
  const synthetic = synthesizeSetupOps(cut, table, model);
  if (synthetic === undefined) return undefined;
  return buildHistoryAfterCut(cut, table, last, { synthetic, weakRows: new Set(cut.maybe) });
}

/**
 * Like `suffixAfterCut`, but with one synthetic write that lasts until the cut and so overlaps all
 * operations pending there. The result is stronger, because blind writes that may have taken effect
 * before the cut keep their outcomes: such a write precedes the synthetic write, which overwrites
 * it, if it took effect before the cut, and follows it otherwise.
 *
 * @returns undefined if the construction is impossible or no stronger than `suffixAfterCut`
 */
export function suffixWithOverlappingWrite(
  cut: KnownStateCut,
  table: Table,
  model: Model,
  last: number,
): HistoryAfterCut | undefined {
  const write = model.assign?.(cut.state);
  const event = table.events[cut.rank - 1] ?? 0;
  // The last operation to complete before the cut is omitted, so its position can be reused.
  if (write === undefined || (event & 1) === 0) return undefined;
  const until = table.columns.return[event >>> 1] as number;
  const cursor = new Cursor(table.columns);
  const others = new Set(cut.maybe.filter((row) => !isBlindWrite(cursor.at(row), model)));
  if (cut.maybe.every((row) => others.has(row) || !table.isCompleted(row))) return undefined;
  const synthetic = [{ ...write, output: write.input }];
  return buildHistoryAfterCut(cut, table, last, { synthetic, weakRows: others, until });
}

interface HistoryAfterCutOptions {
  readonly synthetic: readonly FirstOperation[];
  readonly weakRows: ReadonlySet<number>;
  /** The completion position of the last synthetic operation. By default it precedes all others. */
  readonly until?: number;
}

function buildHistoryAfterCut(
  cut: KnownStateCut,
  table: Table,
  last: number,
  { synthetic, weakRows, until }: HistoryAfterCutOptions,
): HistoryAfterCut {
  const rows = [...cut.open, ...cut.maybe];
  for (let rank = cut.rank; rank <= last; rank++) {
    const event = table.events[rank] as number;
    if ((event & 1) === 0) rows.push(event >>> 1);
  }
  rows.sort((a, b) => a - b);
  const weak = Uint8Array.from({ length: synthetic.length + rows.length }, (_, i) => {
    const row = rows[i - synthetic.length];
    return row !== undefined && (weakRows.has(row) || (table.return[row] as number) > last) ? 1 : 0;
  });
  const picked = pickColumns(table.columns, rows);
  const start = { key: table.key, invokeTime: eventTimeAtRank(table, cut.rank - 1) };
  // The setup of an initial state may already occupy negative positions.
  const shift = Math.min(picked.invoke[0] ?? 0, 0);
  const first = operationsOf(toSequentialSetupSteps(synthetic), start).map((each) => ({
    ...each,
    invoke: each.invoke + shift,
    return: each.return + shift,
  }));
  const starts = Int32Array.of(0, picked.size);
  const { columns } = beginParts({ columns: picked, starts }, [{ part: 0, first }]);
  if (until !== undefined) columns.return[synthetic.length - 1] = until;
  const rest = new Table(columns);
  const syntheticIds = new Set(synthetic.map((_, i) => rest.id(i)));
  return { table: rest, syntheticIds, isWeak: (row) => weak[row] === 1 };
}

/** The number of events before a cut that are searched for an operation that produces its state. */
const SETUP_LOOKBACK_EVENTS_MAX = 64;
/** The maximum number of container elements that are restored by synthetic insertions. */
const SETUP_INSERTIONS_MAX = 100;

/**
 * Returns operations that lead from the initial state to the state at the cut: the model's own
 * assignment, or one insertion per container element, or a copy of one of the last operations
 * before the cut, such as the `acquire` of a lock.
 */
function synthesizeSetupOps(
  cut: KnownStateCut,
  table: Table,
  model: Model,
): readonly FirstOperation[] | undefined {
  const { state } = cut;
  if (sameJson(state, model.initial)) return [];
  const write = model.assign?.(state);
  if (write !== undefined) return [{ ...write, output: write.input }];
  const put = QUEUE_AND_STACK_FUNCTIONS[model.structure ?? '']?.put;
  if (put !== undefined && isArray(state)) {
    const synthetic = state.map((input) => ({ f: put, input, output: input }));
    return synthetic.length <= SETUP_INSERTIONS_MAX ? synthetic : undefined;
  }
  const cursor = new Cursor(table.columns);
  for (let rank = cut.rank - 1; rank >= Math.max(0, cut.rank - SETUP_LOOKBACK_EVENTS_MAX); rank--) {
    const event = table.events[rank] as number;
    if ((event & 1) === 0) continue;
    const operation = cursor.at(event >>> 1);
    const reached = model.step(model.initial, operation);
    if (reached === REJECTED || !sameJson(reached, cut.state)) continue;
    if (model.isReadOnly(operation)) continue;
    const { f, input, output, process } = operation;
    return [{ f, input, output, process }];
  }
  return undefined;
}

function eventTimeAtRank(table: Table, rank: number): number {
  const event = table.events[Math.max(rank, 0)] as number;
  const { invokeTime, returnTime } = table.columns;
  return ((event & 1) === 1 ? returnTime : invokeTime)[event >>> 1] as number;
}
