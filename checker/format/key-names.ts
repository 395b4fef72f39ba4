import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';

/** Only such a text may be what another kind of value looks like. */
const LIKE_JSON = /^(?:[-\d[{]|true$|false$)/;

/**
 * Names of objects. A key may be any value, and a name is a text: 7 is called `7`, and so is `"7"`, unless both occur.
 * Then the one that came later is named as what it is.
 */
export class KeyNames {
  /** What has a name that may be that of two, by the name. */
  readonly #owners = new Map<string, string>();

  of(key: Json): string {
    const isText = typeof key === 'string';
    if (isText && !LIKE_JSON.test(key)) return key;
    const json = canonicalJson(key);
    const name = isText ? key : json;
    const owner = this.#owners.get(name);
    if (owner === undefined) this.#owners.set(name, json);
    if (owner === undefined || owner === json) return name;
    return isText ? json : `${json} (${typeof key === 'number' ? 'number' : 'JSON'})`;
  }
}
