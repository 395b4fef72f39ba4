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

export function indexMismatch(position: number, event: HistoryEvent): HistoryError {
  const message = `index is ${event.index}, expected ${position}`;
  return { code: 'index-mismatch', line: position + 1, message };
}

export function nemesisType(position: number, event: HistoryEvent): HistoryError {
  const message = `a nemesis event has type ${event.type}, expected info`;
  return { code: 'nemesis-type', line: position + 1, message };
}

export function processBusy(
  position: number,
  event: HistoryEvent,
  pending: PendingInvoke,
): HistoryError {
  const message =
    `process ${event.process} invokes ${event.f} while its ${pending.f} of line ` +
    `${pending.line} is pending`;
  return { code: 'process-busy', line: position + 1, message };
}

export function processRetired(position: number, event: HistoryEvent): HistoryError {
  const message = `process ${event.process} is reused after an info completion`;
  return { code: 'process-retired', line: position + 1, message };
}

export function completionWithoutInvoke(position: number, event: HistoryEvent): HistoryError {
  const message = `${event.type} of ${event.f} by process ${event.process}, which has no pending operation`;
  return { code: 'completion-without-invoke', line: position + 1, message };
}

export function wrongFunction(
  position: number,
  event: HistoryEvent,
  pending: PendingInvoke,
): HistoryError {
  const message = `a completion of ${event.f} does not match the ${pending.f} invoked in line ${pending.line}`;
  return { code: 'wrong-function', line: position + 1, message };
}

export function wrongKey(
  position: number,
  event: HistoryEvent,
  pending: PendingInvoke,
): HistoryError {
  const message = `a completion with key ${event.key} does not match the invocation in line ${pending.line}, whose key is ${pending.key ?? 'absent'}`;
  return { code: 'wrong-key', line: position + 1, message };
}
