import type { Refuted } from '../engines/decision.ts';
import type { Slice } from '../engines/run.ts';
import type { Json } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { kubernetes } from '../models/kubernetes/index.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import { behindCut, overlappingCut } from './behind-cut.ts';
import type { Cut } from './configurations.ts';
import { EffectStates } from './effect-states.ts';
import type { Effort } from './effort.ts';
import type { StaleRead } from './stale-read.ts';
import { traceCuts } from './trace-cuts.ts';
import { Weakening } from './weakening.ts';

/**
 * The numbers of final events that are searched for cuts (points where the state is certain). Small
 * windows come first, because late cuts give smaller counterexamples.
 */
const WINDOWS = [256, 2_048, 16_384, Infinity] as const;
/** The share of the remaining work budget that the search for cuts may use. */
const CUTS_SHARE = 0.4;
/** A cut with the preferred state is tried first if it is fewer than this many events away. */
const NEAR = 200;

/** The known facts about a violation, which guide the search for a counterexample. */
export interface Known extends Pick<Refuted, 'conflict'> {
  /** The rank of a completion that ends a non-linearizable prefix. */
  readonly byRank: number;
  /** The stale read, if the violation is one. */
  readonly stale: StaleRead | undefined;
  /** The state that the failing operation requires. A cut with this state is the most useful. */
  readonly wanted: Json | undefined;
}

/** A starting point for minimization: an illegal history and its candidate operations. */
export interface Start {
  readonly weakening: Weakening;
  /** The rows of the operations that may keep their outcomes, in order of preference. */
  readonly pool: number[];
  /** True if the pool is known to refute the history. Otherwise that must be checked first. */
  readonly isKnown: boolean;
  /**
   * Present only if the history starts at a cut: the state there, and the ids of the synthetic
   * operations that establish it.
   */
  readonly before?: {
    readonly state: Json;
    /** The position of the last event before the cut. */
    readonly position: number;
    readonly ownIds: ReadonlySet<number>;
  };
}

/** A strategy that finds starting points for minimization. */
export type Stage = (effort: Effort) => Generator<Slice, Iterable<Start>>;

/**
 * Returns the strategies for finding starting points, from the cheapest to the fallback:
 *
 * - The operations around a stale read.
 * - The conflict that the engine reported.
 * - The history after a cut. This helps if values repeat: any write of a value may then explain a
 *   read of it, so a counterexample from the start of the history would keep almost everything.
 * - All completed operations.
 */
export function stagesOf(table: Table, model: Model, known: Known): readonly Stage[] {
  const { conflict, stale, byRank } = known;
  const states = new EffectStates(table, model);
  const stages: Stage[] = [];
  const fromWhole = (pool: (whole: Weakening) => number[], isKnown: boolean): void => {
    stages.push(function* (effort) {
      effort.spend(table.size);
      yield 'running';
      const weakening = new Weakening(table, model);
      return [{ weakening, pool: pool(weakening), isKnown }];
    });
  };
  if (stale !== undefined) fromWhole((whole) => aroundStale(whole, stale), false);
  if (conflict !== undefined && conflict.length > 0) {
    fromWhole(() => conflict.filter((row) => table.isCompleted(row)), false);
  }
  // A kubernetes state contains all earlier operations, so a cut would summarize nothing.
  for (const window of model === kubernetes ? [] : WINDOWS) {
    const first = Math.max(0, byRank + 1 - window);
    stages.push(function* (effort) {
      const stretch = { first, last: byRank };
      const found = yield* traceCuts(table, states, stretch, effort.part(CUTS_SHARE));
      return startsBehind(found, table, model, known);
    });
    if (first === 0) break;
  }
  fromWhole(() => completedBy(table, byRank), true);
  return stages;
}

/** Yields the history after each cut: nearby cuts with the preferred state, then the latest. */
function* startsBehind(
  cuts: readonly Cut[],
  table: Table,
  model: Model,
  { byRank, wanted }: Known,
): Generator<Start> {
  const isMatch = ({ rank, state }: Cut): boolean =>
    wanted !== undefined && byRank - rank < NEAR && sameJson(state, wanted);
  const sorted = cuts
    .filter(({ rank }) => rank <= byRank)
    .toSorted((a, b) => Number(isMatch(b)) - Number(isMatch(a)) || b.rank - a.rank);
  for (const cut of sorted) {
    for (const begin of [overlappingCut, behindCut]) {
      const rest = begin(cut, table, model, byRank);
      if (rest === undefined) continue;
      const isOwn = (row: number): boolean => rest.ownIds.has(rest.table.id(row));
      const rows = completedBy(rest.table, undefined).filter((row) => !rest.isWeak(row));
      // Synthetic operations have the lowest preference.
      const pool = [...rows.filter((row) => !isOwn(row)), ...rows.filter(isOwn)];
      const position = positionOf(table, cut.rank - 1);
      const before = { state: cut.state, position, ownIds: rest.ownIds };
      yield { weakening: new Weakening(rest.table, model), pool, isKnown: false, before };
    }
  }
}

function positionOf(table: Table, rank: number): number {
  const event = table.events[rank];
  if (event === undefined) return -1;
  const { invoke, return: returns } = table.columns;
  return ((event & 1) === 1 ? returns : invoke)[event >>> 1] as number;
}

/** Returns the stale read, the overwriting mutation, and the value's writers and readers. */
function aroundStale({ table, overwrites }: Weakening, stale: StaleRead): number[] {
  const rows = [stale.read, stale.overwrittenBy].map(({ id }) => table.rowOf(id) ?? -1);
  if (overwrites === undefined) return rows;
  const value = table.columns.values.id(stale.value);
  const { produces, requires } = overwrites;
  const end = table.return[rows[0] as number] as number;
  const around: number[] = [];
  for (let row = 0; row < table.size && (table.invoke[row] as number) < end; row++) {
    if (produces[row] !== value && requires[row] !== value) continue;
    if ((table.return[row] as number) < end && !rows.includes(row)) around.push(row);
  }
  // Writes come first, because they explain the violation best.
  around.sort((a, b) => Number(produces[b] === value) - Number(produces[a] === value) || a - b);
  return [...rows, ...around];
}

/** Returns the operations that had completed by a rank, latest first. */
function completedBy(table: Table, byRank: number | undefined): number[] {
  const { events } = table;
  const rows: number[] = [];
  for (let rank = byRank ?? events.length - 1; rank >= 0; rank--) {
    const event = events[rank] as number;
    if ((event & 1) === 1) rows.push(event >>> 1);
  }
  return rows;
}
