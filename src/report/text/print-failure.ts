import { UserError } from '../../lib/user-error.ts';
import type { HarnessErrorRecord } from '../../results/cluster-log.ts';
import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import { unwrapSuppressedError } from '../../lib/first-error.ts';

/**
 * A parent `gong` sets this environment variable to `1` to receive its child's errors as `HarnessErrorRecord`
 * messages over IPC. `--json` is not enough, because a command that fails early prints no JSON.
 */
export const SEND_ERRORS_ENV_VAR = 'GONG_SEND_ERRORS';

/** Prints an error and forwards it to the parent process. `log` names the stack trace file. */
export function printAndForwardError(error: unknown, log?: string): void {
  process.stderr.write(formatErrorForTerminal(error, log));
  sendErrorToParent(error);
}

/** Sends an error to the parent process if it set `GONG_SEND_ERRORS`. */
export function sendErrorToParent(error: unknown): void {
  if (process.env[SEND_ERRORS_ENV_VAR] !== '1') return;
  // The callback discards the error of a closed channel.
  process.send?.(toRunError(error), undefined, undefined, () => {});
}

/** Converts an error to plain data for JSON output and parent processes. */
export function toRunError(thrown: unknown): HarnessErrorRecord {
  const error = unwrapSuppressedError(thrown);
  if (error instanceof UserError) return { code: error.code, what: error.message, why: error.why };
  const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { code: 'GONG-E070', what, why: 'a bug in Gong' };
}
