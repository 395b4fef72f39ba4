import { UserError } from '../../lib/user-error.ts';
import type { HarnessErrorRecord } from '../../results/cluster-log.ts';
import { unwrapSuppressedError } from '../../lib/first-error.ts';

/**
 * A parent `gong` sets this environment variable to `1` to receive its child's errors as `HarnessErrorRecord`
 * messages over IPC.
 */
export const SEND_ERRORS_ENV_VAR = 'GONG_SEND_ERRORS';

/** Converts an error to plain data for JSON output and parent processes. */
export function toRunError(thrown: unknown): HarnessErrorRecord {
  const error = unwrapSuppressedError(thrown);
  if (error instanceof UserError) return { code: error.code, what: error.message, why: error.why };
  const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { code: 'GONG-E070', what, why: 'a bug in Gong' };
}
