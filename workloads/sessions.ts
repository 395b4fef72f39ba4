import type { Workload } from '../src/contracts/workload.ts';
import { register, registerOperations } from './register.ts';

/**
 * Registers whose clients use sessions: a client retries a timed-out request with the same sequence
 * number until it gets a response.
 *
 * The history records this as one long operation. A store that applies a retry twice is exposed,
 * because an old value reappears or an applied compare-and-set is reported as failed.
 */
export const sessions: Workload = {
  ...register,
  name: 'sessions',
  about: 'like register, but clients retry timed-out requests within a session',
  finds: 'retried requests that take effect twice or get a different response',
  inSessions: true,
  generator: registerOperations,
};
