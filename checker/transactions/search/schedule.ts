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
  FinalWriteWithReaders,
} from './problem.ts';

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
  /** 1 if each transaction has two nodes, otherwise 0. */
  readonly #shift: number;
  readonly #meter: WorkMeter;
  readonly #position: Int32Array;
  readonly #nodeAt: Int32Array;
  /** The active claims, indexed by the writer of their second write. */
  readonly #claims: (WriteOrderClaim[] | undefined)[] = [];
  /** For each node: the last traversal that reached it, and the edge that it took. */
  readonly #walk: Float64Array;
  readonly #next: Int32Array;
  readonly #kind: Uint8Array;
  readonly #cause: (WriteOrderClaim | undefined)[] = [];
  #walks = 0;
  /** The current traversal: its target, the nodes reached, and the number of those expanded. */
  #end = 0;
  #guessLimit = Infinity;
  readonly #reached: Int32Array;
  #reachedCount = 0;
  #expandedCount = 0;

  private constructor(graph: Graph, transactions: number, meter: WorkMeter) {
    const { size } = graph;
    this.#graph = graph;
    this.#transactions = transactions;
    this.#shift = graph.shift;
    this.#meter = meter;
    this.#position = new Int32Array(size);
    this.#nodeAt = new Int32Array(size);
    this.#walk = new Float64Array(size);
    this.#next = new Int32Array(size);
    this.#kind = new Uint8Array(size);
    this.#reached = new Int32Array(size);
  }

  static *build(
    { edges, complete }: WriteOrderProblem,
    level: Level,
    meter: WorkMeter,
  ): Task<TopologicalSchedule> {
    const { edges: kinds, usesSnapshots = false } = ISOLATION_LEVEL_RULES[level];
    const graph = yield* (usesSnapshots ? buildSnapshotGraph : buildGraph)(edges, kinds, meter);
    const reversed = yield* reverseGraph(graph, meter);
    const schedule = new TopologicalSchedule(reversed, edges.transactions, meter);
    yield* meter.forEach(edges.transactions, 1, () => schedule.#claims.push(undefined));
    yield* meter.forEach(graph.size, 1, () => schedule.#cause.push(undefined));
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
  respectsWriteOrder(first: FinalWriteWithReaders, second: FinalWriteWithReaders): boolean {
    this.#meter.steps += 1 + first.readers.length;
    const commit = this.commitPositionOf(second.writer);
    return (
      this.commitPositionOf(first.writer) < this.startPositionOf(second.writer) &&
      first.readers.every((reader) => this.startPositionOf(reader) <= commit)
    );
  }

  /** Returns the cycle that a claim would create, preferring one based on the oldest guesses. */
  *findCycleClosedByClaim(claim: WriteOrderClaim): Task<ClaimedEdgeCycle | undefined> {
    let best: ClaimedEdgeCycle | undefined;
    let guessLimit = Infinity;
    const { writer } = claim.second;
    for (let end = writer << this.#shift; end <= this.#commitNode(writer); end++) {
      while (guessLimit > 0) {
        this.#startBackwardTraversal(claim, end, guessLimit);
        while (this.#continueTraversal()) yield;
        if (this.#walk[end] !== this.#walks) break;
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
    const { writer } = claim.second;
    for (let end = writer << this.#shift; end <= this.#commitNode(writer); end++) {
      this.#startBackwardTraversal(claim, end, Infinity);
      while (this.#continueTraversal()) yield;
      if (this.#reachedCount > 0) yield* onMoved(this.#moveReachedNodes());
    }
    (this.#claims[writer] ??= []).push(claim);
  }

  /** Deactivates a claim. No node moves, because the order still respects the remaining edges. */
  removeClaim(claim: WriteOrderClaim): void {
    const { writer } = claim.second;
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
    const transactions: number[] = [];
    yield* meter.forEach(complete.length, 1, (i) => transactions.push(i));
    const latestFirst = yield* meter.sort(
      transactions,
      (a, b) => (complete[b] as number) - (complete[a] as number),
    );
    let placed = 0;
    const path: number[] = [];
    // Each iteration takes the next root, follows one edge or positions one node.
    yield* meter.forEach(complete.length + to.length + size, 1, () => {
      const node = path.at(-1);
      if (node === undefined) {
        const root = latestFirst.pop();
        if (root !== undefined && isSeen[this.#commitNode(root)] === 0) {
          path.push(this.#commitNode(root));
        }
        return;
      }
      isSeen[node] = 1;
      const at = edge[node] as number;
      edge[node] = at + 1;
      if (at === begin[node + 1]) {
        isSeen[node] = IS_PLACED;
        this.#setNodePosition(path.pop() as number, placed++);
      } else if (isSeen[to[at] as number] === 0) path.push(to[at] as number);
      else if (isSeen[to[at] as number] !== IS_PLACED) {
        // The edge closes a cycle. It becomes a loop, which traversals ignore.
        to[at] = node;
        this.isAcyclic = false;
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
    const moved = this.#reached;
    let free = first;
    for (let i = 0; i < count; i++) free = Math.max(free, position[moved[i] as number] as number);
    this.#meter.steps += (free - first) >> 2;
    for (let at = free, i = count; at >= first; at--) {
      const node = this.#nodeAt[at] as number;
      if (this.#walk[node] === this.#walks) moved[--i] = node;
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
    this.#walks++;
    this.#end = end;
    this.#guessLimit = guessLimit;
    this.#reachedCount = this.#expandedCount = 0;
    this.#followClaimEdges(claim, end);
  }

  /** Continues the traversal. Returns true if it was suspended at the end of a slice. */
  #continueTraversal(): boolean {
    const { begin, to, kind } = this.#graph;
    while (this.#expandedCount < this.#reachedCount && this.#walk[this.#end] !== this.#walks) {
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
    if ((node & shift) === 0)
      this.#markNodeReached(this.#commitNode(first.writer), node, WRITE_WRITE, claim);
    if ((node & shift) !== shift) return;
    for (const reader of first.readers) {
      if (reader !== second.writer) this.#markNodeReached(reader << shift, node, READ_WRITE, claim);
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
    if (this.#walk[node] === this.#walks) return;
    this.#walk[node] = this.#walks;
    this.#next[node] = next;
    this.#kind[node] = kind;
    this.#cause[node] = cause;
    this.#reached[this.#reachedCount++] = node;
  }

  /** Returns the cycle that the last traversal found. Its last edge belongs to the new claim. */
  #traceFoundCycle(end: number): ClaimedEdgeCycle {
    const links: EdgeWithOrderClaim[] = [];
    let from = end >> this.#shift;
    let node = end;
    do {
      const [kind, claim] = [this.#kind[node] as number, this.#cause[node]];
      node = this.#next[node] as number;
      const to = node >> this.#shift;
      if (kind === START_TO_COMMIT_EDGE || to >= this.#transactions) continue;
      links.push({ from, to, kind, claim });
      from = to;
    } while (node !== end);
    return links;
  }
}
