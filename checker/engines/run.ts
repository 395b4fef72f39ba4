import type { Budget } from '../verdict.ts';

/** Engines yield this between slices of their work, so that other tasks can run in between. */
export type Slice = 'running';

/**
 * What checking one object yields between slices. `refuted` comes once: the history is known to be
 * illegal, and the remaining work explains why.
 */
export type Step = Slice | 'refuted';

/** Rows that a linear pass handles in one slice. */
const ROWS_PER_SLICE = 1 << 14;

/** Runs a linear pass in slices. A pass over few rows never yields. */
export function* inSlices(
  size: number,
  pass: (from: number, to: number) => void,
): Generator<Slice, void> {
  for (let from = 0; from < size; from += ROWS_PER_SLICE) {
    if (from > 0) yield 'running';
    pass(from, Math.min(size, from + ROWS_PER_SLICE));
  }
}

/** Runs sliced work to its end without pausing. */
export function finish<T>(work: Generator<Step, T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Runs sliced work until the deadline. @returns undefined when the deadline came first */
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
 * How long work that only completes a result may continue after the deadline, such as replaying a
 * witness. Without it, a verdict that is reached just in time would be lost.
 */
export const GRACE_NS = 300e6;

/** The budget with the grace period. */
export function withGrace({ now, deadlineNs, memoryBytesMax }: Budget): Budget {
  return { now, deadlineNs: deadlineNs + GRACE_NS, memoryBytesMax };
}
