import type { Client, Completion, Invocation, Served } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import { assertNever } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { Command } from '../kv/commands.ts';
import type { Datum } from '../kv/datum.ts';
import type { RefusalReason } from '../kv/result.ts';
import { type Call, completionOf } from './calls.ts';

/** The default idle time after which a session expires. */
export const EXPIRY_MS = 60_000;
/** The delay before a retry. */
const PAUSE_NS = 20 * MILLISECOND;
/** Each attempt gets this fraction of the operation's remaining time, within the bounds below. */
const ATTEMPT_SHARE = 1 / 3;
const ATTEMPT_NS_MIN = 100 * MILLISECOND;
/** An unanswered request is retried after this time at the latest. */
const ATTEMPT_NS_MAX = SECOND;

/** Identifies a write by its session id and its sequence number in that session. */
export interface SessionStamp {
  readonly id: number;
  readonly sequence: number;
}

export type Attempted =
  | {
      readonly type: 'ok';
      readonly value: Datum;
      readonly applied: boolean;
      readonly served: Served;
    }
  /** This attempt had no effect, but an earlier one with its sequence number may have. */
  | {
      readonly type: 'refused';
      readonly error: string;
      readonly reason?: RefusalReason | undefined;
    }
  | { readonly type: 'unknown'; readonly error: string };

/** Sends one request without retrying. */
export type Attempt = (
  call: Call,
  stamp: SessionStamp | undefined,
  deadlineNs: number,
) => Promise<Attempted>;

/** Converts the outcome of a request into the completion that the history records. */
export function completionAs(model: string, invocation: Invocation, ended: Attempted): Completion {
  switch (ended.type) {
    case 'ok':
      return completionOf(model, invocation, ended);
    case 'refused':
      return { type: 'fail', error: ended.error };
    case 'unknown':
      return { type: 'info', error: ended.error };
    default:
      return assertNever(ended);
  }
}

export interface SessionClientParts {
  readonly model: string;
  /** Translates an operation into a store call. */
  readonly callOf: (invocation: Invocation) => Call;
  readonly attempt: Attempt;
  readonly clock: Clock;
  /** The idle time after the last write at which the session expires. Defaults to `EXPIRY_MS`. */
  readonly expiryMs?: number | undefined;
  readonly close: () => Promise<void>;
}

/**
 * A client that holds a session (thesis §6.3). It retries an unanswered write with the same
 * sequence number until it learns the outcome or the deadline passes. Reads are not retried.
 */
export class SessionClient implements Client {
  readonly #parts: SessionClientParts;
  #session: number | undefined;
  #sequence = 0;

  constructor(parts: SessionClientParts) {
    this.#parts = parts;
  }

  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    const { model, callOf, attempt, clock } = this.#parts;
    const call = callOf(invocation);
    const endNs = clock.now() + deadlineNs;
    const ended =
      call.type === 'read'
        ? await attempt(call, undefined, deadlineNs)
        : await this.#writeOnce(call, endNs);
    return completionAs(model, invocation, ended);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.close();
  }

  async #writeOnce(call: Call, endNs: number): Promise<Attempted> {
    this.#session ??= await this.#open(endNs);
    const id = this.#session;
    // The write was never sent, so it definitely failed.
    if (id === undefined) return { type: 'refused', error: 'no session could be opened in time' };
    const ended = await this.#repeat(call, { id, sequence: this.#sequence++ }, endNs);
    if (ended.type === 'refused' && ended.reason === 'session') this.#session = undefined;
    return ended;
  }

  /** If a response is lost, the retry opens a second session and the first one expires unused. */
  async #open(endNs: number): Promise<number | undefined> {
    const { expiryMs = EXPIRY_MS } = this.#parts;
    const command: Command = { type: 'open-session', expiryMs };
    for (;;) {
      const ended = await this.#attempt({ type: 'command', command }, undefined, endNs);
      if (ended.type === 'ok' && typeof ended.value === 'number') return ended.value;
      if (!(await this.#pause(endNs))) return undefined;
    }
  }

  async #repeat(call: Call, stamp: SessionStamp, endNs: number): Promise<Attempted> {
    let unknown: string | undefined;
    for (;;) {
      const ended = await this.#attempt(call, stamp, endNs);
      if (ended.type === 'ok') return ended;
      if (ended.type === 'unknown') unknown = ended.error;
      // SAFETY (thesis §6.3): a rejection applies only to its own attempt. An earlier attempt with
      // an unknown outcome may have taken effect, or may still do so.
      else if (unknown === undefined) return ended;
      else if (ended.reason !== undefined) return { type: 'unknown', error: ended.error };
      if (!(await this.#pause(endNs))) return { type: 'unknown', error: unknown };
    }
  }

  #attempt(call: Call, stamp: SessionStamp | undefined, endNs: number): Promise<Attempted> {
    const { attempt, clock } = this.#parts;
    const leftNs = Math.max(1, endNs - clock.now());
    const shareNs = Math.max(ATTEMPT_NS_MIN, Math.round(leftNs * ATTEMPT_SHARE));
    return attempt(call, stamp, Math.min(leftNs, shareNs, ATTEMPT_NS_MAX));
  }

  /** Waits before a retry. Returns false if no time is left for another attempt. */
  async #pause(endNs: number): Promise<boolean> {
    const { clock } = this.#parts;
    if (endNs - clock.now() <= PAUSE_NS) return false;
    await clock.sleep(PAUSE_NS);
    return true;
  }
}
