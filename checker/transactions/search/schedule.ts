import { READ_WRITE, WRITE_WRITE } from '../edges.ts';
import { type Graph, graphOf, INNER, reversed, snapshotGraphOf } from '../graph.ts';
import { type Level, RULES } from '../levels.ts';
import type { Budget } from './budget.ts';
import type { Claim, ClaimedLink, Cycle, Problem, Write } from './problem.ts';

/**
 * An order of all transactions that follows the known edges and a changing set of claims. At levels
 * with snapshots, the beginning and the commit of a transaction are two nodes; otherwise one.
 *
 * Nodes start in the order of completion. A new claim moves nodes to earlier places, and touches
 * only the places between its ends (Marchetti-Spaccamela, Nanni and Rohnert 1996).
 */
export class Schedule {
  /** For each node, the edges that lead to it. */
  readonly #graph: Graph;
  readonly #transactions: number;
  /** 1 when each transaction is two nodes, otherwise 0. */
  readonly #shift: number;
  readonly #budget: Budget;
  readonly #place: Int32Array;
  readonly #nodeAt: Int32Array;
  /** The claims in force, by the writer of their second write. */
  readonly #claims: (Claim[] | undefined)[];
  /** For each node: the last walk that reached it, and the edge by which it did. */
  readonly #walk: Float64Array;
  readonly #next: Int32Array;
  readonly #kind: Uint8Array;
  readonly #cause: (Claim | undefined)[];
  #walks = 0;

  constructor({ edges, complete }: Problem, level: Level, budget: Budget) {
    const { edges: kinds, isOfSnapshots = false } = RULES[level];
    this.#graph = reversed((isOfSnapshots ? snapshotGraphOf : graphOf)(edges, kinds));
    const { size } = this.#graph;
    this.#transactions = edges.transactions;
    this.#shift = Number(isOfSnapshots);
    this.#budget = budget;
    this.#place = new Int32Array(size);
    this.#nodeAt = new Int32Array(size);
    this.#claims = Array.from({ length: edges.transactions });
    this.#walk = new Float64Array(size);
    this.#next = new Int32Array(size);
    this.#kind = new Uint8Array(size);
    this.#cause = Array.from({ length: size });
    this.#arrange(complete);
  }

  beginOf(transaction: number): number {
    return this.#place[transaction << this.#shift] as number;
  }

  commitOf(transaction: number): number {
    return this.#place[this.#commitNode(transaction)] as number;
  }

  /** Whether `second` begins after `first` commits, and commits after its readers begin. */
  separates(first: Write, second: Write): boolean {
    this.#budget.steps += 1 + first.readers.length;
    const commit = this.commitOf(second.writer);
    return (
      this.commitOf(first.writer) < this.beginOf(second.writer) &&
      first.readers.every((reader) => this.beginOf(reader) <= commit)
    );
  }

  /** The cycle that a claim would close. Of several, one that rests on the oldest guesses. */
  cycleOf(claim: Claim): Cycle | undefined {
    let best: Cycle | undefined;
    let guessLimit = Infinity;
    for (const end of this.#endsOf(claim)) {
      while (guessLimit > 0) {
        this.#ancestors(claim, end, guessLimit);
        if (this.#walk[end] !== this.#walks) break;
        best = this.#cycleFrom(end);
        guessLimit = best
          .slice(0, -1)
          .reduce((newest, link) => Math.max(newest, link.claim?.guesses.at(-1) ?? 0), 0);
      }
    }
    return best;
  }

  /**
   * Puts a claim in force. It must close no cycle.
   *
   * @param onMoved - hears of each transaction that moved to an earlier place, the earliest first
   */
  add(claim: Claim, onMoved: (transaction: number) => void): void {
    const place = this.#place;
    for (const end of this.#endsOf(claim)) {
      const moved = this.#ancestors(claim, end, Infinity).toSorted(
        (a, b) => (place[a] as number) - (place[b] as number),
      );
      const first = place[end] as number;
      let free = place[moved.at(-1) ?? end] as number;
      this.#budget.steps += (free - first) >> 2;
      for (let at = free; at >= first; at--) {
        const node = this.#nodeAt[at] as number;
        if (this.#walk[node] !== this.#walks) this.#put(node, free--);
      }
      for (const [i, node] of moved.entries()) this.#put(node, first + i);
      for (const node of moved) {
        if (node >> this.#shift < this.#transactions) onMoved(node >> this.#shift);
      }
    }
    (this.#claims[claim.second.writer] ??= []).push(claim);
  }

  /** Nothing moves: the order follows the remaining edges as well. */
  remove(claim: Claim): void {
    const { writer } = claim.second;
    this.#claims[writer] = this.#claims[writer]?.filter((its) => its !== claim);
  }

  #commitNode(transaction: number): number {
    return (transaction << this.#shift) + this.#shift;
  }

  /** The nodes at which the edges of a claim end. */
  #endsOf({ second: { writer } }: Claim): readonly number[] {
    return this.#shift === 0 ? [writer] : [2 * writer, 2 * writer + 1];
  }

  #put(node: number, at: number): void {
    this.#place[node] = at;
    this.#nodeAt[at] = node;
  }

  /** Places each transaction at its completion, or earlier where another one needs it. */
  #arrange(complete: Int32Array): void {
    const { begin, to, size } = this.#graph;
    const edge = begin.slice();
    const isSeen = new Uint8Array(size);
    const roots = Array.from(complete.keys())
      .toSorted((a, b) => (complete[b] as number) - (complete[a] as number))
      .map((transaction) => this.#commitNode(transaction));
    let placed = 0;
    for (let root = roots.pop(); root !== undefined; root = roots.pop()) {
      const path = isSeen[root] === 1 ? [] : [root];
      for (let node = path.at(-1); node !== undefined; node = path.at(-1)) {
        isSeen[node] = 1;
        const at = edge[node] as number;
        edge[node] = at + 1;
        if (at === begin[node + 1]) this.#put(path.pop() as number, placed++);
        else if (isSeen[to[at] as number] === 0) path.push(to[at] as number);
      }
    }
  }

  /**
   * The nodes that stand behind `end` and that the claim needs before it. The walk stops when it
   * finds `end` itself. It ignores claims that rest on guesses from `guessLimit` on.
   */
  #ancestors(claim: Claim, end: number, guessLimit: number): readonly number[] {
    const { begin, to, kind } = this.#graph;
    const [place, shift, walk] = [this.#place, this.#shift, ++this.#walks];
    const first = place[end] as number;
    const found: number[] = [];
    const reach = (node: number, next: number, its: number, cause?: Claim): void => {
      this.#budget.steps++;
      if ((place[node] as number) < first || this.#walk[node] === walk) return;
      this.#walk[node] = walk;
      this.#next[node] = next;
      this.#kind[node] = its;
      this.#cause[node] = cause;
      found.push(node);
    };
    const follow = (its: Claim, node: number): void => {
      if ((node & shift) === 0) reach(this.#commitNode(its.first.writer), node, WRITE_WRITE, its);
      if ((node & shift) !== shift) return;
      for (const reader of its.first.readers) {
        if (reader !== its.second.writer) reach(reader << shift, node, READ_WRITE, its);
      }
    };
    follow(claim, end);
    for (let i = 0; i < found.length && this.#walk[end] !== walk; i++) {
      const node = found[i] as number;
      for (let edge = begin[node] as number; edge < (begin[node + 1] as number); edge++) {
        const before = to[edge] as number;
        // Where the known edges have a cycle, one of them points backwards. It is left out.
        if ((place[before] as number) < (place[node] as number))
          reach(before, node, kind[edge] as number);
      }
      if (node >> shift >= this.#transactions) continue;
      for (const its of this.#claims[node >> shift] ?? []) {
        if ((its.guesses.at(-1) ?? 0) < guessLimit) follow(its, node);
      }
    }
    return found;
  }

  /** The cycle that the last walk found. Its last link is an edge of the new claim. */
  #cycleFrom(end: number): Cycle {
    const links: ClaimedLink[] = [];
    let from = end >> this.#shift;
    let node = end;
    do {
      const [kind, claim] = [this.#kind[node] as number, this.#cause[node]];
      node = this.#next[node] as number;
      const to = node >> this.#shift;
      if (kind === INNER || to >= this.#transactions) continue;
      links.push({ from, to, kind, claim });
      from = to;
    } while (node !== end);
    return links;
  }
}
