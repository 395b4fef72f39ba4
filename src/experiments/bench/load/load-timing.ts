import { chooseSeriesStepMs } from '../../../analysis/statistics/load-series.ts';
import { PROGRESS_INTERVAL_MS, type ProgressSample } from './progress.ts';

/** The timing of a load: a lead-in for connections and JIT, then the measured interval. */
export interface LoadTiming {
  /** The duration of the unmeasured lead-in. */
  readonly leadInMs: number;
  readonly measuredMs: number;
  /** The Unix time at which the measured interval starts, if a schedule has fixed it. */
  readonly startAtMs?: number | undefined;
  /** Called just before and after the measured interval, to read clocks and counters. */
  readonly begin?: () => void | Promise<void>;
  readonly end?: () => void | Promise<void>;
  /** Called every second of the measured interval. */
  readonly onProgress?: ((sample: ProgressSample) => void) | undefined;
  /** How long one operation may take. The default is `OPERATION_TIMEOUT_NS`. */
  readonly timeoutNs?: number;
  /** Ends the load early. The results so far remain valid. */
  readonly signal?: AbortSignal | undefined;
}

/** The clock decides which interval an operation belongs to, because timers may fire late. */
export interface MeasuredInterval {
  /** @param delayMs - the time until `startMs`, which is a Unix time */
  planInterval(startMs: number, lengthMs: number, delayMs: number): void;
  endInterval(isEarly: boolean): void;
  /** Returns undefined at the end of the measured interval, whose result follows. */
  takeProgressSample(): ProgressSample | undefined;
}

/** Waits through the lead-in and the measured interval. */
export async function runMeasuredInterval(
  { leadInMs, measuredMs, startAtMs, begin, end, onProgress, signal }: LoadTiming,
  interval: MeasuredInterval,
): Promise<void> {
  const measureFor = async (ms: number): Promise<void> => {
    const progress = setInterval(() => {
      const sample = interval.takeProgressSample();
      if (sample !== undefined) onProgress?.(sample);
    }, PROGRESS_INTERVAL_MS);
    await sleepUnlessAborted(ms, signal);
    clearInterval(progress);
  };
  if (startAtMs === undefined) {
    await sleepUnlessAborted(leadInMs, signal);
    await begin?.();
    interval.planInterval(Date.now(), measuredMs, 0);
    await measureFor(measuredMs);
  } else {
    // A late load still needs its lead-in. It skips whole steps, so that its series stays aligned.
    const [nowMs, stepMs] = [Date.now(), chooseSeriesStepMs(measuredMs)];
    const skippedMs =
      nowMs <= startAtMs ? 0 : Math.ceil((nowMs + leadInMs - startAtMs) / stepMs) * stepMs;
    const startMs = startAtMs + skippedMs;
    interval.planInterval(startMs, Math.max(0, measuredMs - skippedMs), startMs - nowMs);
    await sleepUnlessAborted(startMs - nowMs, signal);
    await begin?.();
    await measureFor(startAtMs + measuredMs - Date.now());
  }
  interval.endInterval(signal?.aborted === true);
  await end?.();
}

export function sleepUnlessAborted(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, Math.max(0, ms));
    signal?.addEventListener('abort', done, { once: true });
  });
}
