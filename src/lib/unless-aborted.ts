/** Awaits `work`, or resolves to undefined once the signal aborts. The work itself continues. */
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
