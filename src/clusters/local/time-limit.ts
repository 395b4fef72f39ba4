export class TimeLimitError extends Error {
  override readonly name = 'TimeLimitError';
}

/**
 * Rejects with a TimeLimitError if the promise does not settle within `limitMs`.
 *
 * @param what - the start of the error message, such as `the node did not exit`
 */
export async function withTimeLimit<T>(
  promise: Promise<T>,
  limitMs: number,
  what: string,
): Promise<T> {
  const limit = Promise.withResolvers<never>();
  using _timer = setTimeout(() => {
    limit.reject(new TimeLimitError(`${what} within ${limitMs / 1000} s`));
  }, limitMs);
  return await Promise.race([promise, limit.promise]);
}
