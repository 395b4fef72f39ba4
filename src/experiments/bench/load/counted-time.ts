/** When a load counts: not while connections are opened and compilers see the code for the first time. */
export interface CountedTime {
  /** Under load before it counts. */
  readonly leadInMs: number;
  readonly measuredMs: number;
  /** Called right before the time that counts, and right after it: to read clocks and counters. */
  readonly begin?: () => void | Promise<void>;
  readonly end?: () => void | Promise<void>;
  /** How long one operation may take. The default is `TIMEOUT_NS`. */
  readonly timeoutNs?: number;
  /** Ends the load early; what was counted until then stays. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Waits through lead-in and measurement while a load runs.
 *
 * @param interval - notified when the measured interval begins and when it ends
 * @returns how long it counted, in seconds
 */
export async function passTime(
  { leadInMs, measuredMs, begin, end, signal }: CountedTime,
  interval: { beginInterval(): void; endInterval(): void },
): Promise<number> {
  await elapse(leadInMs, signal);
  await begin?.();
  const beganMs = performance.now();
  interval.beginInterval();
  await elapse(measuredMs, signal);
  interval.endInterval();
  const seconds = (performance.now() - beganMs) / 1000;
  await end?.();
  return seconds;
}

function elapse(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener('abort', done, { once: true });
  });
}
