import type { Json } from '../../../checker/index.ts';
import { type JsonObject, tryParseJson } from '../responses.ts';
import { buildObject, CONFIG_MAPS, metadataField, toObjectName } from './objects.ts';

/** The label whose value is the key of the history. */
const COLLECTION_LABEL = 'gong-key';

/** An object as the `kubernetes` model expects it. `mod` is its `resourceVersion`. */
export type CollectionObject = {
  readonly name: string;
  readonly mod: number;
  readonly value: Json;
};

/** The ConfigMaps that belong to one key of the history. A label selects them. */
export class ConfigMapCollection {
  readonly path: string;
  readonly labelSelector: string;
  readonly #label: string;

  constructor(namespace: string, key: string) {
    this.path = CONFIG_MAPS.path(namespace);
    this.#label = toObjectName(key);
    this.labelSelector = `${COLLECTION_LABEL}=${this.#label}`;
  }

  /** Returns the name in the namespace, which all collections share. */
  qualify(name: string): string {
    return `${this.#label}.${name}`;
  }

  /** @param mod - the precondition of an update */
  encode(name: string, value: Json, mod?: number): object {
    const metadata = {
      name: this.qualify(name),
      labels: { [COLLECTION_LABEL]: this.#label },
      ...(mod !== undefined && { resourceVersion: String(mod) }),
    };
    return buildObject(CONFIG_MAPS, metadata, JSON.stringify(value));
  }

  /** A foreign object or a foreign value is passed on for the checker to reject. */
  decode(object: JsonObject): CollectionObject | undefined {
    const [name, mod] = [metadataField(object, 'name'), revisionOf(object)];
    if (name === undefined || mod === undefined) return undefined;
    const prefix = this.qualify('');
    const stored = CONFIG_MAPS.decode(object);
    const text = typeof stored === 'string' ? stored : '';
    const value = (tryParseJson(text) as Json | undefined) ?? text;
    return { name: name.startsWith(prefix) ? name.slice(prefix.length) : `/${name}`, mod, value };
  }
}

/** Returns the `resourceVersion` of an object or a list, which is a revision of etcd. */
export function revisionOf(object: JsonObject): number | undefined {
  const revision = Number(metadataField(object, 'resourceVersion'));
  return Number.isSafeInteger(revision) && revision > 0 ? revision : undefined;
}
