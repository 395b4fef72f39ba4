import type { Budget } from '../verdict.ts';

/** The value that engines yield between slices of work, so that other tasks can run. */
export type Slice = 'running';

/**
 * The values that the check of one object yields. `refuted` is yielded once, when the history is
 * known to be non-linearizable and only the evidence remains to be collected.
 */
export type Step = Slice | 'refuted';

/** The number of rows that a linear pass handles before it yields. */
const ROWS_PER_YIELD = 1 << 14;

/** Runs a linear pass in slices. A pass over few rows never yields. */
export function* runInSlices(
  size: number,
  pass: (from: number, to: number) => void,
): Generator<Slice, void> {
  for (let from = 0; from < size; from += ROWS_PER_YIELD) {
    if (from > 0) yield 'running';
    pass(from, Math.min(size, from + ROWS_PER_YIELD));
  }
}

/** Runs a generator to completion without pausing, and returns its result. */
export function runToCompletion<T>(work: Generator<Step, T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Runs a generator and counts its slices, a measure of its cost that is the same on every machine. */
export function* countSlices<T>(
  work: Generator<Step, T>,
): Generator<Step, { readonly result: T; readonly slices: number }> {
  for (let slices = 0; ; slices++) {
    const step = work.next();
    if (step.done === true) return { result: step.value, slices };
    yield step.value;
  }
}

/** Runs a generator until the deadline. Returns undefined if it does not finish in time. */
export function* within<T>(
  budget: Budget,
  work: Generator<Slice, T>,
): Generator<Slice, { readonly result: T } | undefined> {
  for (;;) {
    const step = work.next();
    if (step.done === true) return { result: step.value };
    if (budget.now() >= budget.deadlineNs) return undefined;
    yield 'running';
  }
}

/**
 * The time past the deadline that is allowed for finalizing a result, such as replaying a witness.
 * Without it, a verdict that is reached just before the deadline would be lost.
 */
export const GRACE_NS = 300e6;

/** Returns the budget with its deadline extended by the grace period. */
export function withGrace({ now, deadlineNs, memoryBytesMax }: Budget): Budget {
  return { now, deadlineNs: deadlineNs + GRACE_NS, memoryBytesMax };
}
