import { NEVER, type Table } from '../history/table.ts';
import { walkStateChain, type KnownStateSequence } from './chain.ts';
import type { Decision, Engine } from './decision.ts';
import { NONE } from './numbering.ts';
import { unknownDecision, fitsMemoryBudget, refutationFromConflict } from './wgl/slots.ts';

/** The class of mutations whose result does not reveal their position in the order. */
const UNKNOWN_ORDER_ADD_CLASS = 0;

/**
 * Decides counter histories in linear time if overlapping adds always add the same amount. This
 * covers counters whose adds are all equal or never overlap. If the history has `incr` operations,
 * which return the new sum, all adds and incrs must have the same amount.
 *
 * If two adds have different amounts, one returned before the other was invoked, and every legal
 * order preserves that. So the invocations alone determine the sequence of amounts. A crashed add
 * overlaps every later add, so they all have the same amount, and the sequence is the same whether
 * or not the crashed add took effect. The possible sums thus form a chain, and `walkStateChain` decides
 * the history.
 *
 * The result of a completed incr identifies its step, because equal amounts never lead to the same
 * sum twice. That incr and its step get a class of their own. Adds and crashed incrs take the other
 * steps. An incr cannot be linearized if no step leads to its result, or if another incr returned
 * the same result.
 *
 * No cheap condition decides all other counter histories: finding which of several pending adds a
 * read has seen is already a subset sum problem.
 */
export const counterEngine: Engine = {
  name: 'counter',
  prepare(table, model) {
    if (model.structure !== 'counter' && model.structure !== 'grow-counter') return undefined;
    const amounts = collectIncrements(table);
    const returnsSum = table.columns.f.includes(table.columns.functions.indexOf('incr'));
    if (!(returnsSum ? areNonzeroAmountsEqual(amounts) : areOverlappingAddsEqual(table, amounts)))
      return undefined;
    return function* (budget): Generator<'running', Decision> {
      if (!fitsMemoryBudget(table, budget)) return unknownDecision('memory');
      const chain = returnsSum
        ? buildSumChainWithIncr(table, amounts)
        : buildSumChain(table, amounts);
      if ('conflict' in chain) return refutationFromConflict(table, chain.conflict);
      return yield* walkStateChain(table, chain, budget, (rank, position) =>
        returnsSum ? findRefutingRank(table, chain, rank, position) : rank,
      );
    };
  },
};

/** Returns the amount that each operation adds, which is 0 for a read. */
function collectIncrements(table: Table): Float64Array {
  const { columns, size } = table;
  const read = columns.functions.indexOf('read');
  const amounts = new Float64Array(size);
  for (let row = 0; row < size; row++) {
    if (columns.f[row] !== read)
      amounts[row] = Number(columns.values.value(columns.input[row] as number));
  }
  return amounts;
}

function areNonzeroAmountsEqual(amounts: Float64Array): boolean {
  const size = amounts.find((amount) => amount !== 0);
  return amounts.every((amount) => amount === 0 || amount === size);
}

function areOverlappingAddsEqual(table: Table, amounts: Float64Array): boolean {
  let pending = 0;
  let size = 0;
  for (const event of table.events) {
    const amount = amounts[event >>> 1] as number;
    if (amount === 0) continue;
    if ((event & 1) === 1) {
      pending--;
    } else {
      if (pending > 0 && amount !== size) return false;
      size = amount;
      pending++;
    }
  }
  return true;
}

function buildSumChain(table: Table, amounts: Float64Array): KnownStateSequence {
  const { columns, size } = table;
  const classes = new Map<number, number>();
  const classOf = new Int32Array(size).fill(NONE);
  const expectedState = new Float64Array(size).fill(NaN);
  const steps: number[] = [];
  const sums = [0];
  const add = columns.functions.indexOf('add');
  for (let row = 0; row < size; row++) {
    const amount = amounts[row] as number;
    if (amount !== 0) {
      const mutationClass = classes.get(amount) ?? classes.size;
      classes.set(amount, mutationClass);
      classOf[row] = mutationClass;
      steps.push(mutationClass);
      sums.push((sums.at(-1) ?? 0) + amount);
    } else if (columns.f[row] !== add && table.return[row] !== NEVER) {
      expectedState[row] = Number(columns.values.value(columns.output[row] as number));
    }
  }
  return {
    classOf,
    classes: classes.size,
    steps: Int32Array.from(steps),
    stateAfter: Float64Array.from(sums),
    expectedState,
  };
}

/**
 * Builds the chain of sums for a history with `incr` operations and equal amounts. Returns a
 * conflict instead if an incr returned an impossible or duplicate result.
 */
function buildSumChainWithIncr(
  table: Table,
  amounts: Float64Array,
): KnownStateSequence | { readonly conflict: readonly number[] } {
  const { columns, size: rows } = table;
  const size = amounts.find((amount) => amount !== 0) ?? 0;
  const stepCount = amounts.reduce((count, amount) => count + (amount === 0 ? 0 : 1), 0);
  const classOf = new Int32Array(rows).fill(NONE);
  const expectedState = new Float64Array(rows).fill(NaN);
  const steps = new Int32Array(stepCount).fill(UNKNOWN_ORDER_ADD_CLASS);
  /** The row of the `incr` that returned each sum. */
  const incrOfSum = new Int32Array(stepCount).fill(NONE);
  const add = columns.functions.indexOf('add');
  let classes = 1;
  for (let row = 0; row < rows; row++) {
    const returnsSum = columns.f[row] !== add && table.return[row] !== NEVER;
    const returnedSum = returnsSum
      ? Number(columns.values.value(columns.output[row] as number))
      : NaN;
    if (amounts[row] === 0) {
      expectedState[row] = returnedSum;
      continue;
    }
    classOf[row] = returnsSum ? classes++ : UNKNOWN_ORDER_ADD_CLASS;
    if (!returnsSum) continue;
    const step = returnedSum / size - 1;
    const other = incrOfSum[step];
    if (other === undefined) return { conflict: [row] };
    if (other !== NONE) return { conflict: [other, row] };
    incrOfSum[step] = row;
    steps[step] = classOf[row] as number;
  }
  const stateAfter = Float64Array.from({ length: stepCount + 1 }, (_, step) => step * size);
  return { classOf, classes, steps, stateAfter, expectedState };
}

/**
 * Returns a rank by which a history with `incr` is certainly not linearizable. The walk used the
 * results of incrs that returned only after it got stuck: those pending at that point, and those
 * that took one of the steps so far. The prefix in which they have all returned is refuted. All
 * other incrs were invoked later and cannot help.
 */
function findRefutingRank(
  table: Table,
  { classOf, steps }: KnownStateSequence,
  rank: number,
  position: number,
): number {
  const isNeeded = new Set(steps.subarray(0, position + 1));
  let byRank = rank;
  for (let row = 0; row < table.size; row++) {
    const returned = table.return[row] as number;
    const mutationClass = classOf[row] as number;
    if (returned === NEVER || mutationClass <= UNKNOWN_ORDER_ADD_CLASS) continue;
    const isPending = (table.invoke[row] as number) < rank;
    if (isPending || isNeeded.has(mutationClass)) byRank = Math.max(byRank, returned);
  }
  return byRank;
}
