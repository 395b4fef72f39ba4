import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine, Refuted } from './decision.ts';
import { overwritesOf, type Overwrites } from './wgl/problem.ts';
import type { Slice } from './run.ts';
import { findUnexplained } from './wgl/visits.ts';
import { NONE } from './numbering.ts';
import { clustersOf, INITIAL, NOBODY, ROOT, type Clusters } from './zones-clusters.ts';

/** Marks a value while a chain of CAS is followed backwards, so that a cycle is noticed. */
const VISITED = -2;

/** Events to handle before checking the time budget again. They take some milliseconds. */
const EVENTS_PER_SLICE = 100_000;

/**
 * Decides registers in linear time if each value is written once (Gibbons & Korach 1997, extended
 * to CAS).
 *
 * It decides every history in which each observed value was written only once, counting crashed
 * writes, and the initial value was never written, and no CAS observed another value than it
 * expected. For other histories it can only refute: if the remaining operations are illegal by
 * themselves, or if there are too few writes to explain what was observed.
 */
export const zones: Engine = {
  name: 'zones',
  prepare(table, model) {
    const overwrites = overwritesOf(table, model);
    if (overwrites === undefined) return undefined;
    const initial = table.columns.values.id(model.initial);
    const clusters = clustersOf(table, overwrites, initial);
    if (clusters?.isWhole === true) return (budget) => decide(table, clusters, budget);
    const found =
      (clusters && refuteInPart(table, clusters)) ?? refuteByVisits(table, overwrites, initial);
    return found && (() => settled(found));
  },
};

/**
 * Refutes a history of which some conditions were left out. They might refute it earlier, so this
 * rank need not be the first at which it is illegal.
 */
function refuteInPart(table: Table, clusters: Clusters): Refuted | undefined {
  const pass = new Pass(table, clusters);
  const conflict = pass.advance(table.events.length);
  if (conflict === undefined) return undefined;
  return { type: 'not-linearizable', byRank: pass.rank, conflict };
}

function refuteByVisits(
  table: Table,
  overwrites: Overwrites,
  initial: number,
): Refuted | undefined {
  const unexplained = findUnexplained(table, overwrites, initial);
  if (unexplained === undefined) return undefined;
  const { rank, conflict } = unexplained;
  return { type: 'not-linearizable', byRank: rank, conflict };
}

function* settled(decision: Decision): Generator<Slice, Decision> {
  yield 'running';
  return decision;
}

function* decide(table: Table, clusters: Clusters, budget: Budget): Generator<Slice, Decision> {
  const pass = new Pass(table, clusters);
  const events = table.events.length;
  if (pass.bytes > budget.memoryBytesMax) {
    return { type: 'unknown', reason: 'memory', provenRank: 0 };
  }
  while (pass.rank < events) {
    const conflict = pass.advance(Math.min(events, pass.rank + EVENTS_PER_SLICE));
    if (conflict !== undefined) {
      const byRank = pass.rank;
      const orderBefore = (): Int32Array => {
        const again = new Pass(table, clusters);
        again.advance(byRank);
        return again.order();
      };
      return { type: 'not-linearizable', byRank, conflict, orderBefore };
    }
    if (pass.rank < events && budget.now() >= budget.deadlineNs) {
      return { type: 'unknown', reason: 'time', provenRank: pass.rank };
    }
    yield 'running';
  }
  return { type: 'linearizable', order: pass.order() };
}

/**
 * Decides every prefix of the history in one pass over the completions. In a prefix, operations
 * that complete later are still pending: such a mutation may or may not have happened, and such a
 * read is absent.
 *
 * *Needed clusters.* A completed operation needs the cluster of its value, because it proves that
 * the value was written. The one writer of that value then took effect. If it is a CAS, the value
 * that it expects was written before. So follow CAS backwards to find all needed clusters. All
 * other mutations crashed or are pending. They can be taken not to have happened: without them the
 * needed values still come and go in the same order. Some things refute at once: a needed value
 * that nobody writes, or whose write had not begun by the completion that needs it; two needed CAS
 * that expect the same value, which was the state for only one stretch of time; and a CAS that
 * leads back to itself.
 *
 * *Chains.* The needed clusters form chains: a write (or the initial value), then one CAS after the
 * other, each directly after the reads of the cluster before. A chain is needed from its root on,
 * so it only grows at its end, when a completion first needs a cluster there. Within a chain the
 * order is: writer, reads of its value in any order, next writer, and so on. Real time allows this
 * iff no operation was invoked after one with a later place had completed. Completions come in
 * order, and writers had begun when they were needed. So only one thing can go wrong: a read of `v`
 * that was invoked after the completion that first needed the next cluster. That completion is the
 * first of all operations with a later place.
 *
 * *Zones.* Let `begin` of a chain be its first completion, which is the one that first needed it.
 * Let `end` be its last invocation, among operations that completed or are needed. Chain A must
 * come before chain B iff begin(A) < end(B), and chains do not interleave. So begin(A) < end(B) and
 * begin(B) < end(A) together refute. This covers both conditions of Gibbons and Korach: if begin <
 * end (a *forward* zone), the register holds values of the chain for all of [begin, end]. Two
 * forward zones may not overlap, and a backward zone, [end, begin], may not lie inside a forward
 * one. The chain of the initial value begins before everything.
 *
 * *Enough.* Without such a pair a legal order exists: sort the chains by min(begin, end), as
 * `order` does. Let A come before B, with x in A and y in B. We show that y did not complete before
 * x was invoked. Since x ≤ end(A) and y ≥ begin(B), that could only happen if begin(B) < end(A). No
 * pair conflicts, so end(B) ≤ begin(A). Then min(B) ≤ end(B) ≤ begin(A) and min(B) ≤ begin(B) <
 * end(A), which gives min(B) ≤ min(A). That contradicts the order, as no two events have the same
 * rank.
 *
 * *In linear time.* Chains are numbered in the order of their begins. Only `end` ever grows, and
 * only that of the chain whose operation completes. A new chain conflicts with none, because all
 * ends are in the past. A chain that becomes forward, or longer, looks at the chains that begin
 * inside it and that it has not looked at before. Such a chain conflicts if its end is after the
 * begin of this one; otherwise it is noted as covered. A covered chain looks at the one that covers
 * it when its own end grows. So a conflicting pair is found as soon as the later of its two
 * inequalities holds. Before the first conflict, forward zones are disjoint, so looking inside all
 * of them takes linear time in total.
 *
 * *Conflicts* consist of at most four operations, all completed: those by which clusters were first
 * needed, and those by which ends grew. If the outcomes of all other operations were unknown, the
 * same clusters would still be needed, with the same writers, so the same rules would refute.
 */
class Pass {
  readonly #table: Table;
  readonly #clusters: Clusters;
  /** Events before this rank are decided. After a conflict: the completion that caused it. */
  rank = 0;

  // For each cluster (a value with its writer and its reads): its chain, or NONE until it is
  // needed; the row that first needed it; the next cluster in its chain; and how many of its reads
  // completed.
  readonly #chain: Int32Array;
  readonly #neededBy: Int32Array;
  readonly #next: Int32Array;
  readonly #reads: Int32Array;

  // For each chain of clusters that must follow each other: its first cluster; its begin; its end,
  // and the row that determines that; the chain that covers its begin; and the first chain that it
  // has not looked at.
  #chains = 0;
  readonly #root: Int32Array;
  readonly #begin: Int32Array;
  readonly #end: Int32Array;
  readonly #endBy: Int32Array;
  readonly #coveredBy: Int32Array;
  readonly #unseen: Int32Array;

  constructor(table: Table, clusters: Clusters) {
    const { count } = clusters;
    this.#table = table;
    this.#clusters = clusters;
    this.#chain = new Int32Array(count).fill(NONE);
    this.#neededBy = new Int32Array(count);
    this.#next = new Int32Array(count).fill(NONE);
    this.#reads = new Int32Array(count);
    this.#root = new Int32Array(count);
    this.#begin = new Int32Array(count);
    this.#end = new Int32Array(count);
    this.#endBy = new Int32Array(count);
    this.#coveredBy = new Int32Array(count).fill(NONE);
    this.#unseen = new Int32Array(count);
    this.#chain[INITIAL] = this.#newChain({ root: INITIAL, begin: -1, end: -1, by: NONE });
  }

  /** Memory in use, in bytes, including what building the order will need. */
  get bytes(): number {
    return 4 * (15 * this.#clusters.count + 2 * this.#table.size + this.#table.events.length);
  }

  /**
   * Continues up to `rank`.
   *
   * @returns undefined if the history up to there is linearizable. Otherwise completed operations
   *   that refute it by themselves, as rows in ascending order; the pass is then over
   */
  advance(rank: number): readonly number[] | undefined {
    const { events, invoke, return: returns } = this.#table;
    const { of, isRead } = this.#clusters;
    const chain = this.#chain;
    const next = this.#next;
    const reads = this.#reads;
    for (let at = this.rank; at < rank; at++) {
      const event = events[at] as number;
      if ((event & 1) === 0) continue;
      this.rank = at;
      const row = event >>> 1;
      const cluster = of[row] as number;
      if (cluster < 0) {
        if (cluster === NOBODY) return [row];
        continue;
      }
      let conflict: readonly number[] | undefined;
      if (chain[cluster] === NONE) {
        conflict = this.#need(cluster, row);
      } else {
        const begun = invoke[row] as number;
        const after = next[cluster] as number;
        if (after !== NONE) {
          const over = this.#neededBy[after] as number;
          if ((returns[over] as number) < begun) return rows(over, row);
        }
        conflict = this.#grow(chain[cluster] as number, begun, row);
      }
      if (conflict !== undefined) return conflict;
      if (isRead[row] === 1) reads[cluster] = (reads[cluster] as number) + 1;
    }
    this.rank = rank;
    return undefined;
  }

  /** Handles the first completed operation that proves that a value was written. */
  #need(cluster: number, row: number): readonly number[] | undefined {
    const { writer, from } = this.#clusters;
    const { invoke } = this.#table;
    let end = invoke[row] as number;
    let at = cluster;
    let chain: number;
    for (;;) {
      const begun = invoke[writer[at] as number] as number;
      if (begun > this.rank) return [row];
      if (begun > end) end = begun;
      this.#chain[at] = VISITED;
      this.#neededBy[at] = row;
      const before = from[at] as number;
      if (before === ROOT) {
        chain = this.#newChain({ root: at, begin: this.rank, end, by: row });
        break;
      }
      if (before === NOBODY || this.#chain[before] === VISITED) return [row];
      const rival = this.#next[before] as number;
      if (rival !== NONE) return rows(this.#neededBy[rival] as number, row);
      this.#next[before] = at;
      if (this.#chain[before] !== NONE) {
        chain = this.#chain[before] as number;
        break;
      }
      at = before;
    }
    for (let each = cluster; each !== at; each = from[each] as number) this.#chain[each] = chain;
    this.#chain[at] = chain;
    return this.#grow(chain, end, row);
  }

  #newChain(parts: { root: number; begin: number; end: number; by: number }): number {
    const chain = this.#chains++;
    this.#root[chain] = parts.root;
    this.#begin[chain] = parts.begin;
    this.#end[chain] = parts.end;
    this.#endBy[chain] = parts.by;
    this.#unseen[chain] = chain + 1;
    return chain;
  }

  #grow(chain: number, end: number, row: number): readonly number[] | undefined {
    if (end <= (this.#end[chain] as number)) return undefined;
    this.#end[chain] = end;
    this.#endBy[chain] = row;
    const covering = this.#coveredBy[chain] as number;
    if (covering !== NONE && (this.#begin[covering] as number) < end) {
      return this.#conflict(covering, chain);
    }
    const begin = this.#begin[chain] as number;
    if (end < begin) return undefined;
    let other = this.#unseen[chain] as number;
    for (; other < this.#chains && (this.#begin[other] as number) < end; other++) {
      if ((this.#end[other] as number) > begin) return this.#conflict(chain, other);
      this.#coveredBy[other] = chain;
    }
    this.#unseen[chain] = other;
    return undefined;
  }

  /**
   * The rows that prove that two chains of values must come before each other. The chain of the
   * initial value begins before everything, which needs no proof.
   *
   * @param earlier - the chain that begins earlier
   */
  #conflict(earlier: number, later: number): readonly number[] {
    const begunBy = (chain: number): number =>
      this.#neededBy[this.#root[chain] as number] as number;
    const overlap = [this.#endBy[earlier] as number, begunBy(later)];
    return earlier === INITIAL
      ? rows(...overlap)
      : rows(...overlap, begunBy(earlier), this.#endBy[later] as number);
  }

  /** The rows in a legal order of all that completed before `rank`, with the mutations it needs. */
  order(): Int32Array {
    const { size, return: returns } = this.#table;
    const { count, writer, of, isRead } = this.#clusters;
    const begin = this.#begin;
    const end = this.#end;
    const root = this.#root;
    const next = this.#next;
    const reads = this.#reads;
    const rank = this.rank;
    const chainAt = new Int32Array(rank).fill(NONE);
    for (let chain = 1; chain < this.#chains; chain++) {
      chainAt[Math.min(begin[chain] as number, end[chain] as number)] = chain;
    }
    const order = new Int32Array(size);
    // For each value: where its next read goes in the order.
    const place = new Int32Array(count);
    let length = 0;
    for (let at = -1; at < rank; at++) {
      const chain = at < 0 ? INITIAL : (chainAt[at] as number);
      if (chain === NONE) continue;
      let cluster = root[chain] as number;
      for (; cluster !== NONE; cluster = next[cluster] as number) {
        if (cluster !== INITIAL) order[length++] = writer[cluster] as number;
        place[cluster] = length;
        length += reads[cluster] as number;
      }
    }
    for (let row = 0; row < size; row++) {
      if (isRead[row] === 0 || (returns[row] as number) >= rank) continue;
      const cluster = of[row] as number;
      const at = place[cluster] as number;
      order[at] = row;
      place[cluster] = at + 1;
    }
    return order.subarray(0, length);
  }
}

/** Sorts rows and removes duplicates. */
function rows(...all: readonly number[]): readonly number[] {
  return [...new Set(all)].toSorted((a, b) => a - b);
}
