import type { Operation } from '../../history/history.ts';
import type { Breach } from './breach.ts';
import { Causes } from './causes.ts';
import type { Facts } from './facts.ts';
import { breachOf } from './rules.ts';

/** The operations on a namespace, in the order in which they took effect. */
export class Ledger {
  readonly entries: Facts[] = [];
  readonly causes: Causes = new Causes();

  /** Why this operation cannot come next; undefined when it can. */
  check(facts: Facts): Breach | undefined {
    const { entries, causes } = this;
    return breachOf(facts, { others: entries, earlier: entries, causes });
  }

  add(facts: Facts): void {
    this.entries.push(facts);
    this.causes.add(facts);
  }
}

/** The facts of an operation that has a place in a history. */
export type Recorded = Facts<Operation>;

/**
 * Checks operations in the order of their completions, and yields the result for each. It assumes no
 * order but real time, so a breach refutes every order.
 *
 * @param all - the whole history, by invocation: any of these may explain a change
 */
export function* breachesOf(
  checked: readonly Recorded[],
  all: readonly Recorded[],
): Generator<Breach | undefined, void> {
  const completed = checked.filter(({ call }) => call.outcome === 'ok');
  const causes = new Causes();
  const others: Recorded[] = [];
  let begun = 0;
  for (const one of completed.toSorted((a, b) => a.call.return - b.call.return)) {
    for (let next = all[begun]; next !== undefined; next = all[++begun]) {
      if (next.call.invoke > one.call.return) break;
      causes.add(next);
    }
    const earlier = others.filter(({ call }) => call.return < one.call.invoke);
    yield breachOf(one, { others, earlier, causes });
    others.push(one);
  }
}
