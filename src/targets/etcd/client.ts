import type { Json } from '../../../checker/index.ts';
import type { Client, ServedByMetadata, Completion } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { type JsonObject, parseStoredValue, tryParseJson } from '../responses.ts';
import type { EtcdCredentials } from './access.ts';
import { type EtcdApiClient, asNumber, asObjects, fromBase64 } from './gateway.ts';
import { KubernetesClient } from './kubernetes/client.ts';
import { headerOf, type MemberIdNameMap } from './members.ts';
import {
  type GatewayRequest,
  SUPPORTED_MODELS,
  toGatewayRequest,
  prefixRange,
  scanRequestBody,
} from './requests.ts';
import { WatchEventRecorder } from './watcher.ts';

/** The maximum number of lists that a client watches at once. Each needs a connection. */
const WATCHERS_MAX = 8;
const UNSUPPORTED_OP_ERROR_CONTEXT = {
  target: 'etcd',
  code: 'GONG-E228',
  models: SUPPORTED_MODELS,
};

interface EtcdClientContext {
  readonly names: MemberIdNameMap;
  readonly access: EtcdCredentials;
  readonly requestsProgress?: boolean;
}

/** @param gateway - sends all requests except watches, with either protocol; the client closes it */
export function connectTo(
  url: string,
  gateway: EtcdApiClient,
  { readMode, model }: ConnectOptions,
  { names, access, requestsProgress }: EtcdClientContext,
): Client {
  const isSerializable = readMode === 'serializable';
  const served = (response: JsonObject): ServedByMetadata => parseRespondingNode(response, names);
  if (model === 'kubernetes') {
    return new KubernetesClient({ url, access, gateway, isSerializable, served, requestsProgress });
  }
  /** Watchers by list, with the most recently used last. */
  const watchers = new Map<string, WatchEventRecorder>();

  /** Returns the watcher of a list, and closes the least recently used one if there are too many. */
  function getOrOpenWatcher(key: string): WatchEventRecorder {
    const watcher = watchers.get(key) ?? new WatchEventRecorder(url, prefixRange(key), access);
    watchers.delete(key);
    watchers.set(key, watcher);
    for (const [oldest, evicted] of watchers) {
      if (watchers.size <= WATCHERS_MAX) break;
      watchers.delete(oldest);
      void evicted[Symbol.asyncDispose]();
    }
    return watcher;
  }

  /**
   * Returns the elements that a list's watcher has received. A watcher cannot know when it is up to
   * date, so this looks up the list's newest revision and waits for that event. A watch has no side
   * effects, so any error is a `fail`, which keeps the client and its watchers alive.
   */
  async function readWatchedList(key: string, deadlineNs: number): Promise<Completion> {
    const endMs = performance.now() + deadlineNs / 1e6;
    const newest = { sort_order: 'DESCEND', sort_target: 'MOD', limit: '1', keys_only: true };
    const body = { ...prefixRange(key), ...newest, ...(isSerializable && { serializable: true }) };
    const found = await gateway.send('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') return { type: 'fail', error: found.error };
    const revision = asNumber(asObjects(found.response['kvs'])[0]?.['mod_revision']);
    const leftNs = Math.max(0, (endMs - performance.now()) * 1e6);
    const events = await getOrOpenWatcher(key).waitForRevision(revision, leftNs);
    if (typeof events === 'string') return { type: 'fail', error: events };
    // Each stored value is an element's JSON followed by a comma.
    const text = events.map(({ value }) => value).join('');
    // A corrupt value stays a string, so that the checker reports it as never written.
    const value = (tryParseJson(`[${text.slice(0, -1)}]`) as Json | undefined) ?? [text];
    return { type: 'ok', value, ...served(found.response) };
  }

  async function scan(key: string, limit: number, deadlineNs: number): Promise<Completion> {
    const body = scanRequestBody(key, limit, isSerializable);
    const found = await gateway.send('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') return { type: 'fail', error: found.error };
    const values = asObjects(found.response['kvs']).map(({ value }) =>
      parseStoredValue(fromBase64(value)),
    );
    return { type: 'ok', value: values, ...served(found.response) };
  }

  return {
    async invoke(invocation, deadlineNs) {
      const { f, key = '' } = invocation;
      if (f === 'watch') return readWatchedList(key, deadlineNs);
      if (f === 'scan') return scan(key, Number(invocation.value), deadlineNs);
      const call = toStoreCall(model, invocation);
      const request = call && toGatewayRequest(model, call, { isSerializable });
      if (!request)
        throw unsupportedOperationError(invocation, model, UNSUPPORTED_OP_ERROR_CONTEXT);
      const outcome = await sendGatewayRequest(gateway, request, deadlineNs, served);
      return outcomeToCompletion(model, invocation, outcome);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([gateway, ...watchers.values()].map((one) => one[Symbol.asyncDispose]()));
      watchers.clear();
    },
  };
}

async function sendGatewayRequest(
  gateway: EtcdApiClient,
  request: GatewayRequest,
  deadlineNs: number,
  served: (response: JsonObject) => ServedByMetadata,
): Promise<AttemptOutcome> {
  const { path, leaseSeconds, body, parseResponse } = request;
  let lease: string | undefined;
  let leftNs = deadlineNs;
  if (leaseSeconds !== undefined) {
    const startedMs = performance.now();
    const granted = await gateway.send('/v3/lease/grant', { TTL: leaseSeconds }, deadlineNs);
    // Even if the lease was granted, no key uses it and the operation was never sent.
    if (granted.type !== 'answer')
      return { type: 'refused', error: `could not get a lease: ${granted.error}` };
    lease = String(granted.response['ID']);
    leftNs -= (performance.now() - startedMs) * 1e6;
    if (leftNs <= 0) return { type: 'refused', error: 'timed out while getting a lease' };
  }
  const result = await gateway.send(path, body(lease), leftNs);
  if (result.type !== 'answer') return result;
  const found = parseResponse(result.response);
  if (found === undefined) {
    const error = "not applied: the key's value is incompatible with the operation";
    return { type: 'refused', error };
  }
  const { value, applied } = found;
  return { type: 'ok', value, applied, served: served(result.response) };
}

/** Reads the responding node, its term and the store's revision from a response header. */
function parseRespondingNode(response: JsonObject, names: MemberIdNameMap): ServedByMetadata {
  const header = headerOf(response);
  const name = names.nameOf(header['member_id']);
  const term = asNumber(header['raft_term']);
  const appliedIndex = asNumber(header['revision']);
  return name === undefined ? { term, appliedIndex } : { servedBy: name, term, appliedIndex };
}
