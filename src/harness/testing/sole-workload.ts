import { defined } from '../../lib/assert.ts';
import type { HarnessOptions, SessionOptions, UncheckedRunResult } from '../run-options.ts';
import { executeRun } from '../run.ts';

/** The options of a run and of its only workload. */
export type SoleWorkloadOptions = Omit<SessionOptions, 'workloads'>;

export function toHarnessOptions(options: SoleWorkloadOptions): HarnessOptions {
  return { ...options, workloads: [options] };
}

export async function executeSoleWorkload(
  options: SoleWorkloadOptions,
): Promise<UncheckedRunResult> {
  const [result] = await executeRun(toHarnessOptions(options));
  return defined(result, 'the workload has no result');
}
