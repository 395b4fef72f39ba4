/** Tells a wrong result from one that a slow machine can cause. */
import { EXIT } from '../../lib/exit-codes.ts';
import { errorMessage } from '../../lib/text.ts';

/** A scenario proved nothing, so it gets a second attempt. Every other error is final. */
export class Inconclusive extends Error {
  override readonly name = 'Inconclusive';
}

const INCONCLUSIVE_EXITS = new Set<number | null>([
  EXIT.unknown,
  EXIT.provedNothing,
  EXIT.infrastructure,
]);

/** Returns the error for an exit code that a scenario did not expect. */
export function unexpectedExit(code: number | null, message: string): Error {
  return INCONCLUSIVE_EXITS.has(code) ? new Inconclusive(message) : new Error(message);
}

export function requireExit(
  code: number | null,
  expected: number | readonly number[],
  message: string,
): void {
  if (![expected].flat().some((one) => one === code)) throw unexpectedExit(code, message);
}

/** Like `requireExit`, for the output of a script that runs `echo "exit $?"` after a command. */
export function requireEchoedExit(output: string, expected: number): void {
  const code = /^exit (\d+)$/m.exec(output)?.[1];
  requireExit(code === undefined ? null : Number(code), expected, output);
}

/** Throws the errors of several parts as one, which is inconclusive only if all of them are. */
export function requireNoErrors(errors: readonly unknown[]): void {
  if (errors.length === 0) return;
  if (errors.length === 1) throw errors[0];
  const wrong = errors.filter((error) => !(error instanceof Inconclusive));
  const message = [...new Set([...wrong, ...errors])].map(errorMessage).join('\n');
  throw wrong.length > 0 ? new Error(message, { cause: wrong[0] }) : new Inconclusive(message);
}
