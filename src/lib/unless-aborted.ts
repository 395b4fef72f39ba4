/**
 * Stops waiting for work when a signal aborts. The work itself goes on, and its result is dropped.
 *
 * @returns undefined if the signal came first
 */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  if (signal === undefined) return work;
  const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
  const abandon = (): void => resolve(undefined);
  if (signal.aborted) abandon();
  signal.addEventListener('abort', abandon);
  void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abandon));
  return promise;
}
