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
 * How many of the last events are searched for cuts: few at first, because late cuts are better. (A
 * cut is a point where the state is certain.)
 */
const WINDOWS = [256, 2_048, 16_384, Infinity] as const;
/** The share of the remaining effort that the search for cuts may use. */
const CUTS_SHARE = 0.4;
/** A cut with the state that explains most is preferred if it is at most this many events away. */
const NEAR = 200;

/** What is known about a refutation. */
export interface Known extends Pick<Refuted, 'conflict'> {
  /** The rank of a completion up to which no legal order exists. */
  readonly byRank: number;
  /** The stale read that no order can explain, if that is the violation. */
  readonly stale: StaleRead | undefined;
  /**
   * The state that would explain the operation without a place. A cut with this state helps most.
   */
  readonly wanted: Json | undefined;
}

/** Where the search for a counterexample begins: an illegal history, and suspected operations. */
export interface Start {
  readonly weakening: Weakening;
  /** The operations whose outcomes may count, as rows. The preferred ones come first. */
  readonly pool: number[];
  /** True if they are already known to refute. Otherwise this must be checked first. */
  readonly isKnown: boolean;
  /**
   * Only present if it begins in the middle of the history: the state there, and the ids of the
   * operations that the checker added to lead to that state.
   */
  readonly before?: {
    readonly state: Json;
    /** The position of the last event before the beginning. */
    readonly position: number;
    readonly ownIds: ReadonlySet<number>;
  };
}

/** Finds all starting points of one kind. */
export type Stage = (effort: Effort) => Generator<Slice, Iterable<Start>>;

/**
 * The kinds of starting points, from the cheapest to the one that always works:
 *
 * - The operations that surround a stale read.
 * - The conflict that the engine reported.
 * - The history after a cut. This helps if values repeat: any write of a value may then explain a
 *   read of it, so a counterexample that starts at the beginning would keep almost everything.
 * - Everything that had completed.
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
  // A state of kubernetes holds all earlier operations, so a cut would sum up nothing.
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

/** The history after each cut, latest first; but nearby cuts that explain most come before all. */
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
      // Use the operations that the checker added only if nothing else helps.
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

/** The stale read, the mutation that overwrote its value, and all that wrote or saw the value. */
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
  // Writes come first, because they explain most.
  around.sort((a, b) => Number(produces[b] === value) - Number(produces[a] === value) || a - b);
  return [...rows, ...around];
}

/** All operations that had completed by a rank, latest first. */
function completedBy(table: Table, byRank: number | undefined): number[] {
  const { events } = table;
  const rows: number[] = [];
  for (let rank = byRank ?? events.length - 1; rank >= 0; rank--) {
    const event = events[rank] as number;
    if ((event & 1) === 1) rows.push(event >>> 1);
  }
  return rows;
}
