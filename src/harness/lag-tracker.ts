import type { Json } from '../../checker/index.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { SECOND } from '../lib/duration.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import type { FinishedOperation } from './recorder.ts';

/** A key lives this many times as long as the lag. Its reads then have the age of the lag, except at first. */
const KEY_AGE_PER_LAG = 5;

/** A write that was acknowledged, or whose value a read has returned. */
interface ConfirmedWrite {
  /** -Infinity while the write that a read has confirmed is still pending. */
  readonly invokedNs: number;
  readonly confirmedNs: number;
}

interface TrackedKey {
  /** In the order of their confirmation. */
  readonly writes: ConfirmedWrite[];
  readonly positions: Map<Json, number>;
  /** The invocation time of each write with an unknown outcome, by its value. */
  readonly unacknowledged: Map<Json, number>;
  /** For each node whose last read was stale, the oldest write that this read missed. */
  readonly missed: Map<NodeId, Omit<MissedWrite, 'key'>>;
  /** For each node, the write of its last miss and the number of fresh reads since then. */
  readonly lastMiss: Map<NodeId, { readonly write: ConfirmedWrite; freshReads: number }>;
  /** Whether the key may have become absent again. */
  mayBeDeleted: boolean;
}

/** The oldest write of a key that the last read of a node missed. */
export interface MissedWrite extends ConfirmedWrite {
  readonly key: string;
  /** If the node redirected the read: the node that served it, or '' if that is unknown. */
  readonly redirectedTo?: string;
}

/**
 * Follows during a run how far the reads of registers with unique values are behind. It steers the
 * run, whereas the figures in the results come from the history.
 */
export class LagTracker {
  readonly #workload: Pick<Workload, 'effects'>;
  readonly #keys = new Map<string, TrackedKey>();
  readonly #freshSeries = new Map<NodeId, number>();
  #newestWrite: MissedWrite | undefined;
  #newestReadNs = -Infinity;
  #lag = { ns: 0, atNs: 0 };

  constructor(workload: Pick<Workload, 'effects'>) {
    this.#workload = workload;
  }

  /** @param setsKeyAge - whether the staleness of this operation may lengthen the life of the keys */
  record(operation: FinishedOperation, setsKeyAge: boolean): void {
    const { invocation, completion, invokedNs, completedNs } = operation;
    const { key, f } = invocation;
    if (key === undefined) return;
    const tracked = getOrCreate(this.#keys, key, createTrackedKey);
    tracked.mayBeDeleted ||= f === 'delete';
    if (completion.type === 'info') this.#recordUnknownWrite(tracked, operation);
    if (completion.type !== 'ok') return;
    for (const { type, value } of this.#workload.effects?.(invocation, completion) ?? []) {
      if (type === 'wrote') {
        confirmWrite(tracked, value, { invokedNs, confirmedNs: completedNs });
        this.#newestWrite = { key, invokedNs, confirmedNs: completedNs };
        continue;
      }
      const missed = this.#findMissedWrite(tracked, value, operation);
      const redirectedTo =
        completion.isRedirected === true ? (completion.servedBy ?? '') : undefined;
      this.#recordRead(tracked, operation.node, missed, redirectedTo);
      if (missed !== undefined && setsKeyAge)
        this.#recordLag(invokedNs - missed.confirmedNs, invokedNs);
    }
  }

  /** Such a write may have taken effect. Once one node has returned it, the others must catch up. */
  #recordUnknownWrite(tracked: TrackedKey, { invocation, invokedNs }: FinishedOperation): void {
    const applied = { type: 'ok', value: invocation.value, applied: true } as const;
    for (const { type, value } of this.#workload.effects?.(invocation, applied) ?? []) {
      if (type !== 'wrote') continue;
      const position = tracked.positions.get(value) ?? -1;
      const returned = tracked.writes[position];
      if (returned === undefined) tracked.unacknowledged.set(value, invokedNs);
      else tracked.writes[position] = { ...returned, invokedNs };
    }
  }

  /**
   * A redirected read stays with the first node, which may be the only way to its server. A fresh
   * one ends the wait for that node, because a deposed leader never serves the key again.
   */
  #recordRead(
    tracked: TrackedKey,
    node: NodeId,
    missed: ConfirmedWrite | undefined,
    redirectedTo: string | undefined,
  ): void {
    const last = tracked.lastMiss.get(node);
    if (missed === undefined) {
      tracked.missed.delete(node);
      if (last !== undefined) last.freshReads++;
      return;
    }
    if (last?.write === missed && last.freshReads > this.findFreshSeriesMax(node))
      this.#freshSeries.set(node, last.freshReads);
    tracked.missed.set(node, redirectedTo === undefined ? missed : { ...missed, redirectedTo });
    tracked.lastMiss.set(node, { write: missed, freshReads: 0 });
  }

  /** Returns the largest number of fresh reads between two misses of one write on the node. */
  findFreshSeriesMax(node: NodeId): number {
    return this.#freshSeries.get(node) ?? 0;
  }

  #findMissedWrite(
    tracked: TrackedKey,
    value: Json,
    { invokedNs, completedNs }: FinishedOperation,
  ): ConfirmedWrite | undefined {
    const { writes, positions, mayBeDeleted } = tracked;
    const isAbsent = value === null || value === '';
    if (isAbsent && mayBeDeleted) return undefined;
    if (!isAbsent && !positions.has(value))
      confirmWrite(tracked, value, {
        invokedNs: tracked.unacknowledged.get(value) ?? -Infinity,
        confirmedNs: completedNs,
      });
    const position = positions.get(value) ?? -1;
    const returned = writes[position];
    this.#newestReadNs = Math.max(this.#newestReadNs, returned?.invokedNs ?? -Infinity);
    for (let i = position + 1; i < writes.length; i++) {
      const write = writes[i] as ConfirmedWrite;
      if (write.confirmedNs >= invokedNs) break;
      if (write.invokedNs > (returned?.confirmedNs ?? -Infinity)) return write;
    }
    return undefined;
  }

  #recordLag(ns: number, atNs: number): void {
    if (KEY_AGE_PER_LAG * ns >= this.findKeyAgeNsMin(atNs)) this.#lag = { ns, atNs };
  }

  /** Returns how long a key must stay in use to outlive the recent lag. */
  findKeyAgeNsMin(nowNs: number): number {
    const ageNs = KEY_AGE_PER_LAG * this.#lag.ns;
    return nowNs - this.#lag.atNs > ageNs + SECOND ? 0 : ageNs;
  }

  /** Lists the keys whose last read on the node was stale, the oldest missed write first. */
  listMissedWrites(node: NodeId): readonly MissedWrite[] {
    return [...this.#keys]
      .flatMap(([key, { missed }]) => {
        const write = missed.get(node);
        return write === undefined ? [] : { key, ...write };
      })
      .toSorted((a, b) => a.confirmedNs - b.confirmedNs);
  }

  /** The last acknowledged write, unless its key was deleted here. */
  get newestWrite(): MissedWrite | undefined {
    return this.#keys.has(this.#newestWrite?.key ?? '') ? this.#newestWrite : undefined;
  }

  /** The time at which a write was last acknowledged, or first returned by a read. */
  findLastConfirmationNs(): number | undefined {
    const ns = this.#keys
      .values()
      .reduce(
        (max, { writes }) => Math.max(max, writes.at(-1)?.confirmedNs ?? -Infinity),
        -Infinity,
      );
    return ns === -Infinity ? undefined : ns;
  }

  /** The invocation time of the newest write that any read has returned. */
  get newestReadNs(): number {
    return this.#newestReadNs;
  }

  deleteKey(key: string): void {
    this.#keys.delete(key);
  }
}

function createTrackedKey(): TrackedKey {
  return {
    writes: [],
    positions: new Map(),
    unacknowledged: new Map(),
    missed: new Map(),
    lastMiss: new Map(),
    mayBeDeleted: false,
  };
}

function confirmWrite({ writes, positions }: TrackedKey, value: Json, write: ConfirmedWrite): void {
  positions.set(value, writes.push(write) - 1);
}
