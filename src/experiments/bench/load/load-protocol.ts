/** The messages between a `LoadProcess` and its child, which are structured clones. */
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import { UserError, type UserErrorOptions } from '../../../lib/user-error.ts';
import type { GeneratorSetup, JobResult, LoadJob } from './generator.ts';
import type { LoadTiming } from './load-timing.ts';
import type { ProgressSample } from './progress.ts';
import type { RunFlags } from '../../../lib/options/values.ts';
import type { PlanRequest } from '../../../plan/inputs.ts';

/** The input from which a child rebuilds the target of its parent. */
export interface TargetRecipe extends PlanRequest {
  readonly flags: RunFlags;
}

/** The child responds to each request with `done` or `failed`. */
export type LoadRequest =
  | { readonly type: 'open'; readonly recipe: TargetRecipe }
  | { readonly type: 'setup'; readonly setup: GeneratorSetup; readonly logDir: string }
  | { readonly type: 'prepare'; readonly job: LoadJob }
  | {
      readonly type: 'run';
      readonly job: LoadJob;
      readonly time: Pick<LoadTiming, 'leadInMs' | 'measuredMs' | 'startAtMs'>;
    };

export type LoadProcessCommand =
  | LoadRequest
  /** The parent has run its `begin` or `end` callback. */
  | { readonly type: 'go' }
  | { readonly type: 'stop' };

export type LoadProcessMessage =
  /** The measured interval is about to start or has just ended. The child waits for `go`. */
  | { readonly type: 'begin' | 'end' }
  /** The child's event loop is running. */
  | { readonly type: 'heartbeat' }
  | { readonly type: 'progress'; readonly sample: ProgressSample }
  | { readonly type: 'done'; readonly result: EncodedResult | undefined }
  | { readonly type: 'failed'; readonly error: Error | UserErrorOptions };

export const HEARTBEAT_INTERVAL_MS = 1000;

export interface EncodedResult extends Omit<JobResult, 'latency' | 'startDelay' | 'byType'> {
  readonly latency: string;
  readonly startDelay: string | undefined;
  readonly byType: readonly (readonly [string, string, JobResult['counts']])[] | undefined;
}

export function encodeResult(result: JobResult): EncodedResult {
  const { latency, startDelay, byType } = result;
  return {
    ...result,
    latency: latency.encode(),
    startDelay: startDelay?.encode(),
    byType: byType && Array.from(byType, ([f, one]) => [f, one.latency.encode(), one.counts]),
  };
}

export function decodeResult(encoded: EncodedResult): JobResult {
  const { latency, startDelay, byType, ...rest } = encoded;
  const types = byType?.map(
    ([f, text, counts]) => [f, { latency: LatencyHistogram.decode(text), counts }] as const,
  );
  return {
    ...rest,
    latency: LatencyHistogram.decode(latency),
    ...(startDelay !== undefined && { startDelay: LatencyHistogram.decode(startDelay) }),
    ...(types && { byType: new Map(types) }),
  };
}

/** A structured clone of a `UserError` would lose its class and its fields. */
export function encodeError(error: unknown): Error | UserErrorOptions {
  if (!(error instanceof UserError))
    return error instanceof Error ? error : new Error(String(error));
  const { kind, code, message, why, fix, log } = error;
  return { kind, code, what: message, why, fix, log };
}

export function decodeError(error: Error | UserErrorOptions): Error {
  return 'what' in error ? new UserError(error) : error;
}
