/** A violated invariant: a bug in Gong, never a user error. Causes exit code 70. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** An assertion message, or a function that builds it lazily on hot paths. */
type AssertionMessage = string | (() => string);

function invariantError(message: AssertionMessage): InvariantError {
  return new InvariantError(typeof message === 'string' ? message : message());
}

/**
 * Throws `InvariantError` if `condition` is false. Use it only for programmer errors; failures that
 * a user or the network can cause need a typed result or a `UserError`.
 */
export function assert(condition: boolean, message: AssertionMessage): asserts condition {
  if (!condition) throw invariantError(message);
}

/** Returns the value, or throws `InvariantError` with the message if it is undefined. */
export function defined<T>(value: T | undefined, message: AssertionMessage): T {
  if (value === undefined) throw invariantError(message);
  return value;
}

/** Ends every `switch` over a discriminated union: a new case becomes a compile error. */
export function assertNever(value: never): never {
  throw new InvariantError(`unexpected case: ${JSON.stringify(value)}`);
}
