import { assertNever } from '../assert.ts';
import { NEVER, type Table } from '../history/table.ts';
import { walkChain, type Chain } from './chain.ts';
import type { Decision, Engine } from './decision.ts';
import { NONE } from './numbering.ts';
import { gaveUp, hasRoom, refutedBy } from './wgl/slots.ts';

/** The class of mutations whose result does not tell how many others came before them. */
const ANY = 0;

/**
 * Decides counters in linear time if any two adds that overlap add the same amount. This includes
 * counters where all adds are equal, and those where no adds overlap. If there are `incr`
 * operations, which return the new sum, then all adds and incrs must be of one amount.
 *
 * If two adds have different amounts, then one returned before the other was invoked, and every
 * legal order keeps them in that order. So the sequence of amounts is known from the invocations
 * alone. A crashed add overlaps every later one, so that all of these add the same amount as it
 * does, and the sequence stays known whether it took effect or not. So the possible sums form a
 * chain, and `walkChain` decides the history.
 *
 * A completed incr tells by its result which step it made, because no two steps lead to the same
 * sum when all amounts are equal. It gets a class of its own, and its step is of that class. Adds
 * and crashed incrs make the other steps. An incr has no place if no step leads to its result, or
 * if another incr returned the same.
 *
 * For all other counters, no cheap condition decides every history: finding out which of several
 * pending adds a read has seen is already a subset sum problem.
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

/** For each operation: the amount that it adds; 0 for reads. */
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

/** True when all operations that add something add the same amount. */
function isUniform(sizes: Float64Array): boolean {
  const size = sizes.find((its) => its !== 0);
  return sizes.every((its) => its === 0 || its === size);
}

/** True when any two adds that overlap add the same amount. */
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
 * The chain of sums for a history with `incr`, where all amounts are equal. If some incrs returned
 * impossible or repeated results, these are returned instead, as a conflict.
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
  /** For each sum: the row of the `incr` that returned it. */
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
 * The rank by which it is certain that no order exists, for a history with `incr`. The walk used
 * results of incrs that returned only after it got stuck: those that were pending then, and those
 * that made one of the steps so far. When all of these have returned, the history is refuted. All
 * others were invoked later and cannot help.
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
