import type { Json } from '../../history/history.ts';

/**
 * The kinds of map keys, by prefix: number or collection, keyword, string, symbol, character,
 * decimal, tagged value. If keys collide in JSON, the earliest kind keeps the unqualified name,
 * because numbers have no other spelling and operation fields are keywords.
 */
const KINDS = ['', ':', '"', "'", '\\', '.', '#'] as const;
export type KeyKind = (typeof KINDS)[number];

/**
 * Builds a JSON object from an EDN map. If two keys have the same string form (`:a` and `"a"`), one
 * keeps its EDN spelling, regardless of their order.
 */
export class EdnMapBuilder {
  readonly value: Record<string, Json> = {};
  /** The kind of each non-keyword key, repeated once for each time the key was renamed. */
  #kinds: Map<string, string> | undefined;

  /** Returns false for a duplicate key. */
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
