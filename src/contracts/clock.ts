/** The harness's source of time, either real or simulated. */
export interface Clock {
  /** Returns the monotonic time in nanoseconds since the run began. */
  now(): number;
  /** Resolves after `ns`, or as soon as `signal` aborts. Never rejects. */
  sleep(ns: number, signal?: AbortSignal): Promise<void>;
}
