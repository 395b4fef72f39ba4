/** The timing of a load: a lead-in for connections and JIT, then the measured interval. */
export interface LoadTiming {
  /** The duration of the unmeasured lead-in. */
  readonly leadInMs: number;
  readonly measuredMs: number;
  /** Called just before and after the measured interval, to read clocks and counters. */
  readonly begin?: () => void | Promise<void>;
  readonly end?: () => void | Promise<void>;
  /** How long one operation may take. The default is `OPERATION_TIMEOUT_NS`. */
  readonly timeoutNs?: number;
  /** Ends the load early. The results so far remain valid. */
  readonly signal?: AbortSignal | undefined;
}

/** Waits through the lead-in and the measured interval, and returns the seconds measured. */
export async function runMeasuredInterval(
  { leadInMs, measuredMs, begin, end, signal }: LoadTiming,
  interval: { beginInterval(): void; endInterval(): void },
): Promise<number> {
  await sleepUnlessAborted(leadInMs, signal);
  await begin?.();
  const beganMs = performance.now();
  interval.beginInterval();
  await sleepUnlessAborted(measuredMs, signal);
  interval.endInterval();
  const seconds = (performance.now() - beganMs) / 1000;
  await end?.();
  return seconds;
}

function sleepUnlessAborted(ms: number, signal: AbortSignal | undefined): Promise<void> {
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
