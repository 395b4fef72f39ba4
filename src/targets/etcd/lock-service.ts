import type { Json } from '../../../checker/index.ts';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { JsonObject } from '../responses.ts';
import type { EtcdCredentials } from './access.ts';
import { asNumber, asObjects, type EtcdApiClient, toBase64 } from './gateway.ts';
import { connectAlone } from './grpc.ts';
import { headerOf } from './members.ts';
import { prefixRange } from './requests.ts';

/** The value of a key whose client has learned that it holds the lock. */
const HELD = toBase64('held');
/** The lease of a client that waits for a lock without expiry. etcd may extend it. */
const WAITING_TTL_SECONDS = 1;
/**
 * Most acquires give up soon, because a holder may itself wait for another lock. Even a free lock takes a
 * commit and a read, so in a slow cluster the short wait is a multiple of the commit that granted the lease.
 */
const WAIT = { shortNs: 40 * MILLISECOND, shortCommits: 3, patientEvery: 8, patientShare: 0.8 };

/** A request failed. Only the last request of an operation changes who holds a lock. */
class StepError extends Error {
  readonly outcome: 'fail' | 'info';

  constructor(outcome: 'fail' | 'info', message: string) {
    super(message);
    this.outcome = outcome;
  }
}

/**
 * Performs the operations of the model `lease-lock` with etcd's lock service.
 *
 * The service deletes the key of a request that is cancelled, even if that key has just got the lock.
 * So a lock counts as held only when its client has marked the key, which the service never undoes.
 */
export class LockServiceClient implements Client {
  readonly #url: string;
  readonly #access: EtcdCredentials;
  readonly #gateway: EtcdApiClient;
  #acquires = 0;
  #endMs = 0;

  constructor(url: string, access: EtcdCredentials) {
    this.#url = url;
    this.#access = access;
    this.#gateway = connectAlone(url, access);
  }

  async invoke({ f, key = '', value }: Invocation, deadlineNs: number): Promise<Completion> {
    this.#endMs = performance.now() + deadlineNs / MILLISECOND;
    try {
      if (f === 'acquire') return await this.#acquire(key, value);
      const [token, ttlMs = null] = Array.isArray(value) ? value : [value];
      const applied = await this.#changeHeldKey(key, Number(token), f === 'renew' && { ttlMs });
      return { type: 'ok', value, applied };
    } catch (error) {
      if (!(error instanceof StepError)) throw error;
      return { type: error.outcome, error: error.message };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#gateway[Symbol.asyncDispose]();
  }

  async #acquire(name: string, ttlMs: Json): Promise<Completion> {
    const leftAtStartNs = this.#leftNs;
    const lease = await this.#grantLease(ttlMs ?? WAITING_TTL_SECONDS * 1000);
    const shortNs = Math.max(WAIT.shortNs, WAIT.shortCommits * (leftAtStartNs - this.#leftNs));
    const isPatient = ++this.#acquires % WAIT.patientEvery === 0;
    const waitNs = Math.min(WAIT.patientShare * this.#leftNs, isPatient ? Infinity : shortNs);
    const grant = await this.#waitForLock(name, lease, waitNs);
    if (grant === undefined) return this.#giveUp(name, lease, ttlMs);
    // The fencing token is the revision that created the key, as of the grant.
    const { key } = grant;
    const atGrant = { key, revision: headerOf(grant)['revision'] };
    const token = asNumber((await this.#readKeys(atGrant))[0]?.['create_revision']);
    // A key that did not exist at its own grant has the revision 0, which the checker rejects.
    if (token === 0) return { type: 'ok', value: token, applied: true };
    const put = { request_put: { key, value: HELD, ...(ttlMs !== null && { lease }) } };
    if (await this.#changeIfCreatedAt(key, token, put))
      return { type: 'ok', value: token, applied: true };
    return { type: 'fail', error: 'the lease expired just after the grant' };
  }

  /** Returns undefined if the lock was not granted in time. Closing the connection cancels the request. */
  async #waitForLock(name: string, lease: string, waitNs: number): Promise<JsonObject | undefined> {
    await using waiting = connectAlone(this.#url, this.#access);
    const result = await waiting.send('/v3/lock/lock', { name: toBase64(name), lease }, waitNs);
    return result.type === 'answer' ? result.response : undefined;
  }

  async #giveUp(name: string, lease: string, ttlMs: Json): Promise<Completion> {
    await this.#gateway.send('/v3/lease/revoke', { ID: lease }, this.#leftNs);
    const oldest = { sort_order: 'ASCEND', sort_target: 'CREATE', limit: '1' };
    const [holder] = await this.#readKeys({ ...prefixRange(name), ...oldest });
    if (holder?.['value'] === HELD) return { type: 'ok', value: ttlMs, applied: false };
    return { type: 'fail', error: 'the lock was not granted in time' };
  }

  /** Renews or releases the lock. Returns false if no key has the token. */
  async #changeHeldKey(
    name: string,
    token: number,
    renewal: { readonly ttlMs: Json } | false,
  ): Promise<boolean> {
    const revisions = { min_create_revision: token, max_create_revision: token };
    const [{ key } = {}] =
      token === 0 ? [] : await this.#readKeys({ ...prefixRange(name), ...revisions });
    if (key === undefined) return false;
    if (renewal === false)
      return this.#changeIfCreatedAt(key, token, { request_delete_range: { key } });
    const lease = renewal.ttlMs === null ? undefined : await this.#grantLease(renewal.ttlMs);
    return this.#changeIfCreatedAt(key, token, { request_put: { key, value: HELD, lease } });
  }

  async #grantLease(ttlMs: Json): Promise<string> {
    const granted = await this.#send('/v3/lease/grant', { TTL: Math.ceil(Number(ttlMs) / 1000) });
    return String(granted['ID']);
  }

  async #readKeys(range: object): Promise<readonly JsonObject[]> {
    return asObjects((await this.#send('/v3/kv/range', range))['kvs']);
  }

  async #changeIfCreatedAt(key: unknown, revision: number, change: object): Promise<boolean> {
    const compare = [{ key, target: 'CREATE', result: 'EQUAL', create_revision: revision }];
    const response = await this.#send('/v3/kv/txn', { compare, success: [change] }, 'info');
    return response['succeeded'] === true;
  }

  /** @param outcome - the outcome of the operation if that of the request is unknown */
  async #send(path: string, body: object, outcome: 'fail' | 'info' = 'fail'): Promise<JsonObject> {
    if (this.#leftNs === 0) throw new StepError('fail', 'timed out between two requests');
    const result = await this.#gateway.send(path, body, this.#leftNs);
    if (result.type === 'answer') return result.response;
    throw new StepError(result.type === 'refused' ? 'fail' : outcome, result.error);
  }

  get #leftNs(): number {
    return Math.max(0, (this.#endMs - performance.now()) * MILLISECOND);
  }
}
