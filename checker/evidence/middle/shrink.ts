import type { Slice } from '../../engines/run.ts';
import { sameJson } from '../../history/json.ts';
import type { Counterexample, CounterexampleStart, StartCase } from '../../verdict.ts';
import { SMALL_COUNTEREXAMPLE_OPS_MAX } from '../minimization.ts';
import { asOpen } from '../weakening.ts';
import type { WorkBudget } from '../work-budget.ts';
import { attempt, type DeadEnd } from './dead-end.ts';
import { listTrailRows, type Frontier, type FrontierSweep } from './frontier.ts';

/** Each doubling of the start states is as hard to read as this many more operations. */
const OPERATIONS_PER_DOUBLING = 3;
/** The share of the remaining budget for one attempt to weaken operations. */
const ATTEMPT_BUDGET_SHARE = 0.15;

/**
 * Finds a counterexample that starts at a frontier shortly before the accused operation. It weakens
 * the other operations as long as the sweep from that frontier still meets a dead end. The orders of
 * weak operations multiply, so an operation stays strong if that sweep becomes too costly.
 *
 * @param accused - the row of an operation that is pending at the dead end, or completes after it
 */
export function* shrinkFromFrontier(
  { sweep, last, recent }: DeadEnd,
  accused: number,
  effort: WorkBudget,
): Generator<Slice, Counterexample | undefined> {
  const { table } = sweep;
  const starts = recent.filter(({ rank }) => rank <= (table.invoke[accused] as number));
  const end = Math.max(last.rank, table.return[accused] as number);
  // A counterexample from the initial state can be checked without the rest of the history.
  const isShort = (table.invoke[SMALL_COUNTEREXAMPLE_OPS_MAX] ?? Infinity) > end;
  const from = isShort ? sweep.initial : chooseStart(sweep, starts);
  if (from === undefined) return undefined;
  const rows = listRemainingRows(sweep, from, end).filter((row) => table.isCompleted(row));
  return yield* new Shrinker(sweep, from, effort).shrink(rows, accused);
}

/** Prefers a late frontier with few states. */
function chooseStart(sweep: FrontierSweep, starts: readonly Frontier[]): Frontier | undefined {
  const end = starts.at(-1)?.rank ?? 0;
  let best: { readonly frontier: Frontier; readonly cost: number } | undefined;
  for (const frontier of starts.toReversed()) {
    const states = new Set(frontier.configurations.map(({ stateId }) => stateId)).size;
    const changes = listRemainingRows(sweep, frontier, end).filter((row) => isMutation(sweep, row));
    const cost = changes.length + OPERATIONS_PER_DOUBLING * Math.log2(states);
    if (best === undefined || cost < best.cost) best = { frontier, cost };
    if (changes.length > best.cost + frontier.pending.length) break;
  }
  return best?.frontier;
}

/** Returns the operations invoked before the rank `end` that can take effect after a frontier. */
function listRemainingRows({ table }: FrontierSweep, from: Frontier, end: number): number[] {
  const rows = from.pending
    .filter(({ bit, isRead }) =>
      from.configurations.some(({ used, owed }) =>
        isRead ? (owed & bit) !== 0n : (used & bit) === 0n,
      ),
    )
    .map(({ row }) => row);
  for (const event of table.events.subarray(from.rank, end))
    if ((event & 1) === 0) rows.push(event >>> 1);
  return rows;
}

function isMutation({ table, model }: FrontierSweep, row: number): boolean {
  return !model.isReadOnly(asOpen(table.operation(row)));
}

type Trial =
  /** `effective` has the rows of the operations that changed a state in some order. */
  | { readonly isRefuted: true; readonly effective: ReadonlySet<number> }
  | { readonly isRefuted: false; readonly order: readonly number[] };

class Shrinker {
  readonly #sweep: FrontierSweep;
  readonly #from: Frontier;
  readonly #effort: WorkBudget;
  #strong: readonly number[] = [];
  #effective: ReadonlySet<number> | undefined;

  constructor(sweep: FrontierSweep, from: Frontier, effort: WorkBudget) {
    this.#sweep = sweep;
    const configurations = from.configurations.map((each) => ({ ...each, trail: undefined }));
    this.#from = { ...from, configurations };
    this.#effort = effort;
  }

  /** @param rows - completed operations that refute the history from the frontier */
  *shrink(rows: readonly number[], accused: number): Generator<Slice, Counterexample> {
    const returns = this.#sweep.table.return;
    this.#strong = rows.toSorted((a, b) => (returns[b] as number) - (returns[a] as number));
    const others = this.#strong.filter((row) => row !== accused);
    const reads = others.filter((row) => !isMutation(this.#sweep, row));
    const late = reads.filter((row) => (returns[row] as number) > (returns[accused] as number));
    if ((yield* this.#weaken(reads)) !== true) yield* this.#weaken(late);
    else yield* this.#weaken(others);
    let isMinimal = true;
    for (const row of new Set([...reads, ...others])) {
      if (this.#strong.includes(row) && (yield* this.#weaken([row])) === undefined)
        isMinimal = false;
    }
    isMinimal &&= (yield* this.#tryWithout([accused]))?.isRefuted === false;
    return yield* this.#build(isMinimal);
  }

  /** Weakens the operations if the others refute the history. Undefined if that is undecided. */
  *#weaken(rows: readonly number[]): Generator<Slice, boolean | undefined> {
    const trial = yield* this.#tryWithout(rows);
    if (trial?.isRefuted !== true) return trial?.isRefuted;
    this.#strong = this.#strong.filter((row) => !rows.includes(row));
    this.#effective = trial.effective;
    return true;
  }

  *#tryWithout(rows: readonly number[]): Generator<Slice, Trial | undefined> {
    if (this.#effort.isExhausted) return undefined;
    const strong = new Set(this.#strong.filter((row) => !rows.includes(row)));
    const options = {
      end: this.#endOf([...strong]),
      effort: this.#effort.subBudget(ATTEMPT_BUDGET_SHARE),
      isWeak: (row: number) => !strong.has(row),
      effective: new Set<number>(),
    };
    const reached = yield* attempt(this.#sweep.advance(this.#from, options));
    if (reached === undefined) return undefined;
    if (reached.rank < options.end) return { isRefuted: true, effective: options.effective };
    const orders = reached.configurations.map(({ trail }) => listTrailRows(trail));
    return { isRefuted: false, order: orders.reduce((a, b) => (b.length < a.length ? b : a)) };
  }

  #endOf(strong: readonly number[]): number {
    const returns = this.#sweep.table.return;
    return Math.max(this.#from.rank, ...strong.map((row) => (returns[row] as number) + 1));
  }

  *#build(isMinimal: boolean): Generator<Slice, Counterexample> {
    const { table } = this.#sweep;
    const strong = this.#strong;
    const weak = listRemainingRows(this.#sweep, this.#from, this.#endOf(strong)).filter(
      (row) => !strong.includes(row) && isMutation(this.#sweep, row),
    );
    const effective = weak.filter((row) => this.#effective?.has(row) ?? true);
    const isScreenful = strong.length + weak.length <= SMALL_COUNTEREXAMPLE_OPS_MAX;
    const listed = new Set(isScreenful ? [...strong, ...weak] : strong);
    // The listed operations must show the minimality: each strong one needs a legal order without it.
    let isShownMinimal = isMinimal;
    for (const row of isScreenful || !isMinimal ? [] : strong) {
      const trial = yield* this.#tryWithout([row]);
      if (trial?.isRefuted === false) for (const each of trial.order) listed.add(each);
      else isShownMinimal = false;
    }
    if (listed.size > Math.max(strong.length, SMALL_COUNTEREXAMPLE_OPS_MAX)) {
      for (const row of weak) listed.delete(row);
      isShownMinimal = false;
    }
    for (const row of effective.toReversed())
      if (listed.size < SMALL_COUNTEREXAMPLE_OPS_MAX) listed.add(row);
    const operations = [...listed]
      .sort((a, b) => a - b)
      .map((row) => {
        const [recorded, isWeak] = [table.operation(row), !strong.includes(row)];
        return { operation: isWeak ? asOpen(recorded) : recorded, recorded, isWeak, isOwn: false };
      });
    const common = { isMinimal: isShownMinimal, operations };
    if (this.#from.rank === 0) return { ...common, before: { state: this.#sweep.model.initial } };
    const start = this.#describeStart(effective.filter((row) => !listed.has(row)).length);
    const before = findCertainState(start, operations);
    return { ...common, start, ...(before && { before }) };
  }

  #describeStart(unlisted: number): CounterexampleStart {
    const { table } = this.#sweep;
    const { rank, pending, configurations } = this.#from;
    const idsIn = (bits: bigint): number[] =>
      pending.filter(({ bit }) => (bits & bit) !== 0n).map(({ row }) => table.id(row));
    const cases = configurations.map(({ state, used, owed }): StartCase => ({
      state,
      pending: idsIn(owed),
      optional: idsIn(~(used | owed)),
    }));
    const event = table.events[rank - 1] as number;
    const positions = (event & 1) === 1 ? table.columns.return : table.columns.invoke;
    return { position: positions[event >>> 1] as number, cases, unlisted };
  }
}

/** Returns `Counterexample.before` if one state and the listed operations say everything. */
function findCertainState(
  { position, cases, unlisted }: CounterexampleStart,
  operations: Counterexample['operations'],
): Counterexample['before'] {
  const earlier = operations.filter(({ recorded }) => recorded.invoke <= position);
  const untouched = cases.find(({ pending, optional }) =>
    earlier.every(({ recorded: { id } }) => pending.includes(id) || optional.includes(id)),
  );
  if (untouched === undefined || unlisted > 0) return undefined;
  const { state } = untouched;
  return cases.every((each) => sameJson(each.state, state)) ? { state, position } : undefined;
}
