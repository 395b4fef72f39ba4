import { findStrongComponents, type Graph, reverseGraph } from '../graph.ts';
import type { Task, WorkMeter } from '../task.ts';

/** The number of operations on words that count as one step. */
const WORDS_PER_STEP = 16;

/** For each node: a set of nodes as a row of bits, and the size of that set. */
interface NodeSets {
  readonly bits: Int32Array;
  readonly counts: Int32Array;
}

/** The transitive closure of an acyclic graph among its first nodes. Edges can be added. */
export class Reachability {
  readonly #words: number;
  readonly #meter: WorkMeter;
  readonly #descendants: NodeSets;
  readonly #ancestors: NodeSets;

  private constructor(size: number, nodes: number, meter: WorkMeter) {
    const words = (this.#words = (nodes + 31) >> 5);
    this.#meter = meter;
    this.#descendants = { bits: new Int32Array(size * words), counts: new Int32Array(size) };
    this.#ancestors = { bits: new Int32Array(size * words), counts: new Int32Array(size) };
  }

  /** @param nodes - the number of nodes to track. The other nodes only connect them. */
  static *build(graph: Graph, nodes: number, meter: WorkMeter): Task<Reachability> {
    const closure = new Reachability(graph.size, nodes, meter);
    yield* closure.#collect(closure.#descendants, graph, nodes);
    yield* closure.#collect(closure.#ancestors, yield* reverseGraph(graph, meter), nodes);
    return closure;
  }

  hasPath(from: number, to: number): boolean {
    return ((this.#descendants.bits[from * this.#words + (to >> 5)] as number) & (1 << to)) !== 0;
  }

  countAncestors(node: number): number {
    return this.#ancestors.counts[node] as number;
  }

  countDescendants(node: number): number {
    return this.#descendants.counts[node] as number;
  }

  /** Adds an edge, which must not close a cycle (Italiano 1986). */
  addEdge(from: number, to: number): void {
    if (from === to || this.hasPath(from, to)) return;
    const sources = this.#listMissing(this.#ancestors, from, to);
    const targets = this.#listMissing(this.#descendants, to, from);
    this.#addToEach(this.#descendants, sources, targets);
    this.#addToEach(this.#ancestors, targets, sources);
  }

  *#collect(sets: NodeSets, graph: Graph, nodes: number): Task {
    const words = this.#words;
    const component = yield* findStrongComponents(graph, this.#meter);
    // Every edge leads to a lower component, so each node follows its successors.
    const order = Array.from(component.keys());
    const rankOf = (node: number): number => component[node] as number;
    for (const node of yield* this.#meter.sort(order, (a, b) => rankOf(a) - rankOf(b))) {
      for (const next of graph.to.subarray(graph.begin[node], graph.begin[node + 1])) {
        const added = sets.bits.slice(next * words, (next + 1) * words);
        if (next < nodes) setBit(added, next);
        this.#addSet(sets, node, added);
        if (this.#meter.chargeSteps(4)) yield;
      }
    }
  }

  /** Returns `node` and the members of its set that the set of `other` lacks. */
  #listMissing({ bits }: NodeSets, node: number, other: number): Int32Array {
    const words = this.#words;
    const missing = bits.slice(node * words, (node + 1) * words);
    for (let i = 0; i < words; i++)
      missing[i] = (missing[i] as number) & ~(bits[other * words + i] as number);
    setBit(missing, node);
    return missing;
  }

  #addToEach(sets: NodeSets, nodes: Int32Array, added: Int32Array): void {
    for (let i = 0; i < nodes.length; i++) {
      for (let rest = nodes[i] as number; rest !== 0; rest &= rest - 1)
        this.#addSet(sets, 32 * i + 31 - Math.clz32(rest & -rest), added);
    }
  }

  #addSet({ bits, counts }: NodeSets, node: number, added: Int32Array): void {
    let count = counts[node] as number;
    for (let i = 0, at = node * added.length; i < added.length; i++, at++) {
      let fresh = (added[i] as number) & ~(bits[at] as number);
      if (fresh === 0) continue;
      bits[at] = (bits[at] as number) | fresh;
      for (; fresh !== 0; fresh &= fresh - 1) count++;
    }
    counts[node] = count;
    this.#meter.steps += Math.ceil(added.length / WORDS_PER_STEP);
  }
}

function setBit(bits: Int32Array, index: number): void {
  bits[index >> 5] = (bits[index >> 5] as number) | (1 << index);
}
