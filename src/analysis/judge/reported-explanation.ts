import type { Clue, Explanation, Operation, StateTrace } from '../../../checker/index.ts';
import type {
  ReportedExplanation,
  ReportedOperation,
  ReportedTrace,
} from '../../results/verdict.ts';

type Reporter = (operation: Operation) => ReportedOperation;

export function toReportedExplanation(
  { changes, clue, ...rest }: Explanation,
  report: Reporter,
): ReportedExplanation {
  return {
    ...rest,
    changes: changes.map((change) => ({ ...change, operation: report(change.operation) })),
    clue: clue && toReportedClue(clue, report),
  };
}

function toReportedClue(clue: Clue, report: Reporter): Clue<ReportedOperation> {
  return clue.type === 'conflict'
    ? { ...clue, operations: [report(clue.operations[0]), report(clue.operations[1])] }
    : { ...clue, operation: report(clue.operation), overlapping: clue.overlapping.map(report) };
}

export function toReportedTrace(
  { start, order, next }: StateTrace,
  report: Reporter,
): ReportedTrace {
  const shorten = <Step extends { readonly operation: Operation }>(step: Step) => {
    const {
      id,
      line,
      process,
      processName,
      description,
      label = description,
    } = report(step.operation);
    const returnIndex = Number.isFinite(step.operation.return) ? step.operation.return : null;
    const name = processName === undefined ? {} : { processName };
    return { ...step, operation: { id, line, process, ...name, label, returnIndex } };
  };
  return { start, order: order.map(shorten), next: next.map(shorten) };
}
