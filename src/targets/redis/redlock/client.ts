import type Redlock from 'redlock';
import type { Json } from '../../../../checker/index.ts';
import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { Connection, makeRemainingTimeGetter } from '../connection.ts';
import { isErrorReply, type Reply } from '../reply.ts';

/** Every Redlock lock expires, so 30 days, longer than any run, stands for "never". */
const NON_EXPIRING_LOCK_TTL_MS = 30 * 24 * 3_600_000;
/** The library waits for all servers, so each gets only this share of an operation's time. */
const PER_SERVER_DEADLINE_SHARE = 1 / 5;

/** The context of one lock operation. */
interface LockOperationContext {
  readonly redlock: Redlock;
  readonly servers: readonly RedlockClientAdapter[];
  readonly key: string;
  readonly value: Json;
}

/**
 * Models an application that uses the Redlock library on its node's machine: it reaches other
 * servers through that node's links, and does nothing while the node is down.
 *
 * A lock counts as held from its grant until its release starts or its validity time ends. The
 * history records only that, because Redlock guarantees only mutual exclusion.
 */
export class RedlockAppClient implements Client {
  readonly #own: Connection;
  readonly #all: readonly Connection[];
  readonly #grants: HeldLockRegistry;

  constructor(url: string, others: readonly string[], grants: HeldLockRegistry) {
    this.#own = new Connection(url);
    this.#all = [this.#own, ...others.map((other) => new Connection(other))];
    this.#grants = grants;
  }

  async invoke({ f, key = 'gong', value }: Invocation, deadlineNs: number): Promise<Completion> {
    const leftNs = makeRemainingTimeGetter(deadlineNs);
    const { default: Package } = await import('redlock');
    const ping = await this.#own.sendAndReadReply(['PING'], leftNs() / 2);
    // No lock request has been sent yet.
    if (ping.type !== 'reply') return { type: 'fail', error: ping.error };
    const timeoutNs = (): number => Math.min(leftNs(), deadlineNs * PER_SERVER_DEADLINE_SHARE);
    const servers = this.#all.map((connection) => new RedlockClientAdapter(connection, timeoutNs));
    const attempt = { redlock: new Package(servers, { retryCount: 0 }), servers, key, value };
    if (f === 'acquire') return this.#acquire(attempt);
    const [token, leaseMs = null]: readonly Json[] = Array.isArray(value) ? value : [value];
    const lock = this.#grants.removeLock(key, Number(token));
    // The library needs the grant's lock object, so nothing can be sent.
    if (lock === undefined)
      return {
        type: 'fail',
        error: 'the lock for this token is no longer held, or another operation is using it',
      };
    if (lock.expiration <= Date.now()) return { type: 'ok', value, applied: false };
    if (f === 'release') return release(attempt, lock);
    // A lock without expiry needs no extension.
    if (leaseMs !== null && !(await tryExtendLock(attempt, lock, Number(leaseMs)))) {
      return { type: 'ok', value, applied: false };
    }
    this.#grants.addLock(key, lock, Number(token));
    return { type: 'ok', value };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((connection) => connection[Symbol.asyncDispose]()));
  }

  async #acquire({ redlock, servers, key, value }: LockOperationContext): Promise<Completion> {
    const lock = await redlock
      .lock(key, Number(value ?? NON_EXPIRING_LOCK_TTL_MS))
      .catch(ignoreLockError);
    if (lock !== undefined) return { type: 'ok', value: this.#grants.addLock(key, lock) };
    const responses = servers.filter(({ first }) => typeof first === 'number').length;
    if (responses > servers.length / 2 && this.#grants.isHeld(key)) {
      return { type: 'ok', value: null, applied: false };
    }
    // Redlock may deny a free lock, as on a split vote. The lock was certainly not granted.
    return { type: 'fail', error: `not granted: ${formatServerResponses(servers)}` };
  }
}

async function release(
  { redlock, servers, value }: LockOperationContext,
  lock: Redlock.Lock,
): Promise<Completion> {
  const done = await redlock.unlock(lock).then(() => true, ignoreLockError);
  // Without a majority of replies, the lock may be free now or become free later.
  return done === true
    ? { type: 'ok', value }
    : { type: 'info', error: `not released: ${formatServerResponses(servers)}` };
}

/** Returns false when the lock is lost: the library releases it after a failed extension. */
async function tryExtendLock(
  { redlock }: LockOperationContext,
  lock: Redlock.Lock,
  leaseMs: number,
): Promise<boolean> {
  const { expiration } = lock;
  const extended = await redlock.extend(lock, leaseMs).catch(ignoreLockError);
  // If the lock expired meanwhile, another client may have held it in between.
  return extended !== undefined && Date.now() < expiration;
}

/** The library reports a missing majority as a `LockError`. Any other error is a bug. */
function ignoreLockError(error: unknown): undefined {
  if (error instanceof Error && error.name === 'LockError') return undefined;
  throw error;
}

function formatServerResponses(servers: readonly RedlockClientAdapter[]): string {
  const responses = servers.map(({ first }) => first);
  const error = responses.find((one) => one instanceof Error);
  const votes = `${responses.filter((one) => one === 1).length} of ${servers.length} servers agreed`;
  return error === undefined ? votes : `${votes} (${error.message})`;
}

type LuaEvalArgs = readonly Redlock.EvalArg[];
type ReplyCallback = (error: Error | null, reply: Reply) => void;

/** Adapts a Redis connection to the library's interface for one operation, without retries. */
class RedlockClientAdapter implements Redlock.CompatibleRedisClient {
  /** The reply or error of the operation's first script. */
  first: Reply | Error | undefined;
  readonly #connection: Connection;
  readonly #timeoutNs: () => number;

  constructor(connection: Connection, timeoutNs: () => number) {
    this.#connection = connection;
    this.#timeoutNs = timeoutNs;
  }

  evalsha(hash: string, args: LuaEvalArgs, callback: ReplyCallback): void {
    void this.#sendCommand(['EVALSHA', hash, ...args], callback);
  }

  eval(args: LuaEvalArgs, callback?: ReplyCallback): void {
    void this.#sendCommand(['EVAL', ...args], callback);
  }

  async #sendCommand(command: LuaEvalArgs, callback?: ReplyCallback): Promise<void> {
    const sent = await this.#connection.sendAndReadReply(command.map(String), this.#timeoutNs());
    const reply = sent.type === 'reply' ? sent.reply : { refusal: sent.error };
    const error = isErrorReply(reply) ? new Error(reply.refusal) : null;
    // After NOSCRIPT, the library sends the full script.
    if (error?.message.startsWith('NOSCRIPT') !== true) this.first ??= error ?? reply;
    callback?.(error, error === null ? reply : null);
  }
}

/**
 * The locks that a run's clients hold. Redlock has no fencing tokens, so these sequential numbers
 * only identify grants in the history.
 */
export class HeldLockRegistry {
  readonly #byKey = new Map<string, Map<number, Redlock.Lock>>();
  #last = 0;

  /** Stores a lock, by default under a new token, and returns the token. */
  addLock(key: string, lock: Redlock.Lock, token: number = ++this.#last): number {
    const held = this.#byKey.get(key) ?? new Map<number, Redlock.Lock>();
    this.#byKey.set(key, held.set(token, lock));
    return token;
  }

  /** Removes and returns a lock, so that only one operation uses it at a time. */
  removeLock(key: string, token: number): Redlock.Lock | undefined {
    const held = this.#byKey.get(key);
    const lock = held?.get(token);
    held?.delete(token);
    if (held?.size === 0) this.#byKey.delete(key);
    return lock;
  }

  /** Returns whether a client holds an unexpired lock on this key. */
  isHeld(key: string): boolean {
    const locks = [...(this.#byKey.get(key)?.values() ?? [])];
    return locks.some(({ expiration }) => expiration > Date.now());
  }
}
