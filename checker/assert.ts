/** A violated invariant: always a bug in the checker, never a malformed history. */
export class CheckerBug extends Error {
  override readonly name = 'CheckerBug';
}

/** @throws CheckerBug when `condition` does not hold */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new CheckerBug(message);
}

/** Returns `value`, or throws a CheckerBug with `message` if it is undefined. */
export function defined<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new CheckerBug(message);
  return value;
}

/** Ends a `switch` over a discriminated union, so that an unhandled case is a compile error. */
export function assertNever(value: never): never {
  throw new CheckerBug(`unexpected case: ${JSON.stringify(value)}`);
}

/** A string would be read as an empty input. */
export function requireBytes(chunk: Uint8Array): void {
  if (typeof chunk === 'string')
    throw new TypeError('expected bytes; convert text with TextEncoder');
}
