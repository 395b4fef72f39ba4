import type { LoadedRunDirectory } from '../../report/record.ts';
import { OUTAGE_GATE } from '../../results/cluster-log.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { hasStalled } from '../../report/check-results.ts';
import { isRetryableExit } from './outcome.ts';

/** A trial stops at a stall, so an error or a kill can only have followed the stall, and must not hide it. */
export function uncoverStall(exit: ExitCode, record: LoadedRunDirectory | undefined): ExitCode {
  return record !== undefined && isRetryableExit(exit) && hasStalled(record)
    ? EXIT.thresholdBroken
    : exit;
}

/** Describes the outage in which a run has ended. A search must not discard such a run as inconclusive. */
export function findFinalOutage(record: LoadedRunDirectory | undefined): string | undefined {
  const runs = record?.workloads ?? (record === undefined ? [] : [record]);
  return runs.flatMap(({ gateFailures }) => gateFailures).find(({ gate }) => gate === OUTAGE_GATE)
    ?.sentence;
}
