import type { Json } from '../../../checker/index.ts';
import type { InitialState, InitialStates } from '../histories/read.ts';

/** The initial states of the keys that transactions access (cells). */
export class InitialTxnKeyStates {
  readonly #byKey: ReadonlyMap<string, InitialState>;
  /** The names in `byKey` that matched a cell. */
  readonly used: Set<string> = new Set();

  constructor({ byKey = new Map() }: InitialStates) {
    this.#byKey = byKey;
  }

  /**
   * Returns the initial state of a cell, or undefined if the cell starts absent.
   *
   * @param all - the database's state: one value for all cells, an object with a value per cell or,
   *   for registers, a list of `[cell, value]` pairs
   */
  initialStateOfKey(
    cell: Json,
    all: InitialState | undefined,
    isList = false,
  ): InitialState | undefined {
    const names = listKeySpellings(cell);
    const name = names.find((its) => this.#byKey.has(its));
    if (name !== undefined) this.used.add(name);
    const own = name === undefined ? undefined : this.#byKey.get(name);
    if (own !== undefined || all?.type !== 'known') return own ?? all;
    const entries = splitStateByKey(all.state, isList);
    if (entries === undefined) return all;
    const state = names.map((its) => entries.get(its)).find((its) => its !== undefined);
    return state === undefined ? undefined : { type: 'known', state };
  }
}

/** Returns the names of a cell in `--initial`: its JSON and, for a string, its unquoted text. */
function listKeySpellings(cell: Json): readonly string[] {
  return typeof cell === 'string' ? [JSON.stringify(cell), cell] : [JSON.stringify(cell)];
}

const entriesCache = new WeakMap<object, ReadonlyMap<string, Json> | undefined>();

/** Returns the state per cell, or undefined if the state is a single value for all cells. */
function splitStateByKey(state: Json, isList: boolean): ReadonlyMap<string, Json> | undefined {
  if (state === null || typeof state !== 'object') return undefined;
  if (isList && Array.isArray(state)) return undefined;
  if (!entriesCache.has(state))
    entriesCache.set(
      state,
      Array.isArray(state) ? parseKeyStatePairs(state) : new Map(Object.entries(state)),
    );
  return entriesCache.get(state);
}

function parseKeyStatePairs(list: readonly Json[]): ReadonlyMap<string, Json> | undefined {
  const pairs = list.filter((its): its is [Json, Json] => Array.isArray(its) && its.length === 2);
  if (pairs.length < list.length) return undefined;
  return new Map(pairs.map(([cell, value]) => [JSON.stringify(cell), value]));
}

/** Returns a note on keys in `--initial KEY=VALUE` that do not occur in the history. */
export function makeUnusedKeysNote(
  { byKey }: InitialStates,
  used: ReadonlySet<string | undefined>,
): readonly string[] {
  const missing = [...(byKey?.keys() ?? [])].filter((key) => !used.has(key));
  return missing.length === 0
    ? []
    : [`--initial names keys that do not occur in the history: ${formatKeys(missing)}`];
}

const LISTED_KEYS_MAX = 5;

export function formatKeys(keys: readonly string[]): string {
  return `${keys.slice(0, LISTED_KEYS_MAX).join(', ')}${keys.length > LISTED_KEYS_MAX ? ', …' : ''}`;
}
