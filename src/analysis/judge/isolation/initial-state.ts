import type { Json } from '../../../../checker/index.ts';
import type { InitialStates } from '../../histories/read.ts';
import type { ReadTransactions } from '../../histories/transactions.ts';
import { UserError } from '../../../lib/user-error.ts';
import { CellStates, noteUnusedKeys } from '../cell-states.ts';

/**
 * Adds the `--initial` states to a transaction history.
 *
 * @param hasEventKeys - true if each key is a pair of a database and a key within it
 * @throws UserError GONG-E276 if the initial state of a list is not an array
 */
export function withInitialState(
  read: ReadTransactions,
  states: InitialStates | undefined,
  hasEventKeys: boolean,
): ReadTransactions {
  if (states === undefined) return read;
  const { history } = read;
  const { values, hasRegisters = false } = history;
  const cells = new CellStates(states);
  const initial = new Map<number, readonly number[] | 'unknown'>();
  for (let key = 0; key < history.keys; key++) {
    const name = history.keyAt(key);
    const [database, cell] = hasEventKeys ? (name as readonly [string, Json]) : [undefined, name];
    const own = database === undefined ? undefined : states.byKey?.get(database);
    if (database !== undefined) cells.used.add(database);
    const first = cells.of(cell, own ?? states.all, !hasRegisters);
    if (first?.type === 'unknown') initial.set(key, 'unknown');
    if (first?.type !== 'known' || first.state === null) continue;
    const { state } = first;
    if (!hasRegisters && !Array.isArray(state)) throw notAListError(state);
    const elements = hasRegisters ? [state] : (state as readonly Json[]);
    if (elements.length > 0)
      initial.set(
        key,
        elements.map((element) => values.id(element)),
      );
  }
  const remarks = [...read.remarks, ...noteUnusedKeys(states, cells.used)];
  return { ...read, history: { ...history, initial }, remarks };
}

function notAListError(state: Json): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E276',
    what: `--initial ${JSON.stringify(state)} is not a list`,
    why: 'the transactions append to lists',
    fix: "pass a list, such as --initial '[0]' or --initial 'x=[1,2]'",
  });
}
