import { setImmediate as immediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { ClientDefinition } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { isRecord, parseRespondingNode } from '../responses.ts';
import { formatError, firstLine, formatValue } from './error-text.ts';
import { UserCodeTimeoutError, type UserCodeBoundary } from './user-code.ts';
import { isJson, type WrittenTypeTracker } from './values.ts';
import { isMultiKeyTransaction } from '../key-prefix.ts';

/** How far a client may overrun its deadline before it is abandoned. */
const DEADLINE_GRACE_MS = 500;
const CLOSE_TIMEOUT_MS = 1_000;

/** Operations whose result value must equal the invoked value. */
const VALUE_ECHOING_FUNCTIONS = ['write', 'put', 'delete', 'cas'];
/** Lock operations, which a store may decline with `applied: false`. */
const LOCK_FUNCTIONS: readonly string[] = ['acquire', 'renew', 'release'];

/** Wraps a target file's client and enforces the contract that the harness relies on. */
export class ContractCheckingClient implements Client {
  readonly #code: UserCodeBoundary;
  readonly #connect: () => ClientDefinition | Promise<ClientDefinition>;
  readonly #written: WrittenTypeTracker;
  readonly #model: string;
  #client: ClientDefinition | undefined;

  /** @param connect - called during the first operation, and counts towards its deadline */
  constructor(
    code: UserCodeBoundary,
    connect: () => ClientDefinition | Promise<ClientDefinition>,
    written: WrittenTypeTracker,
    model: string,
  ) {
    this.#code = code;
    this.#connect = connect;
    this.#written = written;
    this.#model = model;
  }

  /**
   * @throws UserError (`usage`): GONG-E144 if `connect` returns no client, GONG-E145 for an invalid
   *   result, GONG-E146 after an uncaught error in the target file
   */
  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    this.#code.rethrowUncaughtError();
    const endMs = performance.now() + deadlineNs / MILLISECOND;
    if (this.#client === undefined) {
      const refused = await this.#openConnection(endMs);
      if (refused !== undefined) return refused;
    }
    const client = this.#client;
    const leftMs = endMs - performance.now();
    if (client === undefined || leftMs <= 0)
      return { type: 'fail', error: 'timed out while connecting' };
    const hasTurned = makeEventLoopTurnDetector();
    let response: unknown;
    this.#written.recordWrittenValue(invocation.value);
    try {
      response = await this.#code.runWithTimeout(leftMs + DEADLINE_GRACE_MS, () =>
        client.invoke(invocation, leftMs * MILLISECOND),
      );
    } catch (error) {
      await this[Symbol.asyncDispose]();
      // Compare by name, because the target file may have its own copy of the class.
      if (error instanceof Error && error.name === 'NeverSentError') {
        return { type: 'fail', error: formatError(error) };
      }
      if (error instanceof UserCodeTimeoutError) {
        return { type: 'info', error: 'timed out: the client ignored its deadline' };
      }
      return { type: 'info', error: formatError(error) };
    } finally {
      // Yield to the event loop, or a client that never waits would starve all others.
      if (!hasTurned()) await immediate();
    }
    return this.#validateCompletion(invocation, response);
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
      const limitMs = endMs - performance.now() + DEADLINE_GRACE_MS;
      client = await this.#code.runWithTimeout(limitMs, () => opening);
    } catch (error) {
      if (error instanceof UserCodeTimeoutError) closeLateConnection(this.#code, opening);
      return { type: 'fail', error: `connection failed: ${formatError(error)}` };
    }
    if (!isClient(client)) throw this.#connectError('returned a value without an invoke function');
    this.#client = client;
    return undefined;
  }

  #validateCompletion(invocation: Invocation, response: unknown): Completion {
    const bad = (why: string): UserError => this.#invalidResultError(invocation, why, response);
    if (!isRecord(response)) throw bad('must be an object with a type');
    const served = parseRespondingNode(response);
    const { type, error } = response;
    if (type === 'fail' || type === 'info') {
      return { type, error: formatError(error), ...served };
    }
    if (type !== 'ok') throw bad("must have the type 'ok', 'fail' or 'info'");
    const value = this.#validateResultValue(invocation, response['value'], bad);
    // The transaction's condition did not hold.
    if (invocation.f === 'txn' && response['applied'] === false) {
      return isMultiKeyTransaction(invocation)
        ? { type: 'fail', error: 'not applied', ...served }
        : { type, value, applied: false, ...served };
    }
    const problem = isMultiKeyTransaction(invocation)
      ? findTxnResultProblem(this.#model, invocation.value, response['value'])
      : undefined;
    if (problem !== undefined) throw bad(problem);
    const { applied } = response;
    if (applied === false && LOCK_FUNCTIONS.includes(invocation.f))
      return { type, value, applied, ...served };
    if (invocation.f !== 'cas') return { type, value, ...served };
    if (typeof applied !== 'boolean') throw bad('must include applied: true or applied: false');
    return { type, value, ...(applied ? {} : { applied }), ...served };
  }

  #validateResultValue(
    { f, value: invoked }: Invocation,
    value: unknown,
    bad: (why: string) => UserError,
  ): Json {
    if (VALUE_ECHOING_FUNCTIONS.includes(f)) {
      if (value === undefined || isDeepStrictEqual(value, invoked)) return invoked;
      throw bad(`must have the value passed to ${f}, or no value`);
    }
    if (value === undefined && invoked !== null) return invoked;
    if (!isJson(value)) throw bad('must have a JSON value; use null for an absent key');
    const unexpectedType = this.#written.findUnwrittenType(value);
    if (unexpectedType !== undefined) {
      throw bad(`has a ${unexpectedType} value, but no ${unexpectedType} was ever written`);
    }
    return value;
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

  #invalidResultError({ f, key, value }: Invocation, why: string, response: unknown): UserError {
    const of = key === undefined ? '' : ` of ${key}`;
    const invoked = value === null ? '' : ` ${JSON.stringify(value)}`;
    const operation = f + invoked + of;
    return new UserError({
      kind: 'usage',
      code: 'GONG-E145',
      what: `${this.#code.file}: the result of ${operation} ${why}`,
      why: `invoke returned ${firstLine(formatValue(response))}`,
      fix: 'convert the store\'s response in invoke; return { type: "info", error } for an unexpected one',
    });
  }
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

/**
 * Validates a custom client's transaction result. A client that drops a micro-operation or returns
 * numbers as strings would otherwise make the store look broken.
 *
 * @returns the problem, as the end of an error message, or undefined if the result is valid
 */
function findTxnResultProblem(model: string, invoked: Json, returned: unknown): string | undefined {
  if (!Array.isArray(invoked)) return undefined;
  if (!Array.isArray(returned) || returned.length !== invoked.length) {
    return 'must contain all micro-operations of the transaction, with the reads filled in';
  }
  const microOps = invoked as readonly (readonly Json[])[];
  for (const [i, [operation, key, written]] of microOps.entries()) {
    const microOp: readonly unknown[] = Array.isArray(returned[i]) ? returned[i] : [];
    const [actualType, actualKey, value] = microOp;
    if (actualType !== operation || actualKey !== key || (operation !== 'r' && value !== written)) {
      return `changes micro-operation ${i + 1}; only reads may be filled in`;
    }
    if (operation !== 'r') continue;
    if (model === 'list-append') {
      if (Array.isArray(value) && value.every(Number.isInteger)) continue;
      return `must read a list of integers in micro-operation ${i + 1}; use [] for an absent key`;
    }
    if (value !== null && !Number.isInteger(value)) {
      return `must read an integer in micro-operation ${i + 1}; use null for an absent key`;
    }
  }
  return undefined;
}
