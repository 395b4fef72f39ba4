import { estimateSize } from './datum.ts';
import { type ExpiryQueue, addSaturating } from './expiry-queue.ts';
import { RESPONSE_CACHE_LIMITS } from './limits.ts';
import {
  APPLIED_NULL_RESULT,
  appliedResult,
  NOT_APPLIED,
  readResult,
  type CommandResult,
  writeResult,
} from './result.ts';
import type { SessionAndLockRules } from './state-rules.ts';
import { encodeSortableNumber, type RowCodec, Table } from './table.ts';

interface Session {
  readonly expiryMs: number;
  /** The log time at which the session expires. */
  readonly deadlineMs: number;
  /** The time of the session's next expiry check, which may precede an extended deadline. */
  readonly checkAtMs: number;
  /** Lower sequence numbers are rejected, because their responses were discarded. */
  readonly floor: number;
  /** The number of cached responses; `units` is their approximate size. */
  readonly answers: number;
  readonly units: number;
}

const SESSION_CODEC: RowCodec<Session> = {
  write: (writer, { expiryMs, deadlineMs, checkAtMs, floor, answers, units }) =>
    void writer.u53(expiryMs).u53(deadlineMs).u53(checkAtMs).u53(floor).u53(answers).u53(units),
  read: (reader) => ({
    expiryMs: reader.u53(),
    deadlineMs: reader.u53(),
    checkAtMs: reader.u53(),
    floor: reader.u53(),
    answers: reader.u53(),
    units: reader.u53(),
  }),
};

const RESULT_CODEC: RowCodec<CommandResult> = { write: writeResult, read: readResult };

/** Identifies a write by its session id and sequence number. */
export interface SessionAndSequence {
  readonly id: number;
  readonly sequence: number;
}

/**
 * Client sessions (thesis §6.3). A write with a session and a sequence number takes effect once,
 * and every retry gets the original response, even a rejection.
 *
 * Several sequence numbers may be in flight, in any order. Responses are cached until the client
 * acknowledges them or a size limit evicts the oldest. A number below the cache is rejected,
 * although an earlier entry with that number may have taken effect.
 */
export class ClientSessionTable {
  readonly table: Table<Session> = new Table(SESSION_CODEC);
  /** The cached responses, keyed by session id and sequence number. */
  readonly answers: Table<CommandResult> = new Table(RESULT_CODEC);
  readonly #deadlines: ExpiryQueue;
  readonly #rules: SessionAndLockRules;

  constructor(deadlines: ExpiryQueue, rules: SessionAndLockRules) {
    this.#deadlines = deadlines;
    this.#rules = rules;
  }

  /** @param id - the log index of the entry that opens the session */
  open(id: number, expiryMs: number, nowMs: number): CommandResult {
    const deadlineMs = addSaturating(nowMs, expiryMs);
    const session = { expiryMs, deadlineMs, checkAtMs: deadlineMs, floor: 0, answers: 0, units: 0 };
    this.table.set(encodeSortableNumber(id), session);
    this.#deadlines.add(deadlineMs, expiryQueueKey(id));
    return appliedResult(id);
  }

  keepAlive(id: number, nowMs: number): CommandResult {
    const session = this.#findUnexpiredSession(id, nowMs);
    if (session === undefined) return NOT_APPLIED;
    this.#extendSessionDeadline(id, session, nowMs);
    return APPLIED_NULL_RESULT;
  }

  close(id: number, nowMs: number): CommandResult {
    const session = this.#findUnexpiredSession(id, nowMs);
    if (session === undefined) return NOT_APPLIED;
    this.#deadlines.remove(session.checkAtMs, expiryQueueKey(id));
    this.#deleteSession(id);
    return APPLIED_NULL_RESULT;
  }

  /**
   * Runs before a session write is applied, and refreshes the session's deadline.
   *
   * @param acknowledged - the client has the responses to all lower sequence numbers
   * @returns the response if the write must not be applied; otherwise undefined
   */
  deduplicateWrite(
    { id, sequence }: SessionAndSequence,
    acknowledged: number,
    nowMs: number,
  ): { readonly result: CommandResult; readonly isRepeated: boolean } | undefined {
    const session = this.#findUnexpiredSession(id, nowMs);
    if (session === undefined) {
      if (!this.#rules.refusesUnknownSession()) return undefined;
      return sessionRefusal('the session is over, or never was');
    }
    const floor = Math.max(session.floor, acknowledged);
    const updated = this.#dropResponsesBelowFloor(
      id,
      this.#extendSessionDeadline(id, { ...session, floor }, nowMs),
    );
    if (this.#rules.isDiscardedSequence({ sequence, floor: updated.floor })) {
      return sessionRefusal('the session is past this number');
    }
    const result = this.#rules.cachedResponse(this.answers.get(responseKey(id, sequence)));
    return result === undefined ? undefined : { result, isRepeated: true };
  }

  cacheResponse({ id, sequence }: SessionAndSequence, result: CommandResult): void {
    const session = this.table.get(encodeSortableNumber(id));
    // A write may have closed its own session.
    if (session === undefined) return;
    this.answers.set(responseKey(id, sequence), result);
    const [answers, units] = [session.answers + 1, session.units + estimateResponseSize(result)];
    this.#evictOverLimit(id, { ...session, answers, units });
  }

  /** Removes an expired session and returns true, or reschedules its check. */
  removeIfExpired(id: number, nowMs: number): boolean {
    const session = this.table.get(encodeSortableNumber(id));
    if (session === undefined) return false;
    if (session.deadlineMs <= nowMs) {
      this.#deleteSession(id);
      return true;
    }
    this.#deadlines.add(session.deadlineMs, expiryQueueKey(id));
    this.table.set(encodeSortableNumber(id), { ...session, checkAtMs: session.deadlineMs });
    return false;
  }

  #findUnexpiredSession(id: number, nowMs: number): Session | undefined {
    const session = this.table.get(encodeSortableNumber(id));
    return session === undefined || session.deadlineMs <= nowMs ? undefined : session;
  }

  #extendSessionDeadline(id: number, session: Session, nowMs: number): Session {
    const touched = { ...session, deadlineMs: addSaturating(nowMs, session.expiryMs) };
    this.table.set(encodeSortableNumber(id), touched);
    return touched;
  }

  #dropResponsesBelowFloor(id: number, session: Session): Session {
    let updated = session;
    for (;;) {
      const first = this.#oldestCachedResponse(id);
      if (first === undefined || first.sequence >= session.floor) break;
      updated = this.#dropCachedResponse(id, updated, first);
    }
    if (updated !== session) this.table.set(encodeSortableNumber(id), updated);
    return updated;
  }

  /** Evicts the oldest responses until the limits hold. The newest is kept, however large. */
  #evictOverLimit(id: number, session: Session): void {
    let updated = session;
    const { count, units } = RESPONSE_CACHE_LIMITS;
    while (updated.answers > 1 && (updated.answers > count || updated.units > units)) {
      const first = this.#oldestCachedResponse(id);
      if (first === undefined) break;
      updated = this.#dropCachedResponse(id, { ...updated, floor: first.sequence + 1 }, first);
    }
    this.table.set(encodeSortableNumber(id), updated);
  }

  #dropCachedResponse(id: number, session: Session, { sequence, result }: CachedResponse): Session {
    this.answers.delete(responseKey(id, sequence));
    return {
      ...session,
      answers: session.answers - 1,
      units: session.units - estimateResponseSize(result),
    };
  }

  #oldestCachedResponse(id: number): CachedResponse | undefined {
    const prefix = encodeSortableNumber(id);
    const rows = this.answers.cursor(prefix);
    if (!rows.next() || !rows.key.startsWith(prefix)) return undefined;
    return { sequence: Number.parseInt(rows.key.slice(prefix.length), 36), result: rows.value };
  }

  #deleteSession(id: number): void {
    this.table.delete(encodeSortableNumber(id));
    for (;;) {
      const first = this.#oldestCachedResponse(id);
      if (first === undefined) return;
      this.answers.delete(responseKey(id, first.sequence));
    }
  }
}

interface CachedResponse {
  readonly sequence: number;
  readonly result: CommandResult;
}

export const SESSION_EXPIRY_KEY_PREFIX = 's';

function expiryQueueKey(id: number): string {
  return SESSION_EXPIRY_KEY_PREFIX + encodeSortableNumber(id);
}

/** Parses a session id from its name in the expiry queue, without the prefix. */
export function parseSessionId(name: string): number {
  return Number.parseInt(name, 36);
}

function responseKey(id: number, sequence: number): string {
  return encodeSortableNumber(id) + encodeSortableNumber(sequence);
}

function sessionRefusal(error: string): {
  readonly result: CommandResult;
  readonly isRepeated: boolean;
} {
  return { result: { type: 'refused', reason: 'session', error }, isRepeated: false };
}

/** Returns the approximate size of a cached response in UTF-16 units, including overhead. */
function estimateResponseSize(result: CommandResult): number {
  return 32 + (result.type === 'done' ? estimateSize(result.value) : result.error.length);
}
