import type { CommandResult } from './result.ts';

/**
 * The safety rules of sessions and locks: the functions that this file exports. The state machine
 * receives them as an object, so that a planted defect can replace one rule.
 */
export type SessionAndLockRules = Readonly<Omit<typeof import('./state-rules.ts'), 'STATE_RULES'>>;

/** An expired session's write is rejected, as it may already have taken effect (thesis §6.3). */
export function refusesUnknownSession(): boolean {
  return true;
}

/** A retried sequence number gets its original response and has no effect (thesis §6.3). */
export function cachedResponse(first: CommandResult | undefined): CommandResult | undefined {
  return first;
}

/** A write is not applied if the response to its sequence number was discarded (thesis §6.3). */
export function isDiscardedSequence(write: {
  readonly sequence: number;
  readonly floor: number;
}): boolean {
  return write.sequence < write.floor;
}

/** A lock is granted if it is free or has expired in log time (Chubby, Burrows 2006, §2.8). */
export function mayAcquireLock(lock: {
  /** The current holder's deadline; undefined if the lock is free. */
  readonly deadlineMs: number | undefined;
  readonly nowMs: number;
}): boolean {
  return lock.deadlineMs === undefined || lock.deadlineMs <= lock.nowMs;
}

/** Only the holder of an unexpired lock may renew or release it (Chubby, Burrows 2006, §2.4). */
export function isLockHolder(lock: {
  readonly token: number;
  readonly presentedToken: number;
  readonly deadlineMs: number;
  readonly nowMs: number;
}): boolean {
  return lock.token === lock.presentedToken && lock.deadlineMs > lock.nowMs;
}

/** Tokens increase with each grant, so a resource can reject an older holder (Chubby, §2.4). */
export function fencingToken(grant: {
  /** The log index of the acquire command. */
  readonly index: number;
  /** The previous token of this lock, if its row still exists. */
  readonly before: number | undefined;
}): number {
  return grant.index;
}

/** The correct rules, without any planted defect. */
export const STATE_RULES: SessionAndLockRules = {
  refusesUnknownSession,
  cachedResponse,
  isDiscardedSequence,
  mayAcquireLock,
  isLockHolder,
  fencingToken,
};
