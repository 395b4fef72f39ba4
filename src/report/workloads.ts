/** The results of a run of several workloads. */
import { EXIT } from '../lib/exit-codes.ts';
import type { WorkloadDirectory } from '../results/workloads.ts';
import { runHeadline } from './cluster-findings.ts';
import { exitOfWorkload, findDecidingWorkload } from './deciding-workload.ts';
import type { RunResults } from './record.ts';
import { exitCodeName } from './text/exit.ts';

export type WorkloadResults = RunResults & WorkloadDirectory;

/** Returns the name, the result, the verdict and the successful operations of a workload. */
export function formatWorkloadRow(workload: WorkloadResults): readonly string[] {
  const { name, statistics, verdict } = workload;
  const isExcused = verdict?.valid === false && exitOfWorkload(workload) !== EXIT.violation;
  return [
    name,
    describeResult(workload),
    `${runHeadline(workload)}${isExcused ? ' (excused)' : ''}`,
    `${statistics?.operations.ok ?? 0} ok`,
  ];
}

/** The number is that of the violations without an excuse. An exit code would be read as a count. */
function describeResult({ outcome }: WorkloadResults): string {
  if (outcome === undefined) return 'unfinished';
  if (outcome.exit === EXIT.pass) return 'passed';
  if (outcome.exit !== EXIT.violation) return exitCodeName(outcome.exit);
  const unexcused = (outcome.anomalies ?? []).filter(({ excusedBy }) => excusedBy === null);
  const violations = unexcused.reduce((sum, { count }) => sum + count, 0);
  return violations === 0 ? 'failed' : `failed (${violations})`;
}

/** Returns the headline of a run of several workloads, which names those that decide it. */
export function formatWorkloadsHeadline(workloads: readonly WorkloadResults[]): string {
  const deciding = findDecidingWorkload(workloads);
  const exit = exitOfWorkload(deciding);
  const names = workloads.filter((one) => exitOfWorkload(one) === exit).map(({ name }) => name);
  const result = deciding.outcome === undefined ? 'unfinished' : exitCodeName(exit);
  return `${result.toUpperCase()}: ${names.join(', ')}`;
}
