import { UserError } from '../../lib/user-error.ts';
import type { RunError } from '../../results/cluster-log.ts';
import { failureMessage } from '../../lib/failure-message.ts';

/**
 * Environment variable. A parent `gong` sets it to `1` to receive each error of its child as a `RunError` over the
 * IPC channel. The output of `--json` is not enough for that: a command that fails early prints none.
 */
export const SEND_ERRORS = 'GONG_SEND_ERRORS';

/**
 * Prints an error on standard error, and sends it to a parent process that asked for errors.
 *
 * @param log - the file that holds the stack, if there is one
 */
export function printFailure(error: unknown, log?: string): void {
  process.stderr.write(failureMessage(error, log));
  sendFailure(error);
}

/** Sends an error to a parent process that asked for errors. */
export function sendFailure(error: unknown): void {
  if (process.env[SEND_ERRORS] !== '1') return;
  // The callback discards the error of a closed channel.
  process.send?.(runError(error), undefined, undefined, () => {});
}

/** An error as data, for JSON documents and parent processes. */
export function runError(error: unknown): RunError {
  if (error instanceof UserError) return { code: error.code, what: error.message, why: error.why };
  const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { code: 'GONG-E070', what, why: 'a bug in Gong' };
}
