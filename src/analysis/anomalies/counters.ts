import type { Operation } from '../../../checker/index.ts';
import { selectConclusiveFinalReads } from './convergence.ts';
import { reportFailedWriteSeen, reportUnwrittenValue } from './provenance.ts';
import { isRead } from './relaxation.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';
import type { KeyViolationCollector } from './violation.ts';

/**
 * Finds the violations of a counter whose increments all have the same step, so that each sum stands
 * for a number of increments.
 */
export function findCounterViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const increments = operations.filter((each) => !isRead(each));
  const attempts = [...increments, ...evidence.failed].toSorted((a, b) => a.invoke - b.invoke);
  const step = Number(attempts[0]?.input ?? 1);
  if (step === 0 || attempts.some(({ f, input }) => f !== 'incr' || input !== step)) {
    return operations;
  }
  const countOf = ({ output }: Operation): number => Number(output) / step;
  const completed = operations.filter(({ outcome }) => outcome === 'ok');
  const [started, attempted] = [makeInvocationCounter(increments), makeInvocationCounter(attempts)];
  const isTooHigh = (each: Operation): boolean => countOf(each) > attempted(each.return);
  // An increment that was applied twice raises every later sum; a corrupt value affects only one.
  const isRaised =
    completed.filter((each) => !isRead(each) && isTooHigh(each)).length > 1 ||
    (completed.length > 1 && completed.slice(-2).every(isTooHigh));

  const possible = completed.filter((operation) => {
    const count = countOf(operation);
    const isCount = Number.isInteger(count) && count >= (isRead(operation) ? 0 : 1);
    if (isCount && count <= started(operation.return)) return true;
    // A single sum that is too high may be corrupt, count a failed increment, or count one twice.
    if (isCount && !isTooHigh(operation)) reportFailedWriteSeen(operation, evidence, {});
    else if (isCount && isRaised && count <= 2 * attempted(operation.return)) {
      evidence.addViolation(
        'duplicate',
        operation,
        () =>
          `returned a counter value above the ${attempted(operation.return)} increments that had been sent`,
        { name: 'applied-twice' },
      );
    } else
      reportUnwrittenValue(operation, evidence, isCount ? {} : { name: 'value-never-written' });
    return false;
  });

  const finalReads = selectConclusiveFinalReads(completed, evidence);
  const finalCount = finalReads.reduce((max, read) => Math.max(max, countOf(read)), 0);
  const lost = increments.filter(({ outcome }) => outcome === 'ok').length - finalCount;
  if (finalReads[0] !== undefined && lost > 0) {
    const predicate = `is a final read and misses ${lost} of the acknowledged increments`;
    evidence.addViolation('lost-write', finalReads[0], () => predicate, { count: lost });
  } else if (finalReads[0] !== undefined) {
    for (const read of possible.filter((each) => isRead(each) && countOf(each) > finalCount)) {
      const predicate = 'observed an increment that the final reads miss';
      evidence.addViolation('dirty-read', read, () => predicate, { others: [finalReads[0]] });
    }
  }

  const highest = new PrefixMaximumIndex(possible, (each) => each.return, countOf);
  const highestLater = new PrefixMaximumIndex(possible, (each) => -each.return, countOf);
  const sums = possible.filter((each) => !isRead(each));
  const lowestLater = new PrefixMaximumIndex(
    sums,
    (each) => -each.invoke,
    (each) => -countOf(each),
  );
  const latest = new PrefixMaximumIndex(
    sums,
    (each) => each.return,
    (each) => each.invoke,
  );
  const bySum = new Map<number, Operation>();
  for (const operation of possible) {
    const count = countOf(operation);
    // After a loss, the latest increment is no longer the one with the highest sum.
    const [missed, newestMissed = missed] = [highest, latest]
      .flatMap((index) => index.highestBefore(operation.invoke) ?? [])
      .filter((earlier) => countOf(earlier) > count - Number(!isRead(operation)));
    if (!isRead(operation)) {
      const other = missed ?? bySum.get(count);
      bySum.set(count, operation);
      if (other)
        evidence.addViolation(
          'lost-update',
          operation,
          () => `missed ${evidence.describeOperation(other)}`,
          missed === undefined ? { others: [other] } : { missed, newestMissed },
        );
    } else if (missed !== undefined && !(lost > 0 && finalReads.includes(operation))) {
      const later = highestLater.highestBefore(-operation.return);
      // If later increments reached the sum again, that sum does not show that the first one survived.
      const lowest = lowestLater.highestBefore(-missed.return);
      const isRepeated = lowest !== undefined && countOf(lowest) <= countOf(missed);
      const hasSurvived = later !== undefined && countOf(later) >= countOf(missed) && !isRepeated;
      const kind = hasSurvived ? 'stale-read' : 'stale-or-lost';
      evidence.addViolation(kind, operation, () => `missed ${evidence.describeOperation(missed)}`, {
        missed,
        newestMissed,
        isSurvivalUnknown: kind === 'stale-or-lost',
      });
    }
  }
  // A lost or extra increment shifts every later sum, so a search would find nothing new.
  const isShifted = (['lost-update', 'duplicate', 'failed-write-visible'] as const).some((kind) =>
    evidence.hasViolation(kind),
  );
  const impossible = new Set(completed).difference(new Set(possible));
  if (isShifted) return [];
  return operations.flatMap((each) => {
    if (!impossible.has(each)) return [each];
    return isRead(each) ? [] : [{ ...each, f: 'add' }];
  });
}

/** Returns a function that counts the operations invoked before a given history position. */
function makeInvocationCounter(operations: readonly Operation[]): (position: number) => number {
  const numbered = operations.map(({ invoke }, i) => ({ invoke, count: i + 1 }));
  const latest = new PrefixMaximumIndex(
    numbered,
    ({ invoke }) => invoke,
    ({ count }) => count,
  );
  return (position) => latest.highestBefore(position)?.count ?? 0;
}
