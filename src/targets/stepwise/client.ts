import type { Client } from '../../contracts/client.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { type Call, callOf } from '../../raft/client/calls.ts';
import { type Attempted, completionAs } from '../../raft/client/session-client.ts';

/** A step throws this to end its operation without a result. */
export class StepError extends Error {
  /** `fail`: the operation certainly changed nothing. `info`: it may have. */
  readonly outcome: 'fail' | 'info';

  constructor(outcome: 'fail' | 'info', message: string) {
    super(message);
    this.outcome = outcome;
  }
}

/** The result of an operation that happened. */
export function done(value: string | number | null = null): Attempted {
  return { type: 'ok', value, applied: true, served: {} };
}

/** The result of an operation that saw that its condition did not hold. */
export const NOT_APPLIED: Attempted = { type: 'ok', value: null, applied: false, served: {} };

export interface StepwiseParts {
  readonly target: string;
  readonly model: string;
  /** The models that the target serves. */
  readonly models: readonly string[];
  /** Closed with the client. */
  readonly connection: AsyncDisposable;
  /**
   * Does one operation; undefined when the store has no such operation.
   *
   * @param endMs - the deadline of all its steps, on the clock of `performance.now()`
   */
  readonly perform: (call: Call, endMs: number) => Promise<Attempted> | undefined;
}

/** A client whose operations take several requests, of which at most one changes what others see. */
export function stepwiseClient(parts: StepwiseParts): Client {
  const { target, model, models, connection, perform } = parts;
  return {
    async invoke(invocation, deadlineNs) {
      const call = models.includes(model) ? callOf(model, invocation) : undefined;
      const performed = call && perform(call, performance.now() + deadlineNs / MILLISECOND);
      if (performed === undefined) {
        throw new UserError({
          kind: 'usage',
          code: 'GONG-E430',
          what: `the ${target} target cannot ${invocation.f} as a ${model}`,
          why: `it knows the operations of ${models.join(', ')}`,
          fix: 'choose a workload that it serves: gong workloads',
        });
      }
      try {
        return completionAs(model, invocation, await performed);
      } catch (error) {
        if (error instanceof StepError) return { type: error.outcome, error: error.message };
        throw error;
      }
    },
    [Symbol.asyncDispose]: async () => connection[Symbol.asyncDispose](),
  };
}

/** The text of whatever a socket or a driver threw. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message || error.name : String(error);
}
