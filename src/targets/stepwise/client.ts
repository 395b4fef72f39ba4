import type { Client } from '../../contracts/client.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { type Call, toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';

/** A step throws this to end its operation without a result. */
export class OperationError extends Error {
  /** `fail` if the operation certainly had no effect, `info` if it may have had one. */
  readonly outcome: 'fail' | 'info';

  constructor(outcome: 'fail' | 'info', message: string) {
    super(message);
    this.outcome = outcome;
  }
}

/** Returns the result of an operation that was applied. */
export function okResult(value: string | number | null = null): AttemptOutcome {
  return { type: 'ok', value, applied: true, served: {} };
}

/** The result of an operation whose condition did not hold. */
export const NOT_APPLIED_OUTCOME: AttemptOutcome = {
  type: 'ok',
  value: null,
  applied: false,
  served: {},
};

export interface MultiRequestClientOptions {
  readonly target: string;
  readonly model: string;
  /** The models that the target supports. */
  readonly models: readonly string[];
  /** The client closes this connection when it is disposed. */
  readonly connection: AsyncDisposable;
  /**
   * Performs one operation, or returns undefined if the store does not support it.
   *
   * @param endMs - the `performance.now()` deadline for all of its steps
   */
  readonly perform: (call: Call, endMs: number) => Promise<AttemptOutcome> | undefined;
}

/** Creates a client whose operations take several requests, at most one with a visible effect. */
export function createMultiRequestClient(options: MultiRequestClientOptions): Client {
  const { target, model, models, connection, perform } = options;
  return {
    async invoke(invocation, deadlineNs) {
      const call = models.includes(model) ? toStoreCall(model, invocation) : undefined;
      const performed = call && perform(call, performance.now() + deadlineNs / MILLISECOND);
      if (performed === undefined) {
        throw unsupportedOperationError(invocation, model, { target, code: 'GONG-E430', models });
      }
      try {
        return outcomeToCompletion(model, invocation, await performed);
      } catch (error) {
        if (error instanceof OperationError) return { type: error.outcome, error: error.message };
        throw error;
      }
    },
    [Symbol.asyncDispose]: async () => connection[Symbol.asyncDispose](),
  };
}

/** Returns an error's message, or its name if the message is empty. */
export function errorMessageOrName(error: unknown): string {
  return error instanceof Error ? error.message || error.name : String(error);
}
