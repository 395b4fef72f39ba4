import type { Client, Invocation, Served, Completion } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import type { EtcdCredentials } from './access.ts';
import { type JsonFields, Gateway, asNumber, asRecords } from './gateway.ts';
import { KubernetesClient } from './kubernetes/client.ts';
import { headerOf, type MemberNames } from './members.ts';
import {
  type GatewayRequest,
  SUPPORTED_MODELS,
  toGatewayRequest,
  prefixRange,
} from './requests.ts';
import { Watcher } from './watcher.ts';

export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  { names, access }: { readonly names: MemberNames; readonly access: EtcdCredentials },
): Client {
  const gateway = new Gateway(url, access);
  const watching = new WatcherPool(url, gateway, access);
  const isSerializable = readMode === 'serializable';
  const served = (response: JsonFields): Served => parseRespondingNode(response, names);
  if (model === 'kubernetes') {
    return new KubernetesClient({ url, access, gateway, isSerializable, served });
  }
  return {
    async invoke(invocation, deadlineNs) {
      const { f, key = '' } = invocation;
      if (f === 'watch') return watching.watch(key, { isSerializable, deadlineNs, served });
      const request = requireGatewayRequest(model, invocation, isSerializable);
      const outcome = await attemptGatewayRequest(gateway, request, deadlineNs, served);
      return outcomeToCompletion(model, invocation, outcome);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([gateway[Symbol.asyncDispose](), watching[Symbol.asyncDispose]()]);
    },
  };
}

/** @throws UserError (`usage`, GONG-E228) */
function requireGatewayRequest(
  model: string,
  invocation: Invocation,
  isSerializable: boolean,
): GatewayRequest {
  const call = toStoreCall(model, invocation);
  const request = call && toGatewayRequest(model, call, { isSerializable });
  if (request !== undefined) return request;
  throw unsupportedOperationError(invocation, model, {
    target: 'etcd',
    code: 'GONG-E228',
    models: SUPPORTED_MODELS,
  });
}

async function attemptGatewayRequest(
  gateway: Gateway,
  request: GatewayRequest,
  deadlineNs: number,
  served: (response: JsonFields) => Served,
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
    return {
      type: 'refused',
      error: "not applied: the key's value is incompatible with the operation",
    };
  }
  const { value, applied } = found;
  return { type: 'ok', value, applied, served: served(result.response) };
}

/** Reads the responding node, its term and the store's revision from a response header. */
function parseRespondingNode(response: JsonFields, names: MemberNames): Served {
  const header = headerOf(response);
  const name = names.nameOf(header['member_id']);
  const term = asNumber(header['raft_term']);
  const appliedIndex = asNumber(header['revision']);
  return name === undefined ? { term, appliedIndex } : { servedBy: name, term, appliedIndex };
}

/** The maximum number of lists that a client watches at once. Each needs a connection. */
const WATCHERS_MAX = 8;

/** The watchers of one client, with least-recently-used eviction. */
class WatcherPool implements AsyncDisposable {
  readonly #url: string;
  readonly #access: EtcdCredentials;
  readonly #gateway: Gateway;
  /** Watchers by list, with the most recently used last. */
  readonly #watchers = new Map<string, Watcher>();

  constructor(url: string, gateway: Gateway, access: EtcdCredentials) {
    this.#url = url;
    this.#access = access;
    this.#gateway = gateway;
  }

  /**
   * Returns the elements that a list's watcher has received. A watcher cannot know when it is up to
   * date, so this looks up the list's newest revision and waits for that event. A watch has no side
   * effects, so any error is a `fail`, which keeps the client and its watchers alive.
   *
   * @param served - extracts the responding node from a response
   */
  async watch(
    key: string,
    options: {
      readonly isSerializable: boolean;
      readonly deadlineNs: number;
      readonly served: (response: JsonFields) => Served;
    },
  ): Promise<Completion> {
    const { isSerializable, deadlineNs, served } = options;
    const endMs = performance.now() + deadlineNs / 1e6;
    const newest = { sort_order: 'DESCEND', sort_target: 'MOD', limit: '1', keys_only: true };
    const body = {
      ...prefixRange(key),
      ...newest,
      ...(isSerializable ? { serializable: true } : {}),
    };
    const found = await this.#gateway.send('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') return { type: 'fail', error: found.error };
    const revision = asNumber(asRecords(found.response['kvs'])[0]?.['mod_revision']);
    const leftNs = Math.max(0, (endMs - performance.now()) * 1e6);
    const events = await this.#watcherOf(key).until(revision, leftNs);
    if (typeof events === 'string') return { type: 'fail', error: events };
    // Each stored value is an element's JSON followed by a comma.
    const text = events.map(({ value }) => value).join('');
    return { type: 'ok', value: JSON.parse(`[${text.slice(0, -1)}]`), ...served(found.response) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#watchers.values()].map((one) => one[Symbol.asyncDispose]()));
    this.#watchers.clear();
  }

  #watcherOf(key: string): Watcher {
    const watcher =
      this.#watchers.get(key) ?? new Watcher(this.#url, prefixRange(key), this.#access);
    this.#watchers.delete(key);
    this.#watchers.set(key, watcher);
    for (const [oldest, item] of this.#watchers) {
      if (this.#watchers.size <= WATCHERS_MAX) break;
      this.#watchers.delete(oldest);
      void item[Symbol.asyncDispose]();
    }
    return watcher;
  }
}
