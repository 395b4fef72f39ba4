import type { TransactionHistory } from './history.ts';
import { WorkMeter, type Task } from './task.ts';
import { WriteIndex } from './writes.ts';

/** A value that a read returned, and that no transaction wrote to its key. */
export interface UnwrittenValue {
  readonly value: number;
  /** Whether an alternative spelling of the value was written to the key. */
  readonly hasTwin: boolean;
  /** Whether no written element precedes it in its list, so that it may be part of an initial state. */
  readonly isLeading: boolean;
}

const UNWRITTEN_VALUES_MAX = 10_000;

/**
 * Finds up to 10,000 values that were read but never written, or none if `isOver` ends the search.
 *
 * @param twinOf - returns an alternative spelling of a value
 */
export function* findUnwrittenValues(
  history: TransactionHistory,
  twinOf: (value: number) => number,
  isOver: () => boolean,
): Task<readonly UnwrittenValue[]> {
  const task = searchUnwrittenValues(history, twinOf);
  for (let step = task.next(); ; step = task.next()) {
    if (step.done === true) return step.value;
    if (isOver()) return [];
    yield;
  }
}

function* searchUnwrittenValues(
  history: TransactionHistory,
  twinOf: (value: number) => number,
): Task<UnwrittenValue[]> {
  const meter = new WorkMeter();
  const writes = yield* WriteIndex.build(history, meter);
  const found: UnwrittenValue[] = [];
  if ('message' in writes) return found;
  for (const { key, values } of history.versions) {
    let isLeading = true;
    for (const value of values) {
      if (writes.findWriteRow(key, value) >= 0) isLeading = false;
      else found.push({ value, hasTwin: writes.findWriteRow(key, twinOf(value)) >= 0, isLeading });
      if (found.length === UNWRITTEN_VALUES_MAX) return found;
    }
    if (meter.chargeSteps(1 + values.length)) yield;
  }
  return found;
}
