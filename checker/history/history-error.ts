import type { HistoryEvent } from './history.ts';

/** The reason why a sequence of events is not a well-formed history. */
export type HistoryErrorCode =
  | 'index-mismatch'
  | 'completion-without-invoke'
  | 'process-busy'
  | 'process-retired'
  | 'wrong-function'
  | 'wrong-key'
  | 'nemesis-type';

/** The first event that makes a history malformed. */
export interface HistoryError {
  readonly code: HistoryErrorCode;
  /** The 1-based line of the event, assuming one event per line. */
  readonly line: number;
  /** A one-line description of the problem. */
  readonly message: string;
}

/** The details of a pending invocation that error messages need. */
export interface PendingInvoke extends Pick<HistoryEvent, 'f' | 'key'> {
  readonly line: number;
}

/** Maps an event's position to its 1-based line. */
export type LineOfEvent = (position: number) => number;

/** The line mapping for files with one event per line. */
export const lineByPosition: LineOfEvent = (position) => position + 1;

/** @param pending - the process's pending invocation, for the errors that refer to it */
export function historyError(
  code: HistoryErrorCode,
  position: number,
  { index, type, process, f, key }: HistoryEvent,
  pending?: PendingInvoke,
): HistoryError {
  const invocation = `${pending?.f} of line ${pending?.line}`;
  const messages: Record<HistoryErrorCode, string> = {
    'index-mismatch': `index is ${index}, expected ${position}`,
    'nemesis-type': `a nemesis event has type ${type}, expected info`,
    'process-busy': `process ${process} invokes ${f} while its ${invocation} is pending`,
    'process-retired': `process ${process} is reused after an info completion`,
    'completion-without-invoke': `${type} of ${f} by process ${process}, which has no pending operation`,
    'wrong-function': `a completion of ${f} does not match the pending ${invocation}`,
    'wrong-key': `key ${key} does not match the ${invocation}, whose key is ${pending?.key ?? 'absent'}`,
  };
  return { code, line: position + 1, message: messages[code] };
}
