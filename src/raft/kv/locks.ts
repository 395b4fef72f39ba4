import type { CommandOf } from './commands.ts';
import type { JsonResponseValue } from './datum.ts';
import { type ExpiryQueue, addSaturating } from './expiry-queue.ts';
import { appliedResult, APPLIED_NULL_RESULT, NOT_APPLIED, type CommandResult } from './result.ts';
import type { SessionAndLockRules } from './state-rules.ts';
import { type RowCodec, Table } from './table.ts';

interface Lock {
  readonly token: number;
  readonly owner: string;
  /** The log time at which the lock expires. */
  readonly deadlineMs: number;
  /** The time of the lock's next expiry check, which precedes the deadline after a renewal. */
  readonly checkAtMs: number;
}

const LOCK_CODEC: RowCodec<Lock> = {
  write: (writer, { token, owner, deadlineMs, checkAtMs }) =>
    void writer.u53(token).text(owner).u53(deadlineMs).u53(checkAtMs),
  read: (reader) => ({
    token: reader.u53(),
    owner: reader.text(),
    deadlineMs: reader.u53(),
    checkAtMs: reader.u53(),
  }),
};

/**
 * Locks with fencing tokens. A token is the log index of the grant, so it exceeds all earlier
 * tokens. A holder may not know that its lock has expired; the protected resource is safe if it
 * rejects tokens lower than the highest it has seen.
 *
 * Expiry uses log time, which is the same on every replica. A clock jump on the leader can make a
 * lock expire early or late, but never duplicates a token.
 */
export class LockTable {
  readonly table: Table<Lock> = new Table(LOCK_CODEC);
  readonly #deadlines: ExpiryQueue;
  readonly #rules: SessionAndLockRules;

  constructor(deadlines: ExpiryQueue, rules: SessionAndLockRules) {
    this.#deadlines = deadlines;
    this.#rules = rules;
  }

  /** @param index - the log index of the acquire command */
  acquire(
    { key, owner, ttlMs }: CommandOf<'acquire'>,
    index: number,
    nowMs: number,
  ): CommandResult {
    const before = this.table.get(key);
    if (!this.#rules.mayAcquireLock({ deadlineMs: before?.deadlineMs, nowMs })) return NOT_APPLIED;
    if (before !== undefined) this.#deadlines.remove(before.checkAtMs, expiryQueueKey(key));
    const token = this.#rules.fencingToken({ index, before: before?.token });
    const deadlineMs = addSaturating(nowMs, ttlMs);
    this.#deadlines.add(deadlineMs, expiryQueueKey(key));
    this.table.set(key, { token, owner, deadlineMs, checkAtMs: deadlineMs });
    return appliedResult(token);
  }

  renew({ key, token, ttlMs }: CommandOf<'renew'>, nowMs: number): CommandResult {
    const lock = this.#lockHeldByToken(key, token, nowMs);
    if (lock === undefined) return NOT_APPLIED;
    const deadlineMs = addSaturating(nowMs, ttlMs);
    // A later deadline keeps the scheduled expiry check; an earlier one moves it forward.
    const checkAtMs = Math.min(lock.checkAtMs, deadlineMs);
    if (checkAtMs !== lock.checkAtMs) {
      this.#deadlines.remove(lock.checkAtMs, expiryQueueKey(key));
      this.#deadlines.add(checkAtMs, expiryQueueKey(key));
    }
    this.table.set(key, { ...lock, deadlineMs, checkAtMs });
    return APPLIED_NULL_RESULT;
  }

  release({ key, token }: CommandOf<'release'>, nowMs: number): CommandResult {
    const lock = this.#lockHeldByToken(key, token, nowMs);
    if (lock === undefined) return NOT_APPLIED;
    this.table.delete(key);
    this.#deadlines.remove(lock.checkAtMs, expiryQueueKey(key));
    return APPLIED_NULL_RESULT;
  }

  /** Returns the holder, or null if the lock is free. */
  read(key: string, nowMs: number): JsonResponseValue {
    const lock = this.table.get(key);
    if (lock === undefined || lock.deadlineMs <= nowMs) return null;
    return { owner: lock.owner, token: lock.token, leftMs: lock.deadlineMs - nowMs };
  }

  /** Removes an expired lock and returns true, or reschedules its check. */
  removeIfExpired(key: string, nowMs: number): boolean {
    const lock = this.table.get(key);
    if (lock === undefined) return false;
    if (lock.deadlineMs <= nowMs) return this.table.delete(key);
    this.#deadlines.add(lock.deadlineMs, expiryQueueKey(key));
    this.table.set(key, { ...lock, checkAtMs: lock.deadlineMs });
    return false;
  }

  #lockHeldByToken(key: string, presentedToken: number, nowMs: number): Lock | undefined {
    const lock = this.table.get(key);
    if (lock === undefined) return undefined;
    const { token, deadlineMs } = lock;
    return this.#rules.isLockHolder({ token, presentedToken, deadlineMs, nowMs })
      ? lock
      : undefined;
  }
}

export const LOCK_EXPIRY_KEY_PREFIX = 'l';

function expiryQueueKey(key: string): string {
  return LOCK_EXPIRY_KEY_PREFIX + key;
}
