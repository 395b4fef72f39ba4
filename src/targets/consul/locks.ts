import type { Call } from '../../raft/client/calls.ts';
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { TTL_MS_MAX } from '../../raft/kv/limits.ts';
import { tryParseJson } from '../responses.ts';
import {
  type ApiResult,
  type ConsulApi,
  okResult,
  keyPath,
  unparsableResponseFailure,
} from './api.ts';

type Command = Extract<Call, { type: 'command' }>['command'];
type LockCommand = Extract<Command, { type: 'acquire' | 'renew' | 'release' }>;

/** Consul rejects sessions with a shorter TTL, unless `session_ttl_min` is set. */
export const SESSION_TTL_SECONDS_MIN = { default: 10, launched: 1 } as const;

/**
 * The catalog node that owns all sessions. Consul invalidates a session when its node is deregistered, which
 * happens to an agent's node when the agent leaves or is reaped. No agent runs this node and it has no
 * `serfHealth` check, so Consul never deregisters it (`reconcileReaped` in `agent/consul/leader.go`).
 */
const SESSION_CATALOG_NODE = { Node: 'gong-sessions', Address: '127.0.0.1' };

/**
 * Implements locks with one session per acquire. The fencing token is the key's `LockIndex`, which
 * increases whenever another session gets the lock.
 */
export class ConsulLocks {
  readonly #api: ConsulApi;
  readonly #secondsMin: number;

  /** @param secondsMin - the minimum session TTL that the servers accept */
  constructor(api: ConsulApi, secondsMin: number) {
    this.#api = api;
    this.#secondsMin = secondsMin;
  }

  async performLockCommand(command: LockCommand, endMs: number): Promise<AttemptOutcome> {
    const { key } = command;
    if (command.type === 'acquire') return this.#acquire(key, command.ttlMs, endMs);
    // Any client may present a token, so read the key to find the token's session.
    const entry = await this.#api.readEntry(key, 'consistent', endMs);
    // Only a read was sent.
    if ('error' in entry)
      return {
        type: 'refused',
        error: `could not read the lock to check the fencing token: ${entry.error}`,
      };
    if (entry.holder?.lockIndex !== command.token) return okResult(false);
    const { session } = entry.holder;
    if (command.type === 'renew') return this.#renew(session, command.ttlMs, endMs);
    return this.#release(key, session, endMs);
  }

  async #acquire(key: string, ttlMs: number, endMs: number): Promise<AttemptOutcome> {
    const created = await this.#createSession(ttlMs, endMs);
    // The session may exist, but the lock was never requested.
    if (created.type !== 'answer')
      return { type: 'refused', error: `could not create a session: ${created.error}` };
    const session = (tryParseJson(created.body) as { readonly ID?: unknown } | undefined)?.ID;
    if (typeof session !== 'string')
      return { type: 'refused', error: 'the response contains no session id' };

    // Unlike `?acquire`, a transaction returns the token in the same step.
    const lock = { Verb: 'lock', Key: key, Session: session };
    const result = await this.#api.runTransaction([lock], endMs);
    if (result.type === 'committed') {
      const token = result.results[0]?.KV?.LockIndex;
      if (typeof token !== 'number')
        return unparsableResponseFailure(JSON.stringify(result.results));
      return { type: 'ok', value: token, applied: true, served: {} };
    }
    if (result.type !== 'rolled-back') return result;
    await this.#destroySession(session, endMs);
    // Other errors, such as an expired session, reveal nothing about the lock.
    const { error } = result;
    return error.endsWith('lock is already held') ? okResult(false) : { type: 'refused', error };
  }

  /** Creates a session, registering `SESSION_CATALOG_NODE` in the catalog first if it is missing. */
  async #createSession(ttlMs: number, endMs: number): Promise<ApiResult> {
    const seconds = Math.max(this.#secondsMin, Math.ceil(ttlMs / 1000));
    const session = {
      Name: 'gong',
      Node: SESSION_CATALOG_NODE.Node,
      // The default check is `serfHealth`, which only an agent's node has.
      Checks: [],
      NodeChecks: [],
      // During a lock delay, Consul would reject a lock that is free.
      LockDelay: '0s',
      ...(ttlMs >= TTL_MS_MAX ? {} : { TTL: `${seconds}s` }),
    };
    const created = await this.#sendPut('/v1/session/create', endMs, session);
    if (created.type === 'answer' || !/missing node registration/i.test(created.error))
      return created;
    const registered = await this.#sendPut('/v1/catalog/register', endMs, SESSION_CATALOG_NODE);
    if (registered.type !== 'answer') return registered;
    return this.#sendPut('/v1/session/create', endMs, session);
  }

  async #renew(session: string, ttlMs: number, endMs: number): Promise<AttemptOutcome> {
    const response = await this.#sendPut(`/v1/session/renew/${encodeURIComponent(session)}`, endMs);
    if (response.type !== 'answer') return response;
    const sessions = tryParseJson(response.body) as { readonly TTL?: unknown }[] | undefined;
    const ttl = sessions?.[0]?.TTL;
    if (typeof ttl !== 'string') return unparsableResponseFailure(response.body);
    if ((ttl === '') === ttlMs >= TTL_MS_MAX) return okResult(true);
    // The lock is unchanged.
    return {
      type: 'refused',
      error: 'a renewal cannot switch a session between expiring and non-expiring',
    };
  }

  async #release(key: string, session: string, endMs: number): Promise<AttemptOutcome> {
    const path = `${keyPath(key)}?release=${encodeURIComponent(session)}`;
    const response = await this.#sendPut(path, endMs);
    if (response.type !== 'answer') return response;
    const isReleased = tryParseJson(response.body);
    if (typeof isReleased !== 'boolean') return unparsableResponseFailure(response.body);
    if (isReleased) await this.#destroySession(session, endMs);
    return okResult(isReleased);
  }

  /** Removes a session that holds no lock, so the outcome does not matter. */
  async #destroySession(session: string, endMs: number): Promise<void> {
    await this.#sendPut(`/v1/session/destroy/${encodeURIComponent(session)}`, endMs);
  }

  #sendPut(path: string, endMs: number, json?: object): Promise<ApiResult> {
    const body = json === undefined ? '' : JSON.stringify(json);
    return this.#api.send({ method: 'PUT', path, body }, endMs);
  }
}
