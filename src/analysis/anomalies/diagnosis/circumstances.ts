import { assessCircumstances } from '../../../results/circumstances.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import type { Diagnosis } from '../../../results/diagnosis.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';

/**
 * Adds what the run knows to the diagnosis of a failed key. Documented behaviour, the role of a node,
 * a failed write and a condition explain a violation better, and a named pattern already accounts for the faults before it.
 *
 * @param events - the cluster log; empty if it is missing, so that the faults are unknown
 */
export function withCircumstances(
  diagnosis: Diagnosis,
  verdict: Pick<JudgeVerdict, 'keys' | 'failures'>,
  events: readonly ClusterEvent[],
): Diagnosis {
  const { name, isExcused, anomaly, operations } = diagnosis;
  const completions = operations.flatMap(({ returnTime }) => returnTime ?? []);
  const isOfKey = anomaly === undefined && verdict.failures.length > 0 && completions.length > 0;
  const isExplained =
    isExcused ||
    name.endsWith('-read') ||
    name === 'failed-write-applied' ||
    name === 'condition-ignored';
  if (!isOfKey || isExplained) return diagnosis;
  const violationNs = Math.max(...completions);
  const firstFaultNs = events.find(({ type }) => type === 'inject')?.time ?? Infinity;
  if (name !== 'undiagnosed' && violationNs >= firstFaultNs) return diagnosis;
  const timing = events.length === 0 ? undefined : { violationNs, firstFaultNs };
  return { ...diagnosis, ...assessCircumstances(verdict, timing) };
}
