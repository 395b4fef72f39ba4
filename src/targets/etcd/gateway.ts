import { Connection } from '../http/connection.ts';
import { isRecord, type JsonObject, tryParseJson } from '../responses.ts';
import { type EtcdCredentials, authHeaders, anonymousCredentials, type User } from './access.ts';
import { NOT_A_MEMBER_ERROR } from './standby.ts';

/** The result of one request, in the form of etcd's JSON gateway. */
export type GatewayResult =
  | { readonly type: 'answer'; readonly response: JsonObject }
  | GatewayFailure;

export interface GatewayFailure {
  /** `refused`: the request certainly had no effect. `unknown`: it may have, now or later. */
  readonly type: 'refused' | 'unknown';
  readonly error: string;
  /** The node closed the connection without a response. */
  readonly isClosedByServer?: true;
}

/**
 * A client for one node's v3 API. It connects lazily, sends one request at a time and never
 * retries. With either protocol, paths and messages have the form that the JSON gateway defines.
 */
export abstract class EtcdApiClient implements AsyncDisposable {
  protected readonly url: string;
  protected readonly access: EtcdCredentials;

  constructor(url: string, access: EtcdCredentials) {
    this.url = url;
    this.access = access;
  }

  /** @param deadlineNs - the timeout, relative to now */
  async send(path: string, body: object, deadlineNs: number): Promise<GatewayResult> {
    const { user, tokens } = this.access;
    if (user === undefined || tokens.has(this.url)) return this.sendOnce(path, body, deadlineNs);
    const startedMs = performance.now();
    const refusal = await this.#logIn(user, deadlineNs);
    if (refusal !== undefined) return refusal;
    const leftNs = deadlineNs - (performance.now() - startedMs) * 1e6;
    if (leftNs <= 0) return { type: 'refused', error: 'timed out while logging in' };
    return this.sendOnce(path, body, leftNs);
  }

  /** Gets an auth token. A failure is definite, because the actual request is not sent. */
  async #logIn({ name, password }: User, deadlineNs: number): Promise<GatewayResult | undefined> {
    const { tokens } = this.access;
    const result = await this.sendOnce('/v3/auth/authenticate', { name, password }, deadlineNs);
    if (result.type === 'answer') {
      const { token } = result.response;
      tokens.set(this.url, typeof token === 'string' ? token : '');
    } else if (result.error.includes('authentication is not enabled')) tokens.set(this.url, '');
    else return { ...result, type: 'refused', error: `login failed: ${result.error}` };
    return undefined;
  }

  /** Classifies an error response by etcd's message, because no status code proves a failure. */
  protected classifyError(status: string, text: unknown): GatewayFailure {
    // The next request logs in again.
    if (INVALID_TOKEN_ERRORS.has(text)) this.access.tokens.delete(this.url);
    const error = `${status} ${JSON.stringify(text ?? null)}`;
    return { type: DEFINITE_ERRORS.has(text) ? 'refused' : 'unknown', error };
  }

  /** Sends one request with the node's current auth token. */
  protected abstract sendOnce(
    path: string,
    body: object,
    deadlineNs: number,
  ): Promise<GatewayResult>;

  abstract [Symbol.asyncDispose](): Promise<void>;
}

/** A client with its own connection. The gateway does not retry a request that etcd may have started. */
export class JsonGatewayClient extends EtcdApiClient {
  readonly #connection: Connection;

  /** @param access - by default, the client is anonymous */
  constructor(url: string, access: EtcdCredentials = anonymousCredentials()) {
    super(url, access);
    this.#connection = new Connection(url, access.tls);
  }

  protected async sendOnce(path: string, body: object, deadlineNs: number): Promise<GatewayResult> {
    const headers = authHeaders(this.access, this.url);
    const request = { method: 'POST', path, headers, body: JSON.stringify(body) } as const;
    const result = await this.#connection.sendAndReadResponse(request, deadlineNs);
    if (result.type !== 'answer') {
      return { ...result, type: result.type === 'never-sent' ? 'refused' : 'unknown' };
    }
    const response = asObject(tryParseJson(result.body));
    if (response === undefined) {
      const problem = `status ${result.status} with a body that is not a JSON object`;
      return { type: 'unknown', error: `${problem}: ${result.body.slice(0, 200).trim()}` };
    }
    if (result.status === 200) return { type: 'answer', response };
    // etcd 3.4 and 3.5 set both fields; later versions set only `message`.
    return this.classifyError(String(result.status), response['message'] ?? response['error']);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }
}

/** Returns the value if it is a JSON object, and otherwise undefined. */
export function asObject(value: unknown): JsonObject | undefined {
  return isRecord(value) ? value : undefined;
}

/** Reads a list of objects. Protocol Buffers omit empty lists, so a missing list is empty. */
export function asObjects(value: unknown): readonly JsonObject[] {
  return Array.isArray(value) ? value.filter(isRecord) : [];
}

/** Reads an integer, which the gateway encodes as a string and omits if it is 0. */
export function asNumber(value: unknown): number {
  return Number(value ?? 0);
}

export function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export function fromBase64(text: unknown): string {
  return typeof text === 'string' ? Buffer.from(text, 'base64').toString() : '';
}

const OLD_AUTH_REVISION_ERROR = 'etcdserver: revision of auth store is old';

/**
 * Errors that prove that a request did not and will not take effect, each with its reason. After
 * any other error, including unknown ones, it may have. Sources: `rpctypes/error.go`,
 * `v3_server.go`, `v3rpc/interceptor.go` and `v3rpc/key.go` of etcd 3.4 to 3.6.
 *
 * These errors sound definite but are not:
 * - "etcdserver: mvcc: database space exceeded": a node whose database is full still applies the
 *   entry, and then returns this error (`quotaApplierV3`).
 * - "etcdserver: request timed out", also "…, possibly due to previous leader failure" or "… due to
 *   connection lost": the proposal is in flight and may be committed later.
 * - "etcdserver: leader changed", "etcdserver: no leader", "etcdserver: server stopped", "context
 *   deadline exceeded", "context canceled": a proposal in flight is not withdrawn.
 */
const DEFINITE_ERRORS: ReadonlySet<unknown> = new Set([
  NOT_A_MEMBER_ERROR, // etcd is not running on the node.
  'etcdserver: not capable', // A node that has just started rejects all calls.
  'etcdserver: rpc not supported for learner',
  // These conditions are checked before the request is proposed.
  'etcdserver: too many requests',
  'etcdserver: request is too large',
  'etcdserver: invalid auth token',
  'etcdserver: key is not provided',
  'etcdserver: duplicate key given in txn request',
  'etcdserver: too many operations in txn request',
  'etcdserver: requested lease not found', // Every member looks up the lease before any change.
  // Returned by a follower that knows no leader, or by a leader that did not append the entry.
  // Raft neither appended nor forwarded the proposal.
  'raft proposal dropped',
  // Only the leader transfers leadership, and a follower does not forward the request.
  'etcdserver: not leader',
  'etcdserver: bad leader transferee', // The transferee is checked before any message is sent.
  // Permissions are checked before the request is applied. All members reject the entry alike,
  // because users and roles are replicated like keys.
  'etcdserver: user name is empty',
  'etcdserver: permission denied',
  OLD_AUTH_REVISION_ERROR,
]);

/** Errors that require a new login, because the token expired or a restarted node forgot it. */
const INVALID_TOKEN_ERRORS: ReadonlySet<unknown> = new Set([
  'etcdserver: invalid auth token',
  'etcdserver: user name is empty',
  OLD_AUTH_REVISION_ERROR,
]);
