import { processName, type InstantForm } from '../../checker/linearizability.ts';
import { formatTimeSinceStart } from '../lib/duration.ts';
import type { ReportedOperation, ReportedStop } from './verdict.ts';

/** Formats an operation's process as `process 4`, or by its name in the file. */
export function formatProcess({ process, processName: name }: ReportedOperation): string {
  return processName(process, name);
}

/** Formats an operation: `line 7: write 5, process 4 on n2 (served by n1), 0.004 s to 0.005 s`. */
export function describeOperation(operation: ReportedOperation, form?: InstantForm): string {
  const { id, line, description, node, servedBy, isResultIgnored } = operation;
  if (id < 0) return `${description}, before the history began`;
  const on = node === null ? '' : ` on ${node}`;
  const served = servedBy === null || servedBy === node ? '' : ` (served by ${servedBy})`;
  const ignored = isResultIgnored === true ? ' [completed later; its result is ignored here]' : '';
  return `line ${line}: ${description}, ${formatProcess(operation)}${on}${served}, ${formatTimeSpan(operation, form)}${ignored}`;
}

/** Formats an operation's time span: `0.004 s to 0.005 s`, or `until line 9` if untimed. */
function formatTimeSpan(operation: ReportedOperation, form?: InstantForm): string {
  const { invokeTime, returnTime, returnLine } = operation;
  if (invokeTime === null)
    return returnLine === undefined ? 'never completed' : `until line ${returnLine}`;
  const until =
    returnTime === null ? 'never completed' : `to ${formatTimeSinceStart(returnTime, form)}`;
  return `${formatTimeSinceStart(invokeTime, form)} ${until}`;
}

/** Names the operation at which an undecided check stopped, and then the model's reason, if any. */
export function describeStop(stop: ReportedStop | undefined): readonly string[] {
  if (stop === undefined) return [];
  const { operation, rejection } = stop;
  return [
    `no order that was tried got past line ${operation.line}: ${operation.description}, ${formatProcess(operation)}`,
    ...(rejection === null ? [] : [`after the longest legal order: ${rejection}`]),
  ];
}

/** Returns the call and its result without the key. Diagnoses and older results store no label. */
export function labelOperation(
  { label, description }: Pick<ReportedOperation, 'label' | 'description'>,
  key: string | null,
): string {
  return key === null ? description : (label ?? description.replace(` of ${key}`, ''));
}
