import type { Json } from '../../history/history.ts';

/**
 * What a key of a map is, by what it is written with: a number or a collection, a keyword, a text, a symbol, a
 * character, a number with decimals, something tagged. Of keys that JSON calls the same the first of these gets the
 * plain name: a number has no other, and the fields of an operation are keywords.
 */
const KINDS = ['', ':', '"', "'", '\\', '.', '#'] as const;
export type KeyKind = (typeof KINDS)[number];

/**
 * The members of a map. JSON has only texts for keys: where two that differ have one text (`:a` and `"a"`), one of them
 * is called as it is written, the same one in whatever order they stand.
 */
export class Members {
  readonly value: Record<string, Json> = {};
  /** Of names whose key is no keyword: its kind, once more for each time that it was renamed. */
  #kinds: Map<string, string> | undefined;

  /** @returns false where the map has that key already */
  add(name: string, kind: KeyKind, value: Json): boolean {
    if (kind !== ':' || name === '__proto__' || Object.hasOwn(this.value, name)) {
      return this.#add(name, kind, value);
    }
    this.value[name] = value;
    return true;
  }

  #add(name: string, kind: string, value: Json): boolean {
    if (!Object.hasOwn(this.value, name)) {
      this.#set(name, kind, value);
      return true;
    }
    const other = this.#kinds?.get(name) ?? ':';
    if (other === kind) return false;
    if (rank(kind) > rank(other)) return this.#rename(name, kind, value);
    const before = this.value[name] ?? null;
    this.#set(name, kind, value);
    return this.#rename(name, other, before);
  }

  #rename(name: string, kind: string, value: Json): boolean {
    const [mark = ''] = kind;
    const written = mark === '"' ? JSON.stringify(name) : mark + name;
    return this.#add(written, kind + mark, value);
  }

  #set(name: string, kind: string, value: Json): void {
    if (kind !== ':') (this.#kinds ??= new Map<string, string>()).set(name, kind);
    else this.#kinds?.delete(name);
    if (name !== '__proto__') this.value[name] = value;
    else Object.defineProperty(this.value, name, { value, enumerable: true, configurable: true });
  }
}

function rank(kind: string): number {
  return KINDS.length * kind.length + KINDS.findIndex((each) => each === kind.slice(0, 1));
}
