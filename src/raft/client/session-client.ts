import type { Client, Completion, Invocation, ServedByMetadata } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import { assertNever } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { Command } from '../kv/commands.ts';
import type { JsonResponseValue } from '../kv/datum.ts';
import type { RefusalReason } from '../kv/result.ts';
import type { SessionAndSequence } from '../kv/sessions.ts';
import { type Call, responseToCompletion } from './calls.ts';

export type { SessionAndSequence } from '../kv/sessions.ts';

/** The default idle time after which a session expires. */
export const DEFAULT_SESSION_EXPIRY_MS = 60_000;
const RETRY_DELAY_NS = 20 * MILLISECOND;
/** Each attempt gets this fraction of the operation's remaining time, within the bounds below. */
const ATTEMPT_TIMEOUT_SHARE = 1 / 3;
const ATTEMPT_TIMEOUT_NS_MIN = 100 * MILLISECOND;
/** An unanswered request is retried after this time at the latest. */
const ATTEMPT_TIMEOUT_NS_MAX = SECOND;

export type AttemptOutcome =
  | {
      readonly type: 'ok';
      readonly value: JsonResponseValue;
      readonly applied: boolean;
      readonly served: ServedByMetadata;
    }
  /** This attempt had no effect, but an earlier one with its sequence number may have. */
  | {
      readonly type: 'refused';
      readonly error: string;
      readonly reason?: RefusalReason | undefined;
    }
  | { readonly type: 'unknown'; readonly error: string };

export type SingleRequestSender = (
  call: Call,
  stamp: SessionAndSequence | undefined,
  deadlineNs: number,
) => Promise<AttemptOutcome>;

export function outcomeToCompletion(
  model: string,
  invocation: Invocation,
  outcome: AttemptOutcome,
): Completion {
  switch (outcome.type) {
    case 'ok':
      return responseToCompletion(model, invocation, outcome);
    case 'refused':
      return { type: 'fail', error: outcome.error };
    case 'unknown':
      return { type: 'info', error: outcome.error };
    default:
      return assertNever(outcome);
  }
}

export interface SessionClientOptions {
  readonly model: string;
  readonly toCall: (invocation: Invocation) => Call;
  readonly attempt: SingleRequestSender;
  readonly clock: Clock;
  /** The idle time after the last write at which the session expires. */
  readonly expiryMs?: number | undefined;
  readonly close: () => Promise<void>;
}

/**
 * A client that holds a session (thesis §6.3). It retries an unanswered write with the same
 * sequence number until it learns the outcome or the deadline passes. Reads are not retried.
 */
export class SessionClient implements Client {
  readonly #options: SessionClientOptions;
  #session: number | undefined;
  #sequence = 0;

  constructor(options: SessionClientOptions) {
    this.#options = options;
  }

  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    const { model, toCall, attempt, clock } = this.#options;
    const call = toCall(invocation);
    const endNs = clock.now() + deadlineNs;
    const outcome =
      call.type === 'read'
        ? await attempt(call, undefined, deadlineNs)
        : await this.#writeExactlyOnce(call, endNs);
    return outcomeToCompletion(model, invocation, outcome);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#options.close();
  }

  async #writeExactlyOnce(call: Call, endNs: number): Promise<AttemptOutcome> {
    this.#session ??= await this.#openSession(endNs);
    const id = this.#session;
    // The write was never sent, so it definitely failed.
    if (id === undefined) return { type: 'refused', error: 'no session could be opened in time' };
    const outcome = await this.#sendWithRetries(call, { id, sequence: this.#sequence++ }, endNs);
    if (outcome.type === 'refused' && outcome.reason === 'session') this.#session = undefined;
    return outcome;
  }

  /** If a response is lost, the retry opens a second session and the first one expires unused. */
  async #openSession(endNs: number): Promise<number | undefined> {
    const { expiryMs = DEFAULT_SESSION_EXPIRY_MS } = this.#options;
    const command: Command = { type: 'open-session', expiryMs };
    for (;;) {
      const outcome = await this.#sendOneRequest({ type: 'command', command }, undefined, endNs);
      if (outcome.type === 'ok' && typeof outcome.value === 'number') return outcome.value;
      if (!(await this.#pauseBeforeRetry(endNs))) return undefined;
    }
  }

  async #sendWithRetries(
    call: Call,
    stamp: SessionAndSequence,
    endNs: number,
  ): Promise<AttemptOutcome> {
    let unknown: string | undefined;
    for (;;) {
      const outcome = await this.#sendOneRequest(call, stamp, endNs);
      if (outcome.type === 'ok') return outcome;
      if (outcome.type === 'unknown') unknown = outcome.error;
      // SAFETY (thesis §6.3): a rejection applies only to its own attempt. An earlier attempt with
      // an unknown outcome may have taken effect, or may still do so.
      else if (unknown === undefined) return outcome;
      else if (outcome.reason !== undefined) return { type: 'unknown', error: outcome.error };
      if (!(await this.#pauseBeforeRetry(endNs))) return { type: 'unknown', error: unknown };
    }
  }

  #sendOneRequest(
    call: Call,
    stamp: SessionAndSequence | undefined,
    endNs: number,
  ): Promise<AttemptOutcome> {
    const { attempt, clock } = this.#options;
    const leftNs = Math.max(1, endNs - clock.now());
    const shareNs = Math.max(ATTEMPT_TIMEOUT_NS_MIN, Math.round(leftNs * ATTEMPT_TIMEOUT_SHARE));
    return attempt(call, stamp, Math.min(leftNs, shareNs, ATTEMPT_TIMEOUT_NS_MAX));
  }

  /** Waits before a retry. Returns false if no time is left for another attempt. */
  async #pauseBeforeRetry(endNs: number): Promise<boolean> {
    const { clock } = this.#options;
    if (endNs - clock.now() <= RETRY_DELAY_NS) return false;
    await clock.sleep(RETRY_DELAY_NS);
    return true;
  }
}
