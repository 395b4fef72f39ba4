import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import {
  NEVER_SENT_ERROR_KIND,
  OperationCounter,
} from '../../../analysis/statistics/operation-counts.ts';
import type { Completion } from '../../../contracts/client.ts';
import { type LoadResult, OPERATION_TIMEOUT_NS } from './ledger.ts';

/** Receives each operation that ends after the lead-in, with the time that the ledger records. */
export type MeasurementListener = (
  f: string,
  error: string | undefined,
  ns: number,
  completion?: Completion,
) => void;

export interface LoadResultByFunction extends LoadResult {
  /** Only for a load with functions that have figures of their own. */
  readonly byType?: ReadonlyMap<string, Pick<LoadResult, 'latency' | 'counts'>>;
}

/** Generates a load, and adds the latencies and the counts of each of these functions. */
export async function measureByFunction(
  functions: readonly string[],
  generate: (onMeasured?: MeasurementListener) => Promise<LoadResult>,
  timeoutNs: number = OPERATION_TIMEOUT_NS,
): Promise<LoadResultByFunction> {
  if (functions.length === 0) return generate();
  const recorders = new Map(
    functions.map((f) => [
      f,
      { latency: new LatencyHistogram(), counter: new OperationCounter(timeoutNs) },
    ]),
  );
  const seen = await generate((f, error, ns) => {
    const recorder = recorders.get(f);
    if (error !== undefined) return recorder?.counter.recordError(error, ns);
    recorder?.counter.recordSuccess();
    recorder?.latency.record(ns);
  });
  // An operation that was never sent has no type, so each type gets its share of them.
  const unsent = seen.counts.errorKinds.find(({ kind }) => kind === NEVER_SENT_ERROR_KIND);
  const byType = Array.from(recorders, ([f, { latency, counter }]) => {
    const share = counter.counts().started / (seen.counts.started - (unsent?.count ?? 0));
    if (unsent !== undefined && share > 0)
      counter.addErrorKind({ ...unsent, count: Math.ceil(unsent.count * share) });
    return [f, { latency, counts: counter.counts() }] as const;
  });
  return { ...seen, byType: new Map(byType) };
}
