import { READ_WRITE, WRITE_WRITE } from '../edges.ts';
import {
  type Graph,
  buildGraph,
  START_TO_COMMIT_EDGE,
  reverseGraph,
  buildSnapshotGraph,
} from '../graph.ts';
import { type Level, ISOLATION_LEVEL_RULES } from '../levels.ts';
import { type WorkMeter, type Task } from '../task.ts';
import type {
  WriteOrderClaim,
  EdgeWithOrderClaim,
  ClaimedEdgeCycle,
  WriteOrderProblem,
  WriteTable,
} from './problem.ts';
import { KeySorter } from '../sort-by-key.ts';

const IS_PLACED = 2;

/**
 * A topological order of all transactions under the known edges and a changing set of claims. At
 * snapshot levels, the start and the commit of a transaction are two nodes; otherwise they are one.
 *
 * Nodes start in completion order. A new claim moves nodes to earlier positions, and touches only
 * the positions between its endpoints (Marchetti-Spaccamela, Nanni and Rohnert 1996).
 */
export class TopologicalSchedule {
  /** False if the known edges have a cycle. The schedule then ignores one edge of each cycle. */
  isAcyclic = true;
  /** The reversed graph, which lists the incoming edges of each node. */
  readonly #graph: Graph;
  readonly #transactions: number;
  readonly #writes: WriteTable;
  /** 1 if each transaction has two nodes, otherwise 0. */
  readonly #shift: number;
  readonly #meter: WorkMeter;
  readonly #position: Int32Array;
  readonly #nodeAt: Int32Array;
  /** The active claims, indexed by the writer of their second write. */
  readonly #claims: (WriteOrderClaim[] | undefined)[] = [];
  /** For each node in `#reached`: its index there. The entries of other nodes are arbitrary. */
  readonly #reachedAt: Int32Array;
  /** For each index in `#reached`: the edge that the traversal took. */
  readonly #next: Int32Array;
  readonly #kind: Uint8Array;
  readonly #cause: (WriteOrderClaim | undefined)[] = [];
  /** The current traversal: its target, the nodes reached, and the number of those expanded. */
  #end = 0;
  #guessLimit = Infinity;
  readonly #reached: Int32Array;
  #reachedCount = 0;
  #expandedCount = 0;

  private constructor(
    graph: Graph,
    { edges: { transactions }, writes }: WriteOrderProblem,
    meter: WorkMeter,
  ) {
    const { size } = graph;
    this.#graph = graph;
    this.#transactions = transactions;
    this.#writes = writes;
    this.#claims.length = transactions;
    this.#shift = graph.shift;
    this.#meter = meter;
    this.#position = new Int32Array(size);
    this.#nodeAt = new Int32Array(size);
    this.#reachedAt = new Int32Array(size);
    this.#next = new Int32Array(size);
    this.#kind = new Uint8Array(size);
    this.#reached = new Int32Array(size);
  }

  static *build(
    problem: WriteOrderProblem,
    level: Level,
    meter: WorkMeter,
  ): Task<TopologicalSchedule> {
    const { edges, complete } = problem;
    const { edges: kinds, usesSnapshots = false } = ISOLATION_LEVEL_RULES[level];
    const graph = yield* (usesSnapshots ? buildSnapshotGraph : buildGraph)(edges, kinds, meter);
    const reversed = yield* reverseGraph(graph, meter);
    const schedule = new TopologicalSchedule(reversed, problem, meter);
    yield* meter.chargeInSlices(edges.transactions + graph.size, 1);
    yield* schedule.#sortTopologically(complete);
    return schedule;
  }

  get positionCount(): number {
    return this.#graph.size;
  }

  /** Returns the transaction or junction at a position. */
  transactionAt(position: number): number {
    return (this.#nodeAt[position] as number) >> this.#shift;
  }

  startPositionOf(transaction: number): number {
    return this.#position[transaction << this.#shift] as number;
  }

  commitPositionOf(transaction: number): number {
    return this.#position[this.#commitNode(transaction)] as number;
  }

  /** Returns true if `second` starts after `first` commits and commits after its readers start. */
  respectsWriteOrder(first: number, second: number): boolean {
    const { writer, readers } = this.#writes;
    this.#meter.steps += 1 + readers.lengthOf(first);
    const later = writer[second] as number;
    if (this.commitPositionOf(writer[first] as number) >= this.startPositionOf(later)) return false;
    const commit = this.commitPositionOf(later);
    for (let at = readers.begin[first] as number; at < (readers.begin[first + 1] as number); at++)
      if (this.startPositionOf(readers.items[at] as number) > commit) return false;
    return true;
  }

  /** Returns the cycle that a claim would create, preferring one based on the oldest guesses. */
  *findCycleClosedByClaim(claim: WriteOrderClaim): Task<ClaimedEdgeCycle | undefined> {
    let best: ClaimedEdgeCycle | undefined;
    let guessLimit = Infinity;
    const writer = this.#writes.writer[claim.second] as number;
    for (let end = writer << this.#shift; end <= this.#commitNode(writer); end++) {
      while (guessLimit > 0) {
        this.#startBackwardTraversal(claim, end, guessLimit);
        while (this.#continueTraversal()) yield;
        if (!this.#isReached(end)) break;
        best = this.#traceFoundCycle(end);
        guessLimit = 0;
        for (let i = 0; i < best.length - 1; i++) {
          guessLimit = Math.max(guessLimit, best[i]?.claim?.guesses.at(-1) ?? 0);
        }
      }
    }
    return best;
  }

  /**
   * Activates a claim, which must not create a cycle.
   *
   * @param onMoved - receives the transactions that moved to an earlier position, earliest first
   */
  *addClaim(claim: WriteOrderClaim, onMoved: (transactions: readonly number[]) => Task): Task {
    const writer = this.#writes.writer[claim.second] as number;
    for (let end = writer << this.#shift; end <= this.#commitNode(writer); end++) {
      this.#startBackwardTraversal(claim, end, Infinity);
      while (this.#continueTraversal()) yield;
      if (this.#reachedCount > 0) yield* onMoved(this.#moveReachedNodes());
    }
    (this.#claims[writer] ??= []).push(claim);
  }

  /** Deactivates a claim. No node moves, because the order still respects the remaining edges. */
  removeClaim(claim: WriteOrderClaim): void {
    const writer = this.#writes.writer[claim.second] as number;
    this.#meter.steps += this.#claims[writer]?.length ?? 0;
    this.#claims[writer] = this.#claims[writer]?.filter((other) => other !== claim);
  }

  #commitNode(transaction: number): number {
    return (transaction << this.#shift) + this.#shift;
  }

  #setNodePosition(node: number, at: number): void {
    this.#position[node] = at;
    this.#nodeAt[at] = node;
  }

  /** Sorts the transactions topologically, staying close to completion order. */
  *#sortTopologically(complete: Int32Array): Task {
    const { begin, to, size } = this.#graph;
    const meter = this.#meter;
    const edge = begin.slice();
    const isSeen = new Uint8Array(size);
    const sorter = new KeySorter(complete.length);
    const roots = sorter.items;
    yield* meter.forEachRange(complete.length, 1, (first, end) => {
      for (let i = first; i < end; i++) {
        roots[i] = this.#commitNode(i);
        sorter.keys[i] = complete[i] as number;
      }
    });
    yield* sorter.sort(roots.length, meter);
    const path = new Int32Array(size);
    let [placed, rootsTaken, depth] = [0, 0, -1];
    // Each iteration takes the next root, follows one edge or positions one node.
    yield* meter.forEachRange(roots.length + to.length + size, 1, (first, end) => {
      for (let step = first; step < end; step++) {
        if (depth < 0) {
          if (rootsTaken === roots.length) return;
          const root = roots[rootsTaken++] as number;
          if (isSeen[root] === 0) path[++depth] = root;
          continue;
        }
        const node = path[depth] as number;
        isSeen[node] = 1;
        const at = (edge[node] as number)++;
        if (at === begin[node + 1]) {
          isSeen[node] = IS_PLACED;
          depth--;
          this.#setNodePosition(node, placed++);
        } else if (isSeen[to[at] as number] === 0) path[++depth] = to[at] as number;
        else if (isSeen[to[at] as number] !== IS_PLACED) {
          // The edge closes a cycle. It becomes a loop, which traversals ignore.
          to[at] = node;
          this.isAcyclic = false;
        }
      }
    });
    // No transaction depends on the remaining junctions.
    for (let node = 0; node < size; node++)
      if (isSeen[node] === 0) this.#setNodePosition(node, placed++);
  }

  /** Moves the nodes just traversed before the traversal's target. Returns their transactions. */
  #moveReachedNodes(): readonly number[] {
    const position = this.#position;
    const first = position[this.#end] as number;
    const count = this.#reachedCount;
    // The traversal found no cycle, so its edges are no longer needed.
    const moved = this.#next;
    let free = first;
    for (let i = 0; i < count; i++)
      free = Math.max(free, position[this.#reached[i] as number] as number);
    this.#meter.steps += (free - first) >> 2;
    for (let at = free, i = count; at >= first; at--) {
      const node = this.#nodeAt[at] as number;
      if (this.#isReached(node)) moved[--i] = node;
      else this.#setNodePosition(node, free--);
    }
    const transactions: number[] = [];
    for (let i = 0; i < count; i++) {
      const node = moved[i] as number;
      this.#setNodePosition(node, first + i);
      if (node >> this.#shift < this.#transactions) transactions.push(node >> this.#shift);
    }
    return transactions;
  }

  /**
   * Starts a traversal of the nodes that are positioned after `end` but must precede it under the
   * claim. It stops if it reaches `end` itself, and ignores claims that depend on guesses from
   * `guessLimit` on.
   */
  #startBackwardTraversal(claim: WriteOrderClaim, end: number, guessLimit: number): void {
    this.#end = end;
    this.#guessLimit = guessLimit;
    this.#reachedCount = this.#expandedCount = 0;
    this.#followClaimEdges(claim, end);
  }

  /** Continues the traversal. Returns true if it was suspended at the end of a slice. */
  #continueTraversal(): boolean {
    const { begin, to, kind } = this.#graph;
    while (this.#expandedCount < this.#reachedCount && !this.#isReached(this.#end)) {
      const node = this.#reached[this.#expandedCount++] as number;
      for (let edge = begin[node] as number; edge < (begin[node + 1] as number); edge++) {
        const before = to[edge] as number;
        this.#markNodeReached(before, node, kind[edge] as number, undefined);
      }
      const transaction = node >> this.#shift;
      const claims = transaction < this.#transactions ? this.#claims[transaction] : undefined;
      if (claims !== undefined) {
        for (const claim of claims) {
          if ((claim.guesses.at(-1) ?? 0) < this.#guessLimit) this.#followClaimEdges(claim, node);
          else this.#meter.steps++;
        }
      }
      if (this.#meter.chargeSteps(0)) return true;
    }
    return false;
  }

  /** Follows, backwards, the edges of a claim that end at a node. */
  #followClaimEdges(claim: WriteOrderClaim, node: number): void {
    const shift = this.#shift;
    const { first, second } = claim;
    const { writer, readers } = this.#writes;
    if ((node & shift) === 0)
      this.#markNodeReached(this.#commitNode(writer[first] as number), node, WRITE_WRITE, claim);
    if ((node & shift) !== shift) return;
    for (let at = readers.begin[first] as number; at < (readers.begin[first + 1] as number); at++) {
      const reader = readers.items[at] as number;
      if (reader !== writer[second])
        this.#markNodeReached(reader << shift, node, READ_WRITE, claim);
    }
  }

  #markNodeReached(
    node: number,
    next: number,
    kind: number,
    cause: WriteOrderClaim | undefined,
  ): void {
    this.#meter.steps++;
    const position = this.#position;
    if ((position[node] as number) < (position[this.#end] as number)) return;
    if (this.#isReached(node)) return;
    const at = this.#reachedCount++;
    this.#reachedAt[node] = at;
    this.#reached[at] = node;
    this.#next[at] = next;
    this.#kind[at] = kind;
    this.#cause[at] = cause;
  }

  #isReached(node: number): boolean {
    const at = this.#reachedAt[node] as number;
    return at < this.#reachedCount && this.#reached[at] === node;
  }

  /** Returns the cycle that the last traversal found. Its last edge belongs to the new claim. */
  #traceFoundCycle(end: number): ClaimedEdgeCycle {
    const links: EdgeWithOrderClaim[] = [];
    let from = end >> this.#shift;
    let node = end;
    do {
      const at = this.#reachedAt[node] as number;
      const [kind, claim] = [this.#kind[at] as number, this.#cause[at]];
      node = this.#next[at] as number;
      const to = node >> this.#shift;
      if (kind === START_TO_COMMIT_EDGE || to >= this.#transactions) continue;
      links.push({ from, to, kind, claim });
      from = to;
    } while (node !== end);
    return links;
  }
}
