import { buildGraph, buildSnapshotGraph } from '../graph.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import type { SearchStepBudget } from './order-writes.ts';
import type { WriteOrderProblem } from './problem.ts';
import { Reachability } from './reachability.ts';

/** The limits of the estimate, which needs quadratic memory: up to about 200 MB. */
const [CLOSURE_BITS_MAX, WRITE_PAIRS_MAX] = [2 ** 29, 500_000];
/** Each round decides one in this many open pairs, and then propagates the consequences. */
const OPEN_PAIRS_PER_GUESS = 200;

interface FinalWriteWithReaders {
  readonly writer: number;
  readonly readers: readonly number[];
}

type WritePair = readonly [first: FinalWriteWithReaders, second: FinalWriteWithReaders];

/**
 * Estimates the times of the transactions from their dependencies alone, for a history whose own
 * order says little. The result only guides a search, so a wrong estimate cannot change a verdict.
 *
 * If one order of two writes closes a cycle, the other order is forced, and may force further ones
 * (Tan et al. 2020, Cobra, section 3.3). When no order is forced, the estimate decides the pairs
 * whose positions in the graph differ most. It never reverses a decision.
 *
 * @returns undefined if the problem is too large
 */
export function* estimateTransactionTimes(
  { edges, writes, groups }: WriteOrderProblem,
  { edges: kinds, usesSnapshots }: { readonly edges: number; readonly usesSnapshots: boolean },
  { meter, stepsMax }: SearchStepBudget,
): Task<Pick<WriteOrderProblem, 'invoke' | 'complete'> | undefined> {
  const shift = Number(usesSnapshots);
  const nodes = edges.transactions << shift;
  let pairCount = 0;
  for (let key = 0; key < groups.count; key++)
    pairCount += (groups.lengthOf(key) * (groups.lengthOf(key) - 1)) / 2;
  if (nodes * (edges.size << shift) > CLOSURE_BITS_MAX || pairCount > WRITE_PAIRS_MAX)
    return undefined;
  const graph = yield* (usesSnapshots ? buildSnapshotGraph : buildGraph)(edges, kinds, meter);
  const closure = yield* Reachability.build(graph, nodes, meter);
  const orderer = new WritePairOrderer(closure, shift);

  let open: WritePair[] = [];
  for (let key = 0; key < groups.count; key++) {
    const group = groups.list(key).map((write) => ({
      writer: writes.writer[write] as number,
      readers: writes.readers.list(write),
    }));
    for (const [i, second] of group.entries()) {
      for (const first of group.slice(0, i)) {
        // In a serial order, two writes that nobody read may take effect in either order.
        if (usesSnapshots || first.readers.length + second.readers.length > 0)
          open.push([first, second]);
      }
      if (meter.chargeSteps(HEAVY_STEP_COST * i)) yield;
    }
  }
  while (open.length > 0 && meter.steps < stepsMax) {
    const rated: { readonly pair: WritePair; readonly preference: number }[] = [];
    for (const pair of open) {
      if (!orderer.addForcedOrder(pair)) rated.push({ pair, preference: orderer.rate(pair) });
      if (meter.chargeSteps(HEAVY_STEP_COST + pair[0].readers.length + pair[1].readers.length))
        yield;
    }
    const guesses = Math.ceil(open.length / OPEN_PAIRS_PER_GUESS);
    const isSettled = open.length - rated.length < guesses;
    const sorted = isSettled
      ? yield* meter.sort(rated, (a, b) => Math.abs(b.preference) - Math.abs(a.preference))
      : rated;
    for (const { pair, preference } of isSettled ? sorted.splice(0, guesses) : []) {
      if (!orderer.addForcedOrder(pair))
        orderer.addOrder(preference > 0 ? pair : [pair[1], pair[0]]);
      if (meter.chargeSteps(1)) yield;
    }
    open = sorted.map(({ pair }) => pair);
  }
  // A node has more ancestors than each of its ancestors, so these numbers respect every edge.
  const timesOf = (offset: number): Int32Array =>
    Int32Array.from({ length: edges.transactions }, (_, transaction) =>
      closure.countAncestors((transaction << shift) + offset),
    );
  return { invoke: timesOf(0), complete: timesOf(shift) };
}

/** Adds orders of writes to a closure. With a `shift` of 1, a start and a commit are two nodes. */
class WritePairOrderer {
  readonly #closure: Reachability;
  readonly #shift: number;

  constructor(closure: Reachability, shift: number) {
    this.#closure = closure;
    this.#shift = shift;
  }

  /** Returns true if at most one order of the pair is possible, and adds that order. */
  addForcedOrder([a, b]: WritePair): boolean {
    const [allowsForward, allowsBackward] = [this.#allowsOrder(a, b), this.#allowsOrder(b, a)];
    if (allowsForward !== allowsBackward) this.addOrder(allowsForward ? [a, b] : [b, a]);
    return !allowsForward || !allowsBackward;
  }

  addOrder([first, { writer }]: WritePair): void {
    this.#closure.addEdge(this.#commitOf(first.writer), writer << this.#shift);
    for (const reader of first.readers)
      this.#closure.addEdge(reader << this.#shift, this.#commitOf(writer));
  }

  /** Returns a positive number if the given order of the pair is the likelier one. */
  rate([a, b]: WritePair): number {
    return this.#measureOverlap(b, a) - this.#measureOverlap(a, b);
  }

  #allowsOrder(first: FinalWriteWithReaders, { writer }: FinalWriteWithReaders): boolean {
    const commit = this.#commitOf(writer);
    return (
      !this.#closure.hasPath(writer << this.#shift, this.#commitOf(first.writer)) &&
      !first.readers.some((reader) => this.#closure.hasPath(commit, reader << this.#shift))
    );
  }

  /** Returns how far the last use of `first` lies behind the write of `second`. */
  #measureOverlap(first: FinalWriteWithReaders, { writer }: FinalWriteWithReaders): number {
    let last = this.#positionOf(first.writer);
    for (const reader of first.readers)
      if (reader !== writer) last = Math.max(last, this.#positionOf(reader));
    return last - this.#positionOf(writer);
  }

  /** Estimates the position of a transaction in the final order, between 0 and 1. */
  #positionOf(transaction: number): number {
    const node = transaction << this.#shift;
    const before = this.#closure.countAncestors(node) + 1;
    return before / (before + this.#closure.countDescendants(node) + 1);
  }

  #commitOf(transaction: number): number {
    return (transaction << this.#shift) + this.#shift;
  }
}
