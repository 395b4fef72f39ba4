import { escapeToOneLine } from './one-line.ts';
import { UserError, type UserErrorOptions } from './user-error.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { unwrapSuppressedError } from './first-error.ts';

/** Creates the error for invalid usage, configuration or input. */
export function usageError(parts: Omit<UserErrorOptions, 'kind'>): UserError {
  return new UserError({ kind: 'usage', ...parts });
}

/** Returns the exit code for a thrown value, which is never the code of a violation. */
export function exitCodeOf(thrown: unknown): ExitCode {
  const error = unwrapSuppressedError(thrown);
  if (!(error instanceof UserError)) return EXIT.bug;
  return error.kind === 'usage' ? EXIT.usage : EXIT.infrastructure;
}

/**
 * Formats an error for the terminal with its code, reason and fix, escaping control characters. Any
 * error other than a `UserError` is reported as a bug in Gong.
 *
 * @param log - the path of the log that contains the stack trace, if any
 */
export function formatErrorForTerminal(thrown: unknown, log?: string): string {
  const { code, what, why, fix, log: where = log } = explainError(thrown);
  const lines = [`${code}  ${what}`, `  why   ${why}`, `  fix   ${fix}`];
  if (where !== undefined) lines.push(`  log   ${where}`);
  return escapeAndJoinLines(lines);
}

/** Returns the parts of the message for a thrown value. */
export function explainError(thrown: unknown): Omit<UserErrorOptions, 'kind' | 'cause'> {
  const error = unwrapSuppressedError(thrown);
  if (error instanceof UserError) {
    const { code, message, why, fix, log } = error;
    return { code, what: message, why, fix, log };
  }
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return {
    code: 'GONG-E070',
    what: `a bug in Gong: ${message}`,
    why: 'an internal error occurred; it does not indicate a problem in the system under test',
    fix: 'please report it with the command line and the stack trace (--verbose prints it)',
  };
}

/** Escapes control characters but keeps line breaks, because some reasons span several lines. */
function escapeAndJoinLines(lines: readonly string[]): string {
  return lines.join('\n').split('\n').map(escapeToOneLine).join('\n').concat('\n');
}

/** Formats the stack trace for `--verbose`. */
export function formatStack(thrown: unknown): string {
  const error = unwrapSuppressedError(thrown);
  return error instanceof Error ? `${error.stack ?? error.message}\n` : `${String(error)}\n`;
}
