import { NEVER } from '../../history/table.ts';
import { MinimumTree } from './minimum-tree.ts';
import { NONE } from '../numbering.ts';
import type { Pairs } from './pairs.ts';
import type { Slice } from '../run.ts';
import { SpanTree } from './span-tree.ts';

/*
 * Decides stacks of unique values by removing values one after the other (after Lee & Mathur, arXiv
 * 2410.04581; the proof is our own).
 *
 * Points, *certainly inside* and *open* mean the same as in `empties.ts`. The claim proven there is
 * used here: if a legal order exists, then there is one in which the stack is empty at given open
 * points.
 *
 * All values here are *critical*: each is certainly inside at some point, so putReturn <
 * takeInvoke. A value is *loose* if the interval of its put contains a point at which no *other*
 * value is certainly inside, and so does the interval of its take, if it has one.
 *
 * Claim 1: if v is loose, the history is linearizable iff it is linearizable without v. Leaving out
 * v keeps an order legal. For the other direction, let p and q be such points of its put and its
 * take; p < q, because v is critical. Both are open without v, so without v there is a legal order
 * in which the stack is empty at p and at q. Put v at p and take it at q. Between them v lies at
 * the bottom, which disturbs nobody, since everything above it is gone again by q. (Without a take
 * it stays at the bottom for good.) This respects real time: the operations placed before p were
 * invoked before p, and those placed after p return after p, as shown in `empties.ts`. The same
 * holds for q.
 *
 * Claim 2: if a history with at least one value has a legal order, some value is loose: the one
 * that is put first. No other value is inside when it is put, nor when it is taken, if ever. So no
 * other value is certainly inside at these moments.
 *
 * So remove loose values, in any order, until none is left or none of those left is loose. In the
 * second case the remaining values are not linearizable by claim 2, so by claim 1 the whole history
 * is not.
 *
 * Removing values only reduces how many are certainly inside at a point, so each point opens once.
 * When it does, every operation whose interval contains it has found its point. (A value is never
 * certainly inside during its own operations.) A value is loose, and is removed, when all its
 * operations have found a point. This takes O(n log n).
 */

/** The values that were removed from a stack, and those that could not be. */
export interface Peeled {
  /** The removed values, in the order of their removal. */
  readonly values: Int32Array;
  /** For each removed value: the points at which its put and its take happen. */
  readonly putPoint: Int32Array;
  readonly takePoint: Int32Array;
  /** The values that could not be removed, ascending. Their history is not linearizable. */
  readonly stuck: Int32Array;
}

/** How many values to remove before the caller may do other things. */
const SLICE = 4_096;

/**
 * Removes values from a stack one by one, as long as there are any whose put and take no other
 * value prevents. Only looks at the chosen values, each of which must be certainly inside at some
 * point.
 */
export function* peel(pairs: Pairs, chosen: Int32Array): Generator<Slice, Peeled> {
  const events = localEvents(pairs, chosen);
  const { rankOf, valueAt, endOf } = events;
  const cover = new MinimumTree(events.inside);
  const spans = new SpanTree(endOf);
  const left = new Uint8Array(pairs.size);
  for (let i = 0; i < chosen.length; i++) {
    const value = chosen[i] as number;
    left[value] = pairs.takeRow[value] === NONE ? 1 : 2;
  }
  const putPoint = new Int32Array(pairs.size);
  const takePoint = new Int32Array(pairs.size);
  const values = new Int32Array(chosen.length);
  let peeled = 0;
  let pause = SLICE;
  while (cover.least === 0) {
    const point = cover.indexOfLeast();
    cover.takeOut(point);
    for (;;) {
      const begin = spans.takeCovering(point);
      if (begin === NONE) break;
      const value = valueAt[begin] as number;
      const isPut = (events.putReturn[value] as number) > begin;
      if (isPut) putPoint[value] = rankOf[point] as number;
      else takePoint[value] = rankOf[point] as number;
      left[value] = (left[value] as number) - 1;
      if (left[value] !== 0) continue;
      values[peeled++] = value;
      cover.add(events.putReturn[value] as number, events.takeInvoke[value] as number, -1);
    }
    if (peeled >= pause) {
      pause = peeled + SLICE;
      yield 'running';
    }
  }
  const stuck = chosen.filter((value) => left[value] !== 0);
  return { values: values.subarray(0, peeled), putPoint, takePoint, stuck };
}

/** The events of the chosen values, renumbered. Point i lies right after event i. */
interface LocalEvents {
  readonly count: number;
  /** For each event: its rank in the whole history. */
  readonly rankOf: Int32Array;
  readonly valueAt: Int32Array;
  /** For each invocation: the event that ends it, or `count` without any. 0 for completions. */
  readonly endOf: Int32Array;
  /** For each point: how many values are certainly in the stack. */
  readonly inside: Int32Array;
  /** For each value: it is certainly in the stack from `putReturn` to before `takeInvoke`. */
  readonly putReturn: Int32Array;
  readonly takeInvoke: Int32Array;
}

function localEvents(pairs: Pairs, chosen: Int32Array): LocalEvents {
  const { putInvoke, putReturn, takeInvoke, takeReturn, table } = pairs;
  const ranks = table.events.length;
  const owner = new Int32Array(ranks).fill(NONE);
  let count = 0;
  const own = (rank: number, value: number): void => {
    if (rank === NEVER) return;
    owner[rank] = value;
    count++;
  };
  for (let i = 0; i < chosen.length; i++) {
    const value = chosen[i] as number;
    own(putInvoke[value] as number, value);
    own(putReturn[value] as number, value);
    own(takeInvoke[value] as number, value);
    own(takeReturn[value] as number, value);
  }
  const rankOf = new Int32Array(count);
  const valueAt = new Int32Array(count);
  const endOf = new Int32Array(count);
  const inside = new Int32Array(count);
  const begin = new Int32Array(pairs.size);
  const local = { putReturn: new Int32Array(pairs.size), takeInvoke: new Int32Array(pairs.size) };
  let at = 0;
  let insideNow = 0;
  for (let rank = 0; rank < ranks; rank++) {
    const value = owner[rank] as number;
    if (value === NONE) continue;
    rankOf[at] = rank;
    valueAt[at] = value;
    if (rank === putInvoke[value]) begin[value] = at;
    else if (rank === putReturn[value]) {
      endOf[begin[value] as number] = at;
      local.putReturn[value] = at;
      local.takeInvoke[value] = count;
      insideNow++;
    } else if (rank === takeInvoke[value]) {
      begin[value] = at;
      endOf[at] = count;
      local.takeInvoke[value] = at;
      insideNow--;
    } else endOf[begin[value] as number] = at;
    inside[at++] = insideNow;
  }
  return { count, rankOf, valueAt, endOf, inside, ...local };
}
