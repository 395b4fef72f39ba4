import type { Footprint } from '../../contracts/footprint.ts';
import type { HttpRequest } from '../../contracts/target.ts';
import type { Call } from '../../raft/client/calls.ts';
import { TXN_OPERATIONS_MAX } from '../../raft/kv/limits.ts';
import { BASIC_FOOTPRINT, tryEachServer } from '../footprint.ts';
import { Connection } from '../http/connection.ts';
import { isRecord, type JsonObject, parseJsonObject } from '../responses.ts';
import { toHttpRequest } from './requests.ts';

type Command = Extract<Call, { type: 'command' }>['command'];

export const RAFT_FOOTPRINT: Footprint = {
  ...BASIC_FOOTPRINT,
  removeKeys: ({ urls, timeoutNs }, keyPrefix) =>
    tryEachServer(urls, async (url) => {
      await using connection = new Connection(url);
      return await removeKeys(keyPrefix, async (request) => {
        const result = await connection.sendAndReadResponse(request, timeoutNs);
        if (result.type !== 'answer') throw new Error(result.error);
        if (result.status === 200) return parseJsonObject(result.body) ?? {};
        // Release 0.4.0 and earlier ones lack this request.
        if (result.status === 404) throw new Error('the node is too old to list its keys');
        throw new Error(`${result.status} ${result.body.trim().slice(0, 200)}`);
      });
    }),
};

async function removeKeys(
  prefix: string,
  send: (request: HttpRequest) => Promise<JsonObject>,
): Promise<number> {
  const perform = (call: Call): Promise<JsonObject> =>
    send(toHttpRequest(call, { readMode: 'linearizable', stamp: undefined }));
  const change = (command: Command): Promise<JsonObject> => perform({ type: 'command', command });
  for (let count = 0; ;) {
    const { value: listed } = await perform({ type: 'read', of: 'keys', key: prefix });
    const keysOf = (type: string): readonly string[] => toList(isRecord(listed) && listed[type]);
    const { length } = ['value', 'set', 'queue', 'lock'].flatMap(keysOf);
    if (length === 0) return count;
    count += length;
    const deletions = keysOf('value').map((key) => ({ type: 'delete', key }) as const);
    while (deletions.length > 0) {
      const success = deletions.splice(0, TXN_OPERATIONS_MAX);
      await change({ type: 'txn', compares: [], success, failure: [] });
    }
    // A set or a queue exists as long as it has an element.
    for (const key of keysOf('set')) {
      const { value } = await perform({ type: 'read', of: 'set', key });
      for (const element of toList(value)) await change({ type: 'set-remove', key, element });
    }
    for (const key of keysOf('queue')) {
      const { value } = await perform({ type: 'read', of: 'queue', key });
      for (let left = Number(value); left > 0; left--) await change({ type: 'dequeue', key });
    }
    for (const key of keysOf('lock')) {
      const { value } = await perform({ type: 'read', of: 'lock', key });
      if (isRecord(value)) await change({ type: 'release', key, token: Number(value['token']) });
    }
  }
}

function toList(json: unknown): readonly string[] {
  return Array.isArray(json) ? json.map(String) : [];
}
