/**
 * The time to visibility: how long after its acknowledgment a write is returned by every read of a node.
 *
 * It lies between the start of the last read that missed the write and the start of the next read.
 * The figures use the later time, so they are upper bounds.
 */
import type { Columns } from '../../../checker/index.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { MISSING_INDEX, READ_KIND, WRITE_KIND } from './effects.ts';
import type { StaleReadEvidence } from './late-reads.ts';
import type { RegisterAnalysis } from './register.ts';
import type { RegisterVersions } from './versions.ts';

/** A write is unobserved if its node served more other operations than this between the two bounds. */
const OPERATIONS_BETWEEN_BOUNDS_MAX = 50;
const FRESH_SERIES_FACTOR = 2;
const UNREAD_WRITE = { leastNs: 0, mostNs: Infinity, isObserved: false, isPending: false };

/** What the reads of one node show about one acknowledged write. */
export interface WriteVisibility {
  readonly acknowledgedNs: number;
  /** The time until the last read that missed the write; 0 if none did. */
  readonly leastNs: number;
  /** The time until the next read of the key; Infinity if none followed. */
  readonly mostNs: number;
  /** Whether that read followed soon enough to measure the node, and not the choice of keys. */
  readonly isObserved: boolean;
  /** Whether the history ends without proof that the node has stopped missing the write. */
  readonly isPending: boolean;
}

/** The stale reads of one node that have the same oldest missed write. */
export interface LagEpisode {
  readonly invokedNs: number;
  /** When the write was acknowledged or first read. */
  readonly confirmedNs: number;
  readonly lastMissNs: number;
  readonly misses: number;
  /** See `WriteVisibility.isPending`. */
  readonly isPending: boolean;
}

/** The observations of one node, which is the endpoint that returned the reads. */
export interface NodeObservations {
  /** Null if the history names no node. */
  readonly node: string | null;
  readonly writes: WriteVisibility[];
  readonly episodes: LagEpisode[];
  /** The start of each successful operation of the node, ascending. */
  readonly operationsNs: Float64Array;
  /** The start and the age of each stale read. */
  readonly staleReadsNs: number[];
  readonly staleAgesNs: number[];
  /** The start of the node's first and last measured read. */
  firstReadNs: number;
  lastReadNs: number;
  /** The invocation time of the newest write that the node has returned. */
  newestReturnedNs: number;
}

/** Collects the observations of all nodes, one register at a time. */
export class VisibilityCollector {
  readonly #operationsNs: ReadonlyMap<string | null, Float64Array>;
  readonly #nodes = new Map<string | null, NodeObservations>();
  /** The acknowledgments of the writes of each register, and the nodes that have read or redirected it. */
  readonly #registers: { acknowledgedNs: number[]; readers: (string | null)[] }[] = [];

  constructor(history: Columns) {
    const times = new Map<string | null, number[]>();
    const silent = new Map(history.nodes.entries());
    for (let row = 0; row < history.size; row++) {
      if (history.returnTime[row] === Infinity) continue;
      if (history.isRedirected[row] === 0) silent.delete(history.node[row] as number);
      silent.delete(history.servedBy[row] as number);
      getOrCreate(times, endpointOf(history, row), () => []).push(
        history.invokeTime[row] as number,
      );
    }
    this.#operationsNs = new Map(
      Array.from(times, ([node, ns]) => [node, Float64Array.from(ns).sort()]),
    );
    // A node on which every operation failed or was redirected must not drop out of the results.
    for (const node of silent.values()) this.#observationsOf(node);
  }

  #observationsOf(node: string | null): NodeObservations {
    return getOrCreate(this.#nodes, node, () => ({
      node,
      writes: [],
      episodes: [],
      staleReadsNs: [],
      staleAgesNs: [],
      operationsNs: this.#operationsNs.get(node) ?? new Float64Array(),
      firstReadNs: Infinity,
      lastReadNs: -Infinity,
      newestReturnedNs: -Infinity,
    }));
  }

  /** Omits a node that accepted writes and served only the reads after the last one. */
  listObservations(): readonly NodeObservations[] {
    const lastWriteNs = this.#registers
      .flatMap(({ acknowledgedNs }) => acknowledgedNs)
      .reduce((max, ns) => Math.max(max, ns), -Infinity);
    const all = [...this.#nodes.values()];
    const read = all.filter(
      ({ operationsNs: [firstNs = Infinity], firstReadNs, episodes }) =>
        firstNs >= lastWriteNs || firstReadNs < lastWriteNs || episodes.length > 0,
    );
    return (read.length === 0 ? all : read).map((one) => {
      const unread = this.#registers
        .flatMap(({ acknowledgedNs, readers }) =>
          readers.includes(one.node) ? [] : acknowledgedNs,
        )
        .map((acknowledgedNs) => ({ ...UNREAD_WRITE, acknowledgedNs }));
      return { ...one, writes: one.writes.concat(unread) };
    });
  }

  addRegister({ versions, late }: Pick<RegisterAnalysis, 'versions' | 'late'>): void {
    if (versions === undefined) return;
    const { table, kind, of } = versions;
    const reads = new Map<string | null, number[]>();
    const acknowledgedNs: number[] = [];
    const { nodes, node: asked, isRedirected } = table.columns;
    // A node that redirects the reads of a key, as that of another shard does, need not have its writes.
    const redirecting = new Set<string | null>();
    for (let row = 0; row < table.size; row++) {
      if (kind[row] === WRITE_KIND && table.isCompleted(row))
        acknowledgedNs.push(table.columns.returnTime[row] as number);
      if (kind[row] !== READ_KIND || of[row] === MISSING_INDEX) continue;
      getOrCreate(reads, endpointOf(table.columns, row), () => []).push(row);
      if (isRedirected[row] === 1) redirecting.add(nodes[asked[row] as number] ?? null);
    }
    this.#registers.push({ acknowledgedNs, readers: [...reads.keys(), ...redirecting] });
    const stale = Map.groupBy(late, ({ row }) => endpointOf(table.columns, row));
    for (const [node, rows] of reads) {
      const observed = this.#observationsOf(node);
      const own = { rows, stale: stale.get(node) ?? [] };
      const pendingNs = findPendingMissNs(versions, own);
      observeEpisodes(observed, versions, own, pendingNs);
      observeWrites(observed, versions, own, pendingNs);
    }
  }
}

/**
 * A node that forwards its reads is still the place at which an application sees the data. A node
 * that redirects them is not.
 */
function endpointOf({ nodes, node, servedBy, isRedirected }: Columns, row: number): string | null {
  const first = isRedirected[row] === 1 ? undefined : nodes[node[row] as number];
  return first ?? nodes[servedBy[row] as number] ?? null;
}

/** The measured reads of one node in one register, and the stale ones among them, by invocation. */
interface NodeReads {
  readonly rows: readonly number[];
  readonly stale: readonly StaleReadEvidence[];
}

/**
 * Returns the start of the node's last stale read, unless later reads prove that the node has advanced.
 * If fresh reads lie between the misses of one write, the node has replicas behind it. Only a much
 * longer series of fresh reads is then a proof.
 */
function findPendingMissNs(
  { table }: RegisterVersions,
  { rows, stale }: NodeReads,
): number | undefined {
  const last = stale.at(-1);
  if (last === undefined) return undefined;
  const positions = stale
    .filter(({ newer }) => newer === last.newer)
    .map(({ row }) => countValuesBelow(rows, row));
  const freshMax = positions.reduce(
    (max, at, i) => Math.max(max, at - (positions[i - 1] ?? at) - 1),
    0,
  );
  const isPending = rows.length - 1 - (positions.at(-1) ?? 0) <= FRESH_SERIES_FACTOR * freshMax;
  return isPending ? table.columns.invokeTime[last.row] : undefined;
}

function observeEpisodes(
  observed: NodeObservations,
  { table, of, writer }: RegisterVersions,
  { rows, stale }: NodeReads,
  pendingNs: number | undefined,
): void {
  const { invokeTime, returnTime } = table.columns;
  for (const row of rows) {
    const writtenNs = invokeTime[writer[of[row] as number] as number] ?? -Infinity;
    observed.firstReadNs = Math.min(observed.firstReadNs, invokeTime[row] as number);
    observed.lastReadNs = Math.max(observed.lastReadNs, invokeTime[row] as number);
    observed.newestReturnedNs = Math.max(observed.newestReturnedNs, writtenNs);
  }
  for (const { row, lateNs } of stale) {
    observed.staleReadsNs.push(invokeTime[row] as number);
    observed.staleAgesNs.push(lateNs ?? 0);
  }
  for (const [newer, misses] of Map.groupBy(stale, (one) => one.newer)) {
    const { row, proof } = misses.at(-1) as StaleReadEvidence;
    observed.episodes.push({
      invokedNs: invokeTime[newer] as number,
      confirmedNs: returnTime[proof] as number,
      lastMissNs: invokeTime[row] as number,
      misses: misses.length,
      isPending: invokeTime[row] === pendingNs,
    });
  }
}

/** A stale read misses every acknowledged write that began after its own version was confirmed. */
function observeWrites(
  { writes, operationsNs }: NodeObservations,
  { table, kind, of, invokedBefore }: RegisterVersions,
  { rows, stale }: NodeReads,
  pendingNs: number | undefined,
): void {
  const { invokeTime, returnTime } = table.columns;
  /** The last stale read that misses the writes from a row on, and the last that misses a row. */
  const [missFrom, missOf] = [new Map<number, number>(), new Map<number, number>()];
  for (const { row, newer } of stale) {
    missFrom.set(invokedBefore[of[row] as number] as number, row);
    missOf.set(newer, row);
  }
  const ranks = Int32Array.from(rows).map((row) => table.invoke[row] as number);
  let lastMiss = MISSING_INDEX;
  for (let row = 0; row < table.size; row++) {
    lastMiss = Math.max(lastMiss, missFrom.get(row) ?? MISSING_INDEX);
    if (kind[row] !== WRITE_KIND || !table.isCompleted(row)) continue;
    const miss = Math.max(lastMiss, missOf.get(row) ?? MISSING_INDEX);
    const [acknowledgedNs, acknowledged] = [returnTime[row] as number, table.return[row] as number];
    const isMissed = (table.invoke[miss] ?? -1) > acknowledged;
    const fromNs = isMissed ? (invokeTime[miss] as number) : acknowledgedNs;
    const next =
      rows[countValuesBelow(ranks, 1 + (isMissed ? (table.invoke[miss] as number) : acknowledged))];
    const untilNs = next === undefined ? Infinity : (invokeTime[next] as number);
    const isObserved =
      next !== undefined &&
      countValuesBelow(operationsNs, untilNs) - countValuesBelow(operationsNs, fromNs) <=
        OPERATIONS_BETWEEN_BOUNDS_MAX;
    writes.push({
      acknowledgedNs,
      leastNs: fromNs - acknowledgedNs,
      mostNs: untilNs - acknowledgedNs,
      isObserved,
      isPending: isMissed && fromNs === pendingNs,
    });
  }
}
