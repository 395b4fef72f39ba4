import {
  decideKey,
  type HistoryEvent,
  type KeyVerdict,
  MODELS,
  type Operation,
  pair,
  partition,
} from '../../../checker/linearizability.ts';
import { workloads } from '../../../workloads/index.ts';
import { defined, InvariantError } from '../../lib/assert.ts';

/** The result of checking a simulated history. */
export interface HistoryVerdict {
  readonly valid: boolean | 'unknown';
  /** The first key that is not linearizable. */
  readonly illegal: Extract<KeyVerdict, { readonly valid: false }> | undefined;
  readonly keys: number;
  /** The keys whose check gave up. */
  readonly undecided: readonly string[];
  readonly operations: number;
}

/** The work budget per key, in deadline checks of a few thousand search steps each. */
const DEADLINE_CHECKS_PER_KEY_MAX = 400;
const MEMORY_BYTES_MAX = 256 * 1024 * 1024;

/**
 * Checks a history key by key and stops at the first non-linearizable key. Each key has a work
 * budget instead of a time limit, so that the verdict does not depend on the machine's speed.
 *
 * @param deadlineChecksMax - overrides the budget in tests
 * @throws InvariantError if the history is malformed
 */
export function checkHistoryLinearizability(
  workload: string,
  events: readonly HistoryEvent[],
  deadlineChecksMax: number = DEADLINE_CHECKS_PER_KEY_MAX,
): HistoryVerdict {
  const paired = pair(events);
  if (!paired.ok) throw new InvariantError(`the history is malformed: ${paired.error.message}`);
  const { operations } = paired.history;
  const { model } = defined(workloads.get(workload), `there is no workload ${workload}`);
  const partitions = [...partition(operations).values()];
  const undecided: string[] = [];
  let illegal: HistoryVerdict['illegal'];
  for (const keyHistory of partitions) {
    const verdict = checkKeyWithinBudget(keyHistory, model, deadlineChecksMax);
    if (verdict.valid === 'unknown') undecided.push(verdict.key ?? '');
    if (verdict.valid !== false) continue;
    illegal = verdict;
    break;
  }
  return {
    valid: illegal !== undefined ? false : undecided.length > 0 ? 'unknown' : true,
    illegal,
    keys: partitions.length,
    undecided,
    operations: operations.length,
  };
}

function checkKeyWithinBudget(
  history: readonly Operation[],
  name: string,
  deadlineChecksMax: number,
): KeyVerdict {
  const model = defined(MODELS.get(name), `there is no model ${name}`);
  let deadlineChecks = 0;
  let isRefuted = false;
  const decision = decideKey(history, model, {
    // This fake clock advances by one on each reading.
    now: () => (isRefuted ? 0 : deadlineChecks++),
    deadlineNs: deadlineChecksMax,
    memoryBytesMax: MEMORY_BYTES_MAX,
  });
  for (;;) {
    const step = decision.next();
    if (step.done === true) return step.value;
    // Once the verdict is known, stop the clock: finding the counterexample has its own bound.
    isRefuted ||= step.value === 'refuted';
  }
}
