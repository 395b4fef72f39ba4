import type { Call } from '../../raft/client/calls.ts';
import type { Attempted } from '../../raft/client/session-client.ts';
import { EXPIRY_MS_MAX } from '../../raft/kv/limits.ts';
import { type Api, done, parse, pathOf, unexpected } from './api.ts';

type Command = Extract<Call, { type: 'command' }>['command'];
type LockCommand = Extract<Command, { type: 'acquire' | 'renew' | 'release' }>;

/** Consul refuses sessions with a shorter time to live, unless `session_ttl_min` is set. */
export const SESSION_SECONDS_MIN = { usual: 10, launched: 1 } as const;

interface TxnAnswer {
  readonly Results?: readonly { readonly KV?: { readonly LockIndex?: unknown } }[];
  readonly Errors?: readonly { readonly What?: unknown }[];
}

/**
 * Consul's locks. Each acquire has a session of its own. The fencing token is the key's `LockIndex`,
 * which grows whenever another session gets the lock.
 */
export class Locks {
  readonly #api: Api;
  readonly #secondsMin: number;

  /** @param secondsMin - the shortest time to live that the servers accept */
  constructor(api: Api, secondsMin: number) {
    this.#api = api;
    this.#secondsMin = secondsMin;
  }

  async attempt(command: LockCommand, endMs: number): Promise<Attempted> {
    const { key } = command;
    if (command.type === 'acquire') return this.#acquire(key, command.ttlMs, endMs);
    // Any client may present a token, so the key has to say which session it belongs to.
    const entry = await this.#api.entry(key, 'consistent', endMs);
    // Only a read was sent.
    if ('error' in entry) return { type: 'refused', error: `token not checked: ${entry.error}` };
    if (entry.holder?.lockIndex !== command.token) return done(false);
    const { session } = entry.holder;
    if (command.type === 'renew') return this.#renew(session, command.ttlMs, endMs);
    return this.#release(key, session, endMs);
  }

  async #acquire(key: string, ttlMs: number, endMs: number): Promise<Attempted> {
    const seconds = Math.max(this.#secondsMin, Math.ceil(ttlMs / 1000));
    const created = await this.#put('/v1/session/create', endMs, {
      Name: 'gong',
      // With health checks a session would end when its node fails, even one without a time limit.
      Checks: [],
      NodeChecks: [],
      // During a delay Consul refuses a lock that is free.
      LockDelay: '0s',
      ...(ttlMs >= EXPIRY_MS_MAX ? {} : { TTL: `${seconds}s` }),
    });
    // The session may exist, but nobody asked for the lock.
    if (created.type !== 'answer')
      return { type: 'refused', error: `no session: ${created.error}` };
    const session = (parse(created.body) as { readonly ID?: unknown } | undefined)?.ID;
    if (typeof session !== 'string') return { type: 'refused', error: 'no session in the answer' };

    // Unlike `?acquire`, a transaction returns the token in the same step.
    const lock = { KV: { Verb: 'lock', Key: key, Session: session } };
    const answer = await this.#put('/v1/txn', endMs, [lock]);
    if (answer.type !== 'answer') return answer;
    const told = parse(answer.body) as TxnAnswer | undefined;
    const token = told?.Results?.[0]?.KV?.LockIndex;
    if (typeof token === 'number') return { type: 'ok', value: token, applied: true, served: {} };
    const error = told?.Errors?.[0]?.What;
    if (typeof error !== 'string') return unexpected(answer.body);
    await this.#destroy(session, endMs);
    // The transaction was rolled back. Other reasons, such as an expired session, say nothing about the lock.
    return error.endsWith('lock is already held') ? done(false) : { type: 'refused', error };
  }

  async #renew(session: string, ttlMs: number, endMs: number): Promise<Attempted> {
    const answer = await this.#put(`/v1/session/renew/${encodeURIComponent(session)}`, endMs);
    if (answer.type !== 'answer') return answer;
    const ttl = (parse(answer.body) as readonly { readonly TTL?: unknown }[] | undefined)?.[0]?.TTL;
    if (typeof ttl !== 'string') return unexpected(answer.body);
    if ((ttl === '') === ttlMs >= EXPIRY_MS_MAX) return done(true);
    // The lock is as it was before.
    return { type: 'refused', error: 'a renewal cannot change whether a session expires' };
  }

  async #release(key: string, session: string, endMs: number): Promise<Attempted> {
    const answer = await this.#put(`${pathOf(key)}?release=${encodeURIComponent(session)}`, endMs);
    if (answer.type !== 'answer') return answer;
    const isReleased = parse(answer.body);
    if (typeof isReleased !== 'boolean') return unexpected(answer.body);
    if (isReleased) await this.#destroy(session, endMs);
    return done(isReleased);
  }

  /** Removes a session that holds nothing. The outcome makes no difference to any lock. */
  async #destroy(session: string, endMs: number): Promise<void> {
    await this.#put(`/v1/session/destroy/${encodeURIComponent(session)}`, endMs);
  }

  #put(path: string, endMs: number, json?: object): ReturnType<Api['ask']> {
    const body = json === undefined ? '' : JSON.stringify(json);
    return this.#api.ask({ method: 'PUT', path, body }, endMs);
  }
}
