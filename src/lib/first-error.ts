/** Returns the original error, unwrapping each `SuppressedError` from a failed disposal. */
export function unwrapSuppressedError(error: unknown): unknown {
  let first = error;
  while (first instanceof SuppressedError) first = first.suppressed;
  return first;
}
