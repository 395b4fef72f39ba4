import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';

/** Matches strings that could be mistaken for the JSON form of another type. */
const JSON_LOOKALIKE_PATTERN = /^(?:[-\d[{]|true$|false$)/;

/**
 * Converts keys of any JSON type to string names. Both 7 and "7" are named `7`, unless both occur;
 * the later one then gets a name that shows its type.
 */
export class KeyNameAssigner {
  /** Maps each potentially ambiguous name to the JSON of the key that has it. */
  readonly #owners = new Map<string, string>();

  assignUniqueKeyName(key: Json): string {
    const isText = typeof key === 'string';
    if (isText && !JSON_LOOKALIKE_PATTERN.test(key)) return key;
    const json = canonicalJson(key);
    const name = isText ? key : json;
    const owner = this.#owners.get(name);
    if (owner === undefined) this.#owners.set(name, json);
    if (owner === undefined || owner === json) return name;
    return isText ? json : `${json} (${typeof key === 'number' ? 'number' : 'JSON'})`;
  }
}
