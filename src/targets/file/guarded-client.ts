import { setImmediate as immediate } from 'node:timers/promises';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import { isDecodingError } from '../../contracts/damaged-results.ts';
import type { Answer, ClientDefinition } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { decodeValue, findUndecodedBody } from '../decode-value.ts';
import { lastResponse } from '../http/request-context.ts';
import { isRecord } from '../responses.ts';
import { toStoreError } from '../store-error.ts';
import { type AnswerContext, describeInvocation, validateAnswer } from './answers.ts';
import { formatError, firstLine, formatValue } from './error-text.ts';
import { UserCodeTimeoutError, type UserCodeBoundary } from './user-code.ts';

/** How far a client may overrun its deadline before it is abandoned. */
const DEADLINE_GRACE_MS = 500;
const CLOSE_TIMEOUT_MS = 1_000;
/** These functions may need several requests, so one successful response does not show their outcome. */
const CHANGING_READS: readonly string[] = ['txn', 'dequeue', 'incr'];

/** Wraps a target file's client and enforces the contract that the harness relies on. */
export class ContractCheckingClient implements Client {
  readonly #code: UserCodeBoundary;
  readonly #connect: () => unknown;
  readonly #context: AnswerContext;
  #client: ClientDefinition | undefined;

  /** @param connect - called during the first operation, and counts towards its deadline */
  constructor(code: UserCodeBoundary, connect: () => unknown, context: AnswerContext) {
    this.#code = code;
    this.#connect = connect;
    this.#context = context;
  }

  /**
   * @throws UserError (`usage`): GONG-E144 if `connect` returns no client, GONG-E145 for an invalid
   *   result, GONG-E146 after an uncaught error in the target file
   */
  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    this.#code.rethrowUncaughtError();
    const endMs = this.#code.timers.nowMs() + deadlineNs / MILLISECOND;
    if (this.#client === undefined) {
      const refused = await this.#openConnection(endMs);
      if (refused !== undefined) return refused;
    }
    const client = this.#client;
    const leftMs = endMs - this.#code.timers.nowMs();
    if (client === undefined || leftMs <= 0)
      return { type: 'fail', error: 'timed out while connecting' };
    const hasTurned = makeEventLoopTurnDetector();
    let response: unknown;
    this.#context.written.recordWrittenValue(invocation.value);
    try {
      response = await this.#code.runWithTimeout(leftMs + DEADLINE_GRACE_MS, () =>
        client.invoke(invocation, leftMs * MILLISECOND),
      );
    } catch (error) {
      await this[Symbol.asyncDispose]();
      response = this.#recoverDamagedRead(invocation, error);
      if (response === undefined) return completionOfException(error);
    } finally {
      // Yield to the event loop, or a client that never waits would starve all others.
      if (!hasTurned()) await immediate();
    }
    const invalid = (why: string): Error => this.#invalidResultError(invocation, why, response);
    return validateAnswer(invocation, response, this.#context, invalid);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const client = this.#client;
    this.#client = undefined;
    if (client === undefined) return;
    try {
      await this.#code.runWithTimeout(CLOSE_TIMEOUT_MS, () => closeClient(client));
    } catch {
      // Errors from closing an abandoned connection do not matter.
    }
  }

  /** Returns the answer of a read that succeeded, but whose body the client could not parse. */
  #recoverDamagedRead({ f }: Invocation, error: unknown): Answer | undefined {
    // Only a function that has returned a written value is known to parse intact bodies.
    const isRead = !CHANGING_READS.includes(f) && this.#context.written.hasReturnedWrittenValue(f);
    const body = isRead ? findUndecodedBody(error) : undefined;
    return body === undefined ? undefined : { type: 'ok', value: decodeValue(body) };
  }

  /** Connects, or returns a `fail` completion, because nothing was sent without a connection. */
  async #openConnection(endMs: number): Promise<Completion | undefined> {
    let opening: unknown;
    try {
      opening = this.#code.run(this.#connect);
    } catch (error) {
      throw this.#connectError(`threw: ${formatError(error)}`, error);
    }
    let client: unknown;
    try {
      const limitMs = endMs - this.#code.timers.nowMs() + DEADLINE_GRACE_MS;
      client = await this.#code.runWithTimeout(limitMs, () => opening);
    } catch (error) {
      if (error instanceof UserCodeTimeoutError) closeLateConnection(this.#code, opening);
      return { type: 'fail', error: `connection failed: ${formatError(error)}` };
    }
    if (!isClient(client)) throw this.#connectError('returned a value without an invoke function');
    this.#client = client;
    return undefined;
  }

  #connectError(why: string, cause?: unknown): UserError {
    return new UserError({
      kind: 'usage',
      code: 'GONG-E144',
      what: `${this.#code.file}: connect ${why}`,
      why: 'connect must return a client, or a promise that rejects if the node is unreachable',
      fix: 'correct connect in the target file; see docs/guides/own-store.md',
      cause,
    });
  }

  #invalidResultError(invocation: Invocation, why: string, response: unknown): UserError {
    const operation = describeInvocation(invocation);
    return new UserError({
      kind: 'usage',
      code: 'GONG-E145',
      what: `${this.#code.file}: the result of ${operation} ${why}`,
      why: `invoke returned ${firstLine(formatValue(response))}`,
      fix: "convert the store's response in invoke, so that reads return values as they were written",
    });
  }
}

function completionOfException(error: unknown): Completion {
  // Compare by name, because the target file may have its own copy of the class.
  if (error instanceof Error && error.name === 'NeverSentError') {
    return { type: 'fail', ...toStoreError(formatError(error)) };
  }
  if (error instanceof UserCodeTimeoutError) {
    return { type: 'info', error: 'timed out: the client ignored its deadline' };
  }
  // The body of an error response need not be JSON, so it is no sign of a damaged value.
  const { status = 0 } = lastResponse.getStore() ?? {};
  const text = formatError(error);
  const isRefusal = status >= 300 && isDecodingError(text);
  return { type: 'info', ...toStoreError(isRefusal ? `status ${status}: ${text}` : text) };
}

let turns = 0;
let isTurnAwaited = false;

/** Returns a function that reports whether the event loop has run since this call. */
function makeEventLoopTurnDetector(): () => boolean {
  const before = turns;
  if (!isTurnAwaited) {
    isTurnAwaited = true;
    setImmediate(() => {
      isTurnAwaited = false;
      turns++;
    });
  }
  return () => turns !== before;
}

function isClient(value: unknown): value is ClientDefinition {
  return isRecord(value) && typeof value['invoke'] === 'function';
}

/** Closes a client through `close` or `Symbol.asyncDispose`, if it has either. */
async function closeClient(client: ClientDefinition): Promise<void> {
  if (typeof client.close === 'function') await client.close();
  else await (client as Partial<AsyncDisposable>)[Symbol.asyncDispose]?.();
}

/** Closes a connection that is established after its timeout. */
function closeLateConnection(code: UserCodeBoundary, opening: unknown): void {
  void code
    .run(async () => {
      const client: unknown = await opening;
      if (isClient(client)) await closeClient(client);
    })
    .catch(() => {});
}
