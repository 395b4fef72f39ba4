import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray } from '../history/json.ts';
import type { Beginnings, FirstOperation } from './setup.ts';
import { candidateInitialValues, type RegisterAccess } from './initial-values.ts';
import { groupBy } from '../iterables.ts';

/** A transaction's access to one cell. */
export interface TransactionKeyAccess extends RegisterAccess {
  readonly cell: Json;
}

type KeyValuePair = readonly [cell: Json, value: Json];

/** The initial states of a multi-register: `{"x": 0}`, `[["x", 0]]`, or one value for all cells. */
export function cellInitialStates(
  accessesOf: (operation: Operation) => readonly TransactionKeyAccess[],
  hasDelete: boolean,
): Beginnings {
  const txn = (cells: readonly KeyValuePair[]): FirstOperation => {
    const parts = cells.map(([cell, value]) =>
      value === null ? ['delete', cell, null] : ['write', cell, value],
    );
    return { f: 'txn', input: parts, output: parts };
  };
  const byCell = (
    operations: readonly Operation[],
  ): readonly (readonly [Json, readonly TransactionKeyAccess[]])[] => {
    const demands = groupBy(operations.flatMap(accessesOf), ({ cell }) => canonicalJson(cell));
    return [...demands.values()].map((its) => [its[0]?.cell ?? null, its]);
  };
  const ofCells: NonNullable<Beginnings['ofCells']> = (stateOf, operations) => {
    const known: KeyValuePair[] = [];
    const open: FirstOperation[] = [];
    for (const [cell, demands] of byCell(operations)) {
      const state = stateOf(cell);
      const values = state === undefined ? candidateInitialValues(demands) : [state];
      // Without `delete`, an absent cell cannot be set up by a write, so null is dropped here.
      const able = values.filter((value) => hasDelete || value !== null);
      if (able.length > 1) for (const value of able) open.push(txn([[cell, value]]));
      else if (able[0] !== undefined && able[0] !== null) known.push([cell, able[0]]);
    }
    return [...(known.length === 0 ? [] : [[txn(known)]]), ...(open.length === 0 ? [] : [open])];
  };
  return {
    ofCells,
    at(state, operations) {
      const cells =
        parseCellValues(state) ?? byCell(operations()).map(([cell]): KeyValuePair => [cell, state]);
      const held = cells.filter(([, value]) => value !== null);
      return held.length === 0 ? [] : [[txn(held)]];
    },
    any: (operations) => [ofCells(() => undefined, operations)],
  };
}

/** Parses a state as [cell, value] pairs. Returns undefined if it is one value for all cells. */
function parseCellValues(state: Json): readonly KeyValuePair[] | undefined {
  if (state === null) return [];
  if (!isArray(state)) return typeof state === 'object' ? Object.entries(state) : undefined;
  const isPair = (each: Json): each is KeyValuePair => isArray(each) && each.length === 2;
  return state.every(isPair) ? state : undefined;
}
