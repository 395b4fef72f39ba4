import { ALL_EDGES, DependencyEdges, READ_WRITE, WRITE_WRITE } from '../edges.ts';
import { buildGraph, type Graph } from '../graph.ts';
import { HEAVY_STEP_COST, type Task, type WorkMeter } from '../task.ts';

export interface Version {
  /** Negative for the initial version. */
  readonly writer: number;
  /** The other transactions that read the version. */
  readonly readers: readonly number[];
  /** The readers that then wrote the key. Their versions are later ones. */
  readonly updaters?: readonly number[] | undefined;
}

export interface KeyVersions {
  /** The initial version, and those that follow it without a gap in every order. */
  readonly ordered: readonly Version[];
  /** The later versions: none, or at least two. */
  readonly unordered: readonly Version[];
}

/** An order of the `unordered` versions of each key. */
export type VersionOrder = readonly (readonly Version[])[];

/** Extends the known order of a key for as long as only one of the `later` versions can be next. */
export function extendKnownOrder(
  known: readonly Version[],
  later: readonly Version[],
): KeyVersions {
  const ordered = [...known];
  const byWriter = new Map(later.map((version) => [version.writer, version]));
  for (let next = listPossibleFirstVersions(later); next.length === 1;) {
    const version = next[0] as Version;
    ordered.push(version);
    byWriter.delete(version.writer);
    next = (version.updaters ?? []).flatMap((updater) => byWriter.get(updater) ?? []);
  }
  return { ordered, unordered: [...byWriter.values()] };
}

function listPossibleFirstVersions(versions: readonly Version[]): readonly Version[] {
  const updaters = new Set(versions.flatMap((version) => version.updaters ?? []));
  const first = versions.filter(({ writer }) => !updaters.has(writer));
  // Updates that have read each other allow no order, so none is preferred.
  return first.length > 0 ? first : versions;
}

/**
 * Builds Adya's direct serialization graphs, in which a write-write or read-write edge leads only to
 * the writer of the next version (Adya 1999). The inferred dependencies also lead to later
 * versions. Such shortcuts change no isolation level, but they add cycles of other kinds.
 */
export class VersionOrders {
  readonly keys: readonly KeyVersions[];
  /** The edges that the graph of every order has. */
  readonly certainEdges: DependencyEdges;
  readonly #certainGraph: Graph;

  private constructor(keys: readonly KeyVersions[], edges: DependencyEdges, graph: Graph) {
    this.keys = keys;
    this.certainEdges = edges;
    this.#certainGraph = graph;
  }

  static *build(
    keys: readonly KeyVersions[],
    inferred: DependencyEdges,
    meter: WorkMeter,
  ): Task<VersionOrders> {
    const edges = new DependencyEdges(inferred.transactions, inferred.count);
    edges.size = inferred.size;
    const { from, to, kind } = inferred.columns();
    yield* meter.forEach(inferred.count, 1, (i) => {
      if (kind[i] !== WRITE_WRITE && kind[i] !== READ_WRITE)
        edges.add(from[i] as number, to[i] as number, kind[i] as number);
    });
    for (const { ordered } of keys) yield* addNextVersionEdges(edges, ordered, meter);
    return new VersionOrders(keys, edges, yield* buildGraph(edges, ALL_EDGES, meter));
  }

  /** @param kinds - a bit mask of edge kinds other than real time */
  hasCertainEdge(from: number, to: number, kinds: number): boolean {
    const { begin, to: targets, kind } = this.#certainGraph;
    for (let edge = begin[from] as number; edge < (begin[from + 1] as number); edge++) {
      if (targets[edge] === to && ((kind[edge] as number) & kinds) !== 0) return true;
    }
    return false;
  }

  *edgesOf(order: VersionOrder, meter: WorkMeter): Task<DependencyEdges> {
    const edges = this.certainEdges.copy();
    for (const [key, { ordered }] of this.keys.entries())
      yield* addNextVersionEdges(edges, [...ordered.slice(-1), ...(order[key] ?? [])], meter);
    return edges;
  }

  *sortByWriter(compare: (a: number, b: number) => number, meter: WorkMeter): Task<VersionOrder> {
    const order: Version[][] = [];
    for (const { unordered } of this.keys)
      order.push(yield* meter.sort(unordered, (a, b) => compare(a.writer, b.writer)));
    return order;
  }

  /** Returns all orders, or undefined if there may be more than `countMax`. */
  listOrders(countMax: number): readonly VersionOrder[] | undefined {
    let count = 1;
    for (const { unordered } of this.keys) for (let n = unordered.length; n > 1; n--) count *= n;
    if (count > countMax) return undefined;
    let orders: readonly VersionOrder[] = [this.keys.map(() => [])];
    for (const [key, { unordered }] of this.keys.entries()) {
      if (unordered.length === 0) continue;
      const ofKey = listKeyOrders(unordered);
      orders = orders.flatMap((order) => ofKey.map((versions) => order.with(key, versions)));
    }
    return orders;
  }
}

function listKeyOrders(versions: readonly Version[]): readonly (readonly Version[])[] {
  if (versions.length === 0) return [[]];
  return listPossibleFirstVersions(versions).flatMap((first) =>
    listKeyOrders(versions.filter((other) => other !== first)).map((rest) => [first, ...rest]),
  );
}

function addNextVersionEdges(
  edges: DependencyEdges,
  versions: readonly Version[],
  meter: WorkMeter,
): Task {
  return meter.forEach(versions.length - 1, HEAVY_STEP_COST, (i) => {
    const { writer, readers } = versions[i] as Version;
    const next = (versions[i + 1] as Version).writer;
    if (writer >= 0 && writer !== next) edges.add(writer, next, WRITE_WRITE);
    for (const reader of readers) if (reader !== next) edges.add(reader, next, READ_WRITE);
    meter.steps += readers.length;
  });
}
