/**
 * Returns the original error, unwrapping any `SuppressedError` from disposals that failed after it.
 */
export function firstError(error: unknown): unknown {
  let first = error;
  while (first instanceof SuppressedError) first = first.suppressed;
  return first;
}
