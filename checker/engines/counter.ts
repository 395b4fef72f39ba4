import { assertNever } from '../assert.ts';
import { NEVER, type Table } from '../history/table.ts';
import { walkChain, type Chain } from './chain.ts';
import type { Decision, Engine } from './decision.ts';
import { NONE } from './numbering.ts';
import { gaveUp, hasRoom, refutedBy } from './wgl/slots.ts';

/** The class of mutations whose result does not reveal their position in the order. */
const ANY = 0;

/**
 * Decides counter histories in linear time if overlapping adds always add the same amount. This
 * covers counters whose adds are all equal or never overlap. If the history has `incr` operations,
 * which return the new sum, all adds and incrs must have the same amount.
 *
 * If two adds have different amounts, one returned before the other was invoked, and every legal
 * order preserves that. So the invocations alone determine the sequence of amounts. A crashed add
 * overlaps every later add, so they all have the same amount, and the sequence is the same whether
 * or not the crashed add took effect. The possible sums thus form a chain, and `walkChain` decides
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
export const counter: Engine = {
  name: 'counter',
  prepare(table, model) {
    if (model.structure !== 'counter' && model.structure !== 'grow-counter') return undefined;
    const sizes = sizesOf(table);
    const isTelling = table.columns.f.includes(table.columns.functions.indexOf('incr'));
    if (!(isTelling ? isUniform(sizes) : isForced(table, sizes))) return undefined;
    return function* (budget): Generator<'running', Decision> {
      if (!hasRoom(table, budget)) return gaveUp('memory');
      const chain = isTelling ? tellingChainOf(table, sizes) : chainOf(table, sizes);
      if ('conflict' in chain) return refutedBy(table, chain.conflict);
      const walked = yield* walkChain(table, chain, budget);
      switch (walked.type) {
        case 'order':
          return { type: 'linearizable', order: walked.order };
        case 'stuck':
          return {
            type: 'not-linearizable',
            byRank: isTelling ? toldBy(table, chain, walked) : walked.rank,
            conflict: undefined,
          };
        case 'late':
          return gaveUp('time');
        default:
          return assertNever(walked);
      }
    };
  },
};

/** Returns the amount that each operation adds, which is 0 for a read. */
function sizesOf(table: Table): Float64Array {
  const { columns, size } = table;
  const read = columns.functions.indexOf('read');
  const sizes = new Float64Array(size);
  for (let row = 0; row < size; row++) {
    if (columns.f[row] !== read)
      sizes[row] = Number(columns.values.value(columns.input[row] as number));
  }
  return sizes;
}

/** Returns true if all nonzero amounts are equal. */
function isUniform(sizes: Float64Array): boolean {
  const size = sizes.find((its) => its !== 0);
  return sizes.every((its) => its === 0 || its === size);
}

/** Returns true if overlapping adds always add the same amount. */
function isForced(table: Table, sizes: Float64Array): boolean {
  let pending = 0;
  let size = 0;
  for (const event of table.events) {
    const its = sizes[event >>> 1] as number;
    if (its === 0) continue;
    if ((event & 1) === 1) {
      pending--;
    } else {
      if (pending > 0 && its !== size) return false;
      size = its;
      pending++;
    }
  }
  return true;
}

function chainOf(table: Table, sizes: Float64Array): Chain {
  const { columns, size } = table;
  const classes = new Map<number, number>();
  const classOf = new Int32Array(size).fill(NONE);
  const wants = new Float64Array(size).fill(NaN);
  const steps: number[] = [];
  const sums = [0];
  const add = columns.functions.indexOf('add');
  for (let row = 0; row < size; row++) {
    const its = sizes[row] as number;
    if (its !== 0) {
      const itsClass = classes.get(its) ?? classes.size;
      classes.set(its, itsClass);
      classOf[row] = itsClass;
      steps.push(itsClass);
      sums.push((sums.at(-1) ?? 0) + its);
    } else if (columns.f[row] !== add && table.return[row] !== NEVER) {
      wants[row] = Number(columns.values.value(columns.output[row] as number));
    }
  }
  return {
    classOf,
    classes: classes.size,
    steps: Int32Array.from(steps),
    stateAfter: Float64Array.from(sums),
    wants,
  };
}

/**
 * Builds the chain of sums for a history with `incr` operations and equal amounts. Returns a
 * conflict instead if an incr returned an impossible or duplicate result.
 */
function tellingChainOf(
  table: Table,
  sizes: Float64Array,
): Chain | { readonly conflict: readonly number[] } {
  const { columns, size: rows } = table;
  const size = sizes.find((its) => its !== 0) ?? 0;
  const stepCount = sizes.reduce((count, its) => count + (its === 0 ? 0 : 1), 0);
  const classOf = new Int32Array(rows).fill(NONE);
  const wants = new Float64Array(rows).fill(NaN);
  const steps = new Int32Array(stepCount).fill(ANY);
  /** The row of the `incr` that returned each sum. */
  const tellerOf = new Int32Array(stepCount).fill(NONE);
  const add = columns.functions.indexOf('add');
  let classes = 1;
  for (let row = 0; row < rows; row++) {
    const isTelling = columns.f[row] !== add && table.return[row] !== NEVER;
    const told = isTelling ? Number(columns.values.value(columns.output[row] as number)) : NaN;
    if (sizes[row] === 0) {
      wants[row] = told;
      continue;
    }
    classOf[row] = isTelling ? classes++ : ANY;
    if (!isTelling) continue;
    const step = told / size - 1;
    const other = tellerOf[step];
    if (other === undefined) return { conflict: [row] };
    if (other !== NONE) return { conflict: [other, row] };
    tellerOf[step] = row;
    steps[step] = classOf[row] as number;
  }
  const stateAfter = Float64Array.from({ length: stepCount + 1 }, (_, step) => step * size);
  return { classOf, classes, steps, stateAfter, wants };
}

/**
 * Returns a rank by which a history with `incr` is certainly not linearizable. The walk used the
 * results of incrs that returned only after it got stuck: those pending at that point, and those
 * that took one of the steps so far. The prefix in which they have all returned is refuted. All
 * other incrs were invoked later and cannot help.
 */
function toldBy(
  table: Table,
  { classOf, steps }: Chain,
  { rank, position }: { readonly rank: number; readonly position: number },
): number {
  const isNeeded = new Set(steps.subarray(0, position + 1));
  let byRank = rank;
  for (let row = 0; row < table.size; row++) {
    const returned = table.return[row] as number;
    const itsClass = classOf[row] as number;
    if (returned === NEVER || itsClass <= ANY) continue;
    const isUnderWay = (table.invoke[row] as number) < rank;
    if (isUnderWay || isNeeded.has(itsClass)) byRank = Math.max(byRank, returned);
  }
  return byRank;
}
