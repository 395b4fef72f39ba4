import type { Signals } from '../../lib/processes/signals.ts';

/**
 * Returns a function that yields to the real event loop, so that signals and output are handled
 * while a simulation occupies this thread. The function throws once `signal` is aborted.
 */
export function breath(signal?: AbortSignal): () => Promise<void> {
  return async () => {
    await new Promise((resolve) => setImmediate(resolve));
    signal?.throwIfAborted();
  };
}

/** Returns the result of `work`, or undefined if a signal aborted it. */
export async function unlessInterrupted<T>(
  { signal }: Signals,
  work: Promise<T>,
): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  }
}
