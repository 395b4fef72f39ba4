import type { Json } from '../../../checker/index.ts';
import type { FirstState, FirstStates } from '../histories/read.ts';

/** The initial states of the keys inside transactions, which are called cells here. */
export class CellStates {
  readonly #byKey: ReadonlyMap<string, FirstState>;
  /** Names of `byKey` that a cell had. */
  readonly used: Set<string> = new Set();

  constructor({ byKey = new Map() }: FirstStates) {
    this.#byKey = byKey;
  }

  /**
   * @param all - the state of the whole database: one value for all cells, or an object with a value
   *   for each. For registers it may also be a list of `[cell, value]` pairs
   * @returns undefined if the cell is absent at first
   */
  of(cell: Json, all: FirstState | undefined, isList = false): FirstState | undefined {
    const names = namesOf(cell);
    const name = names.find((its) => this.#byKey.has(its));
    if (name !== undefined) this.used.add(name);
    const own = name === undefined ? undefined : this.#byKey.get(name);
    if (own !== undefined || all?.type !== 'known') return own ?? all;
    const entries = entriesOf(all.state, isList);
    if (entries === undefined) return all;
    const state = names.map((its) => entries.get(its)).find((its) => its !== undefined);
    return state === undefined ? undefined : { type: 'known', state };
  }
}

/** A flag names a cell by its JSON, or a string by its text. */
function namesOf(cell: Json): readonly string[] {
  return typeof cell === 'string' ? [JSON.stringify(cell), cell] : [JSON.stringify(cell)];
}

const known = new WeakMap<object, ReadonlyMap<string, Json> | undefined>();

/** @returns undefined if the state is one value for all cells */
function entriesOf(state: Json, isList: boolean): ReadonlyMap<string, Json> | undefined {
  if (state === null || typeof state !== 'object') return undefined;
  if (isList && Array.isArray(state)) return undefined;
  if (!known.has(state))
    known.set(state, Array.isArray(state) ? pairsOf(state) : new Map(Object.entries(state)));
  return known.get(state);
}

function pairsOf(list: readonly Json[]): ReadonlyMap<string, Json> | undefined {
  const pairs = list.filter((its): its is [Json, Json] => Array.isArray(its) && its.length === 2);
  if (pairs.length < list.length) return undefined;
  return new Map(pairs.map(([cell, value]) => [JSON.stringify(cell), value]));
}

/** A note on names in `--initial KEY=VALUE` that nothing in the history has. */
export function remarksOnUnusedKeys(
  { byKey }: FirstStates,
  used: ReadonlySet<string | undefined>,
): readonly string[] {
  const missing = [...(byKey?.keys() ?? [])].filter((key) => !used.has(key));
  return missing.length === 0
    ? []
    : [`--initial names keys that no operation has: ${listed(missing)}`];
}

/** A remark names at most so many keys. */
const KEYS_MAX = 5;

export function listed(keys: readonly string[]): string {
  return `${keys.slice(0, KEYS_MAX).join(', ')}${keys.length > KEYS_MAX ? ', …' : ''}`;
}
