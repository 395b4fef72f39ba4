import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import { collectRowEffects } from './wgl/problem.ts';
import type { Slice } from './run.ts';
import { sortUniqueRows, unknownDecision, decisionAsGenerator } from './wgl/slots.ts';
import { findWriteShortage, type RefutedPrefix } from './wgl/visits.ts';
import { NONE } from './numbering.ts';
import {
  buildValueClusters,
  INITIAL_VALUE_CLUSTER,
  UNWRITTEN_VALUE_CLUSTER,
  NO_PREDECESSOR_CLUSTER,
  type ValueClusters,
} from './zones-clusters.ts';

/** Marks a cluster while a CAS chain is followed backwards, to detect cycles. */
const VISITED_CLUSTER_MARK = -2;

/** The number of events between two deadline checks: a few milliseconds of work. */
const EVENTS_PER_DEADLINE_CHECK = 100_000;

/**
 * Decides register histories with unique values in linear time (the zone algorithm of Gibbons &
 * Korach 1997, extended to CAS).
 *
 * The engine decides a history if each observed value was written only once (counting crashed
 * writes), the initial value was never written, and no CAS observed a mismatch. It can only refute
 * other histories: if the remaining operations are illegal on their own, or if there are too few
 * writes to explain the observed values.
 */
export const zonesEngine: Engine = {
  name: 'zones',
  prepare(table, model) {
    const overwrites = collectRowEffects(table, model);
    if (overwrites === undefined) return undefined;
    const initial = table.columns.values.id(model.initial);
    const clusters = buildValueClusters(table, overwrites, initial);
    if (clusters?.isExact === true) return (budget) => decideByZones(table, clusters, budget);
    const found =
      (clusters && refuteRelaxedHistory(table, clusters)) ??
      findWriteShortage(table, overwrites, initial);
    if (found === undefined) return undefined;
    const { rank, ...evidence } = found;
    return () => decisionAsGenerator({ type: 'not-linearizable', byRank: rank, ...evidence });
  },
};

/**
 * Refutes a history from which constraints were dropped. The dropped constraints might refute it
 * earlier, so the reported prefix need not be the shortest.
 */
function refuteRelaxedHistory(table: Table, clusters: ValueClusters): RefutedPrefix | undefined {
  const pass = new SinglePassZoneChecker(table, clusters);
  const conflict = pass.checkUpToRank(table.events.length);
  return conflict && { rank: pass.rank, conflict };
}

function* decideByZones(
  table: Table,
  clusters: ValueClusters,
  budget: Budget,
): Generator<Slice, Decision> {
  const pass = new SinglePassZoneChecker(table, clusters);
  const events = table.events.length;
  if (pass.bytes > budget.memoryBytesMax) return unknownDecision('memory');
  while (pass.rank < events) {
    const conflict = pass.checkUpToRank(Math.min(events, pass.rank + EVENTS_PER_DEADLINE_CHECK));
    if (conflict !== undefined) {
      const byRank = pass.rank;
      const orderBefore = (): Int32Array => {
        const again = new SinglePassZoneChecker(table, clusters);
        again.checkUpToRank(byRank);
        return again.buildLinearization();
      };
      return { type: 'not-linearizable', byRank, conflict, orderBefore };
    }
    if (pass.rank < events && budget.now() >= budget.deadlineNs) {
      return unknownDecision('time', pass.rank);
    }
    yield 'running';
  }
  return { type: 'linearizable', order: pass.buildLinearization() };
}

/**
 * Decides every prefix of the history in one pass over the completions. In a prefix, operations
 * that complete later are pending: a pending mutation may or may not have taken effect, and a
 * pending read is ignored.
 *
 * *Needed clusters.* A completed operation needs the cluster of its value, because it proves that
 * the value was written. The only writer of that value therefore took effect. If the writer is a
 * CAS, its expected value was written earlier, so following CAS operations backwards finds all
 * needed clusters. All other mutations are crashed or pending, and can be assumed to have had no
 * effect: without them, the needed values still appear in the same order. Three cases refute the
 * history at once: a needed value that is never written, or whose write was invoked after the
 * completion that needs it; two needed CAS operations that expect the same value, which was the
 * state for only one interval; and a cycle of CAS operations.
 *
 * *Chains.* The needed clusters form chains: a write (or the initial value), then a sequence of CAS
 * operations, each directly after the reads of the previous cluster. A chain is needed from its
 * root on, so it grows only at its end, when a completion first needs a cluster there. The order
 * within a chain is: writer, reads of its value in any order, next writer, and so on. Real time
 * allows this order iff no operation was invoked after a later operation of the order had
 * completed. Completions are handled in order, and each writer had been invoked when it was needed.
 * So the only possible violation is a read of `v` that was invoked after the completion that first
 * needed the next cluster, which is the first completion of all later operations.
 *
 * *Zones.* Let `begin` of a chain be its first completion, which is the one that first needed it.
 * Let `end` be its last invocation among the completed or needed operations. Chain A must precede
 * chain B iff begin(A) < end(B), and chains do not interleave. So begin(A) < end(B) and begin(B) <
 * end(A) together refute the history. This covers both conditions of Gibbons and Korach. If begin <
 * end (a *forward* zone), the register holds values of the chain throughout [begin, end]. Two
 * forward zones must not overlap, and a *backward* zone, [end, begin], must not lie inside a
 * forward zone. The chain of the initial value begins before all events.
 *
 * *Sufficiency.* Without such a pair, sorting the chains by min(begin, end) gives a legal order, as
 * `buildLinearization` does. Let A precede B, with x in A and y in B. We show that y did not
 * complete before x was invoked. Since x ≤ end(A) and y ≥ begin(B), that would require begin(B) <
 * end(A). No pair conflicts, so end(B) ≤ begin(A). Then min(B) ≤ end(B) ≤ begin(A) and min(B) ≤
 * begin(B) < end(A), which gives min(B) ≤ min(A). That contradicts the sort order, because no two
 * events have the same rank.
 *
 * *Linear time.* Chains are numbered in order of `begin`. Only `end` ever grows, and only for the
 * chain whose operation completes. A new chain conflicts with no other, because all ends are in the
 * past. When a zone becomes forward or grows, the pass examines the chains that begin inside the
 * zone and that it has not yet examined for this zone. Such a chain conflicts if it ends after the
 * zone begins; otherwise it is marked as covered. When the end of a covered chain grows, it is
 * compared with the covering chain. So a conflicting pair is found as soon as the later of its two
 * inequalities holds. Forward zones are disjoint until the first conflict, so examining them all
 * takes linear time in total.
 *
 * *Conflicts* consist of at most four completed operations: those that first needed a cluster, and
 * those that extended an `end`. If all other outcomes were unknown, the same clusters would be
 * needed, with the same writers, so the same rules would refute the history.
 */
class SinglePassZoneChecker {
  readonly #table: Table;
  readonly #clusters: ValueClusters;
  /** The rank of the next event to handle or, after a conflict, of the conflicting completion. */
  rank = 0;

  // For each cluster (a value with its writer and reads): its chain, or NONE until it is needed;
  // the row that first needed it; the next cluster in its chain; and its number of completed reads.
  readonly #chain: Int32Array;
  readonly #neededBy: Int32Array;
  readonly #next: Int32Array;
  readonly #reads: Int32Array;

  // For each chain of consecutive clusters: its first cluster; its begin; its end, and the row that
  // determines the end; the chain that covers its begin; and the first chain not yet examined.
  #chains = 0;
  readonly #root: Int32Array;
  readonly #begin: Int32Array;
  readonly #end: Int32Array;
  readonly #endBy: Int32Array;
  readonly #coveredBy: Int32Array;
  readonly #firstUnexamined: Int32Array;

  constructor(table: Table, clusters: ValueClusters) {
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
    this.#firstUnexamined = new Int32Array(count);
    this.#chain[INITIAL_VALUE_CLUSTER] = this.#createCasChain(INITIAL_VALUE_CLUSTER, -1, -1, NONE);
  }

  /** The memory use in bytes, including the arrays that `buildLinearization` allocates. */
  get bytes(): number {
    return 4 * (15 * this.#clusters.count + 2 * this.#table.size + this.#table.events.length);
  }

  /**
   * Handles the events before `rank`.
   *
   * @returns undefined if that prefix is linearizable. Otherwise returns the ascending rows of
   *   completed operations that refute it on their own, and the pass cannot continue.
   */
  checkUpToRank(rank: number): readonly number[] | undefined {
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
        if (cluster === UNWRITTEN_VALUE_CLUSTER) return [row];
        continue;
      }
      let conflict: readonly number[] | undefined;
      if (chain[cluster] === NONE) {
        conflict = this.#markWriteObserved(cluster, row);
      } else {
        const invoked = invoke[row] as number;
        const after = next[cluster] as number;
        if (after !== NONE) {
          const overwriter = this.#neededBy[after] as number;
          if ((returns[overwriter] as number) < invoked) return sortUniqueRows([overwriter, row]);
        }
        conflict = this.#extendZone(chain[cluster] as number, invoked, row);
      }
      if (conflict !== undefined) return conflict;
      if (isRead[row] === 1) reads[cluster] = (reads[cluster] as number) + 1;
    }
    this.rank = rank;
    return undefined;
  }

  /** Handles the first completed operation that proves that a value was written. */
  #markWriteObserved(cluster: number, row: number): readonly number[] | undefined {
    const { writer, from } = this.#clusters;
    const { invoke } = this.#table;
    let end = invoke[row] as number;
    let at = cluster;
    let chain: number;
    for (;;) {
      const invoked = invoke[writer[at] as number] as number;
      if (invoked > this.rank) return [row];
      if (invoked > end) end = invoked;
      this.#chain[at] = VISITED_CLUSTER_MARK;
      this.#neededBy[at] = row;
      const before = from[at] as number;
      if (before === NO_PREDECESSOR_CLUSTER) {
        chain = this.#createCasChain(at, this.rank, end, row);
        break;
      }
      if (before === UNWRITTEN_VALUE_CLUSTER || this.#chain[before] === VISITED_CLUSTER_MARK)
        return [row];
      const rival = this.#next[before] as number;
      if (rival !== NONE) return sortUniqueRows([this.#neededBy[rival] as number, row]);
      this.#next[before] = at;
      if (this.#chain[before] !== NONE) {
        chain = this.#chain[before] as number;
        break;
      }
      at = before;
    }
    for (let each = cluster; each !== at; each = from[each] as number) this.#chain[each] = chain;
    this.#chain[at] = chain;
    return this.#extendZone(chain, end, row);
  }

  #createCasChain(root: number, begin: number, end: number, endBy: number): number {
    const chain = this.#chains++;
    this.#root[chain] = root;
    this.#begin[chain] = begin;
    this.#end[chain] = end;
    this.#endBy[chain] = endBy;
    this.#firstUnexamined[chain] = chain + 1;
    return chain;
  }

  #extendZone(chain: number, end: number, row: number): readonly number[] | undefined {
    if (end <= (this.#end[chain] as number)) return undefined;
    this.#end[chain] = end;
    this.#endBy[chain] = row;
    const covering = this.#coveredBy[chain] as number;
    if (covering !== NONE && (this.#begin[covering] as number) < end) {
      return this.#collectConflictRows(covering, chain);
    }
    const begin = this.#begin[chain] as number;
    if (end < begin) return undefined;
    let other = this.#firstUnexamined[chain] as number;
    for (; other < this.#chains && (this.#begin[other] as number) < end; other++) {
      if ((this.#end[other] as number) > begin) return this.#collectConflictRows(chain, other);
      this.#coveredBy[other] = chain;
    }
    this.#firstUnexamined[chain] = other;
    return undefined;
  }

  /**
   * Returns the rows that prove that each of two chains must precede the other. The chain of the
   * initial value begins before all events, which needs no proof.
   */
  #collectConflictRows(earlier: number, later: number): readonly number[] {
    const firstNeededBy = (chain: number): number =>
      this.#neededBy[this.#root[chain] as number] as number;
    const overlap = [this.#endBy[earlier] as number, firstNeededBy(later)];
    return earlier === INITIAL_VALUE_CLUSTER
      ? sortUniqueRows(overlap)
      : sortUniqueRows([...overlap, firstNeededBy(earlier), this.#endBy[later] as number]);
  }

  /** Returns a legal order of the operations completed before `rank` and the needed writes. */
  buildLinearization(): Int32Array {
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
    // The position in the order of the next read of each cluster.
    const nextReadPosition = new Int32Array(count);
    let length = 0;
    for (let at = -1; at < rank; at++) {
      const chain = at < 0 ? INITIAL_VALUE_CLUSTER : (chainAt[at] as number);
      if (chain === NONE) continue;
      let cluster = root[chain] as number;
      for (; cluster !== NONE; cluster = next[cluster] as number) {
        if (cluster !== INITIAL_VALUE_CLUSTER) order[length++] = writer[cluster] as number;
        nextReadPosition[cluster] = length;
        length += reads[cluster] as number;
      }
    }
    for (let row = 0; row < size; row++) {
      if (isRead[row] === 0 || (returns[row] as number) >= rank) continue;
      const cluster = of[row] as number;
      const at = nextReadPosition[cluster] as number;
      order[at] = row;
      nextReadPosition[cluster] = at + 1;
    }
    return order.subarray(0, length);
  }
}
