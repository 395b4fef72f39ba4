import type { Json } from '../../history/history.ts';

/**
 * The kinds of map keys, by prefix: number or collection, keyword, string, symbol, character,
 * decimal, tagged value. If keys collide in JSON, the earliest kind keeps the unqualified name,
 * because numbers have no other spelling and operation fields are keywords.
 */
const KEY_KIND_PREFIXES = ['', ':', '"', "'", '\\', '.', '#'] as const;
export type MapKeyKind = (typeof KEY_KIND_PREFIXES)[number];

/**
 * Builds a JSON object from an EDN map. If two keys have the same string form (`:a` and `"a"`), one
 * keeps its EDN spelling, regardless of their order.
 */
export class EdnMapBuilder {
  readonly value: Record<string, Json> = {};
  /** The kind of each non-keyword key, repeated once for each time the key was renamed. */
  #kinds: Map<string, string> | undefined;

  /** Returns false for a duplicate key. */
  add(name: string, kind: MapKeyKind, value: Json): boolean {
    if (kind !== ':' || name === '__proto__' || Object.hasOwn(this.value, name)) {
      return this.#addMember(name, kind, value);
    }
    this.value[name] = value;
    return true;
  }

  #addMember(name: string, kind: string, value: Json): boolean {
    if (!Object.hasOwn(this.value, name)) {
      this.#setMember(name, kind, value);
      return true;
    }
    const other = this.#kinds?.get(name) ?? ':';
    if (other === kind) return false;
    if (keyKindPrecedence(kind) > keyKindPrecedence(other))
      return this.#addUnderPrefixedName(name, kind, value);
    const before = this.value[name] ?? null;
    this.#setMember(name, kind, value);
    return this.#addUnderPrefixedName(name, other, before);
  }

  #addUnderPrefixedName(name: string, kind: string, value: Json): boolean {
    const [mark = ''] = kind;
    const written = mark === '"' ? JSON.stringify(name) : mark + name;
    return this.#addMember(written, kind + mark, value);
  }

  #setMember(name: string, kind: string, value: Json): void {
    if (kind !== ':') (this.#kinds ??= new Map<string, string>()).set(name, kind);
    else this.#kinds?.delete(name);
    if (name !== '__proto__') this.value[name] = value;
    else Object.defineProperty(this.value, name, { value, enumerable: true, configurable: true });
  }
}

function keyKindPrecedence(kind: string): number {
  return (
    KEY_KIND_PREFIXES.length * kind.length +
    KEY_KIND_PREFIXES.findIndex((each) => each === kind.slice(0, 1))
  );
}
