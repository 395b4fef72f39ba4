import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';

/** The later transaction overwrote a value that the earlier one wrote. */
export const WRITE_WRITE = 1;
/** The later transaction read a value that the earlier one wrote. */
export const WRITE_READ = 2;
/** The earlier transaction read a version that the later one overwrote: an anti-dependency. */
export const READ_WRITE = 4;
/** The same process ran both transactions, one after the other. */
export const SESSION_EDGE = 8;
/** The earlier transaction completed before the later one was invoked. */
export const REAL_TIME_EDGE = 16;
export const ALL_EDGES: number =
  WRITE_WRITE | WRITE_READ | READ_WRITE | SESSION_EDGE | REAL_TIME_EDGE;

/**
 * The edge list of a dependency graph. Its nodes are transactions, followed by *junctions*:
 * auxiliary nodes that stand for an edge from each predecessor to each successor.
 */
export class DependencyEdges {
  #from: Int32Array;
  #to: Int32Array;
  #kind: Uint8Array;
  /** The number of edges. */
  count = 0;
  /** The number of transaction nodes, which have the lowest numbers. */
  readonly transactions: number;
  /** The number of nodes. */
  size: number;

  /** @param expected - the initial edge capacity */
  constructor(transactions: number, expected: number = 1024) {
    this.transactions = transactions;
    this.size = transactions;
    this.#from = new Int32Array(expected);
    this.#to = new Int32Array(expected);
    this.#kind = new Uint8Array(expected);
  }

  add(from: number, to: number, kind: number): void {
    const at = this.count++;
    if (at === this.#kind.length) this.#growEdgeArrays();
    this.#from[at] = from;
    this.#to[at] = to;
    this.#kind[at] = kind;
  }

  /** Adds an anti-dependency from each reader to each other writer, using linearly many edges. */
  *addAntiDependencies(
    readers: readonly number[],
    writers: readonly number[],
    meter: WorkMeter,
  ): Task {
    if (readers.length <= 2 || writers.length <= 2) {
      yield* meter.forEach(readers.length * writers.length, 1, (pair) => {
        const reader = readers[Math.floor(pair / writers.length)] as number;
        const writer = writers[pair % writers.length] as number;
        if (reader !== writer) this.add(reader, writer, READ_WRITE);
      });
      return;
    }
    // Junction `upTo + i` leads to the writers up to index i, and `from - i` to those from index i
    // on.
    const last = writers.length - 1;
    const upTo = this.size;
    const from = upTo + 2 * last + 1;
    yield* meter.forEach(2 * writers.length, 2, (i) => {
      const junction = this.addAuxiliaryNode();
      this.add(junction, writers[i <= last ? i : from - junction] as number, READ_WRITE);
      if (i % writers.length > 0) this.add(junction, junction - 1, READ_WRITE);
    });
    const indexes = new Map<number, number>();
    yield* meter.forEach(writers.length, HEAVY_STEP_COST, (i) =>
      indexes.set(writers[i] as number, i),
    );
    yield* meter.forEach(readers.length, HEAVY_STEP_COST, (i) => {
      const reader = readers[i] as number;
      const index = indexes.get(reader) ?? writers.length;
      if (index > 0) this.add(reader, upTo + index - 1, READ_WRITE);
      if (index < last) this.add(reader, from - index - 1, READ_WRITE);
    });
  }

  copy(): DependencyEdges {
    const copy = new DependencyEdges(this.transactions, 0);
    [copy.#from, copy.#to, copy.#kind] = [this.#from.slice(), this.#to.slice(), this.#kind.slice()];
    [copy.count, copy.size] = [this.count, this.size];
    return copy;
  }

  addAuxiliaryNode(): number {
    return this.size++;
  }

  columns(): { readonly from: Int32Array; readonly to: Int32Array; readonly kind: Uint8Array } {
    return {
      from: this.#from.subarray(0, this.count),
      to: this.#to.subarray(0, this.count),
      kind: this.#kind.subarray(0, this.count),
    };
  }

  #growEdgeArrays(): void {
    const [from, to, kind] = [this.#from, this.#to, this.#kind];
    const length = 2 * kind.length + 1024;
    this.#from = new Int32Array(length);
    this.#to = new Int32Array(length);
    this.#kind = new Uint8Array(length);
    this.#from.set(from);
    this.#to.set(to);
    this.#kind.set(kind);
  }
}
