import type { Client, Invocation, Served } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import type { EtcdCredentials } from './access.ts';
import { type JsonFields, Gateway, asNumber } from './gateway.ts';
import { KubernetesClient } from './kubernetes/client.ts';
import { headerOf, type MemberNames } from './members.ts';
import { type GatewayRequest, SUPPORTED_MODELS, toGatewayRequest } from './requests.ts';
import { WatcherPool } from './watcher-pool.ts';

export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  { names, access }: { readonly names: MemberNames; readonly access: EtcdCredentials },
): Client {
  const gateway = new Gateway(url, access);
  const watching = new WatcherPool(url, gateway, access);
  const isSerializable = readMode === 'serializable';
  const served = (response: JsonFields): Served => servedBy(response, names);
  if (model === 'kubernetes') {
    return new KubernetesClient({ url, access, gateway, isSerializable, served });
  }
  return {
    async invoke(invocation, deadlineNs) {
      const { f, key = '' } = invocation;
      if (f === 'watch') return watching.watch(key, { isSerializable, deadlineNs, served });
      const request = requireRequest(model, invocation, isSerializable);
      return outcomeToCompletion(
        model,
        invocation,
        await attempt(gateway, request, deadlineNs, served),
      );
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([gateway[Symbol.asyncDispose](), watching[Symbol.asyncDispose]()]);
    },
  };
}

/** @throws UserError (`usage`, GONG-E228) */
function requireRequest(
  model: string,
  invocation: Invocation,
  isSerializable: boolean,
): GatewayRequest {
  const call = toStoreCall(model, invocation);
  const request =
    call === undefined ? undefined : toGatewayRequest(model, call, { isSerializable });
  if (request !== undefined) return request;
  throw unsupportedOperationError(invocation, model, {
    target: 'etcd',
    code: 'GONG-E228',
    models: SUPPORTED_MODELS,
  });
}

async function attempt(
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
function servedBy(response: JsonFields, names: MemberNames): Served {
  const header = headerOf(response);
  const name = names.nameOf(header['member_id']);
  const term = asNumber(header['raft_term']);
  const appliedIndex = asNumber(header['revision']);
  return name === undefined ? { term, appliedIndex } : { servedBy: name, term, appliedIndex };
}
