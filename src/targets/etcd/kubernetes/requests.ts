import type { Json } from '../../../../checker/index.ts';
import type { Invocation } from '../../../contracts/client.ts';
import { type JsonObject, tryParseJson } from '../../responses.ts';
import { asObject, fromBase64, asNumber, asObjects, toBase64 } from '../gateway.ts';
import { headerOf } from '../members.ts';
import { prefixRange } from '../requests.ts';

/** The TTL of a lease that must outlast the run: 30 days. */
const LONG_LEASE_TTL_SECONDS = 30 * 24 * 3600;

export interface KubernetesRequest {
  readonly path: string;
  readonly body: object;
  readonly parseResponse: (response: JsonObject) => {
    readonly value: Json;
    readonly applied?: boolean;
  };
}

export type StoredObject = {
  readonly name: string;
  readonly mod: number;
  readonly value: Json;
  readonly lease?: string;
};

/** Maps an operation of the `kubernetes` model, except a watch, to one request. */
export function toKubernetesRequest(
  { f, key = '', value }: Invocation,
  serializable: boolean,
): KubernetesRequest {
  switch (f) {
    case 'list':
      return {
        path: '/v3/kv/range',
        body: { ...prefixRange(key), serializable },
        parseResponse: (response) => ({
          value: { ...parseRevisionField(response), objects: parseObjects(key, response) },
        }),
      };
    case 'grant':
      return {
        path: '/v3/lease/grant',
        body: { TTL: value ?? LONG_LEASE_TTL_SECONDS },
        parseResponse: (response) => ({ value: String(response['ID']) }),
      };
    case 'revoke':
      return {
        path: '/v3/lease/revoke',
        body: { ID: value },
        parseResponse: (response) => ({ value: parseRevisionField(response) }),
      };
    default:
      return conditionalWriteRequest(f, key, asObject(value) ?? {});
  }
}

/** Writes if `mod_revision` (0 for an absent key) matches, and otherwise reads the object. */
function conditionalWriteRequest(
  f: string,
  namespace: string,
  { name, mod, value, lease }: JsonObject,
): KubernetesRequest {
  const key = toBase64(`${namespace}/${String(name)}`);
  const change =
    f === 'delete'
      ? { request_delete_range: { key } }
      : { request_put: { key, value: toBase64(JSON.stringify(value)), lease } };
  return {
    path: '/v3/kv/txn',
    body: {
      compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: String(asNumber(mod)) }],
      success: [change],
      failure: [{ request_range: { key } }],
    },
    parseResponse(response) {
      if (response['succeeded'] === true) return { value: parseRevisionField(response) };
      const range = asObject(asObjects(response['responses'])[0]?.['response_range']) ?? {};
      const objects = parseObjects(namespace, range);
      return { value: { ...parseRevisionField(response), objects }, applied: false };
    },
  };
}

function parseRevisionField(response: JsonObject): { readonly revision: number } {
  return { revision: asNumber(headerOf(response)['revision']) };
}

function parseObjects(namespace: string, range: JsonObject): readonly StoredObject[] {
  return asObjects(range['kvs']).map((pair) => parseStoredObject(namespace, pair));
}

export function parseStoredObject(
  namespace: string,
  { key, value, mod_revision, lease }: JsonObject,
): StoredObject {
  const text = fromBase64(value);
  return {
    name: fromBase64(key).slice(namespace.length + 1),
    mod: asNumber(mod_revision),
    // A corrupt value stays a string, so that the checker reports it as never written.
    value: (tryParseJson(text) as Json | undefined) ?? text,
    ...(typeof lease === 'string' && lease !== '0' ? { lease } : {}),
  };
}
