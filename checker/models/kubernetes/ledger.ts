import type { Operation } from '../../history/history.ts';
import type { RuleViolation } from './violation.ts';
import { ChangeCauseIndex } from './causes.ts';
import type { OperationObservations } from './facts.ts';
import { findRuleViolation } from './rules.ts';

/** The operations on a namespace, in linearization order. */
export class LinearizedOperationLog {
  readonly entries: OperationObservations[] = [];
  readonly causes: ChangeCauseIndex = new ChangeCauseIndex();

  /** Returns the violation that appending this operation would cause, if any. */
  findViolation(facts: OperationObservations): RuleViolation | undefined {
    const { entries, causes } = this;
    return findRuleViolation(facts, { others: entries, earlier: entries, causes });
  }

  add(facts: OperationObservations): void {
    this.entries.push(facts);
    this.causes.add(facts);
  }
}

/** The facts of an operation from a history, which include its real-time interval. */
export type TimedOperationFacts = OperationObservations<Operation>;

/**
 * Checks operations in completion order and yields the result for each. It assumes only the
 * real-time order, so a violation rules out every linearization.
 *
 * @param all - the whole history in invocation order; any operation may explain a change
 */
export function* findRuleViolations(
  checked: readonly TimedOperationFacts[],
  all: readonly TimedOperationFacts[],
): Generator<RuleViolation | undefined, void> {
  const completed = checked.filter(({ call }) => call.outcome === 'ok');
  const causes = new ChangeCauseIndex();
  const others: TimedOperationFacts[] = [];
  let invoked = 0;
  for (const one of completed.toSorted((a, b) => a.call.return - b.call.return)) {
    for (let next = all[invoked]; next !== undefined; next = all[++invoked]) {
      if (next.call.invoke > one.call.return) break;
      causes.add(next);
    }
    const earlier = others.filter(({ call }) => call.return < one.call.invoke);
    yield findRuleViolation(one, { others, earlier, causes });
    others.push(one);
  }
}
