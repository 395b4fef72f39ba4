/**
 * Like `Promise.all`, but rejects only after all tasks have settled, with the first failure in
 * order.
 */
export async function awaitAllSettled<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}

export async function isPromiseFulfilled(promise: Promise<unknown>): Promise<boolean> {
  const [{ status }] = await Promise.allSettled([promise]);
  return status === 'fulfilled';
}
