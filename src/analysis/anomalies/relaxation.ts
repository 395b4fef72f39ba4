import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { decideKey, type Model, type Operation } from '../../../checker/linearizability.ts';
import { asArrayOrEmpty, withoutCounter } from '../../../checker/internal.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { YIELD_INTERVAL_NS } from '../judge/analysis-budget.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';

/** The time and memory that remain for searches. */
export interface SearchLimits {
  readonly now: () => number;
  readonly leftNs: number;
  readonly memoryBytesMax: number;
  readonly signal?: AbortSignal | undefined;
}

/** Each search has a time limit so that one hard key leaves time for the others. */
const SEARCH_TIMEOUT_NS_MIN = 5 * SECOND;
const TIMEOUT_NS_PER_OPERATION = MILLISECOND / 10;

const READ_ONLY_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get', 'watch', 'list']);

/** Whether the operation is read-only. A failed compare-and-set does not count as a read. */
export function isRead({ f, input }: Pick<Operation, 'f' | 'input'>): boolean {
  return f === 'txn'
    ? asArrayOrEmpty(input).every((step) => asArrayOrEmpty(step)[0] === 'read')
    : READ_ONLY_FUNCTIONS.has(f);
}

/** Makes an operation's outcome unknown: it may take effect at any later time, or never. */
export function makeIndeterminate(operation: Operation): Operation {
  const unknown = { outcome: 'info', output: null, applied: true } as const;
  return { ...operation, ...unknown, return: Infinity, returnTime: Infinity };
}

/**
 * Lets every read take effect at any time before its completion. A history is linearizable in this
 * form if and only if stale reads are its only violations.
 */
export function backdateReadInvocations(operations: readonly Operation[]): readonly Operation[] {
  return operations.map((each) => (isRead(each) ? { ...each, invoke: -1 } : each));
}

/**
 * A replica may show a write before the primary does. So a read that may be stale takes effect at any
 * time until the writes in progress have completed, and no longer orders them.
 */
export function postponeReadCompletions(operations: readonly Operation[]): readonly Operation[] {
  const writes = operations.filter((one) => one.outcome === 'ok' && one.applied && !isRead(one));
  const slowest = new PrefixMaximumIndex(
    writes,
    (one) => one.invoke,
    (one) => one.return,
  );
  return operations.map((one) => {
    const write = isRead(one) && one.outcome === 'ok' && slowest.highestBefore(one.return);
    return write && write.return > one.return ? { ...one, return: write.return } : one;
  });
}

/**
 * Checks a history whose positions may have been edited; equal positions count as concurrent.
 * Returns undefined if the search reached a limit.
 */
export async function isLinearizable(
  operations: readonly Operation[],
  model: Model,
  limits: SearchLimits,
): Promise<boolean | undefined> {
  const searchNs = SEARCH_TIMEOUT_NS_MIN + TIMEOUT_NS_PER_OPERATION * operations.length;
  const witness = await findWitness(renumberEventPositions(operations), model, limits, searchNs);
  return witness && true;
}

/** Returns the ids of a legal order, false if there is none, or undefined if the search reached a limit. */
export async function findWitness(
  operations: readonly Operation[],
  model: Model,
  limits: SearchLimits,
  searchNs: number,
): Promise<ArrayLike<number> | false | undefined> {
  if (operations.length === 0) return [];
  const { now, leftNs, memoryBytesMax, signal } = limits;
  if (leftNs <= 0) return undefined;
  const budget = { now, memoryBytesMax, deadlineNs: now() + Math.min(leftNs, searchNs) };
  // SAFETY: the callers could not say that their result relies on a declared counter.
  const search = decideKey(operations, withoutCounter(model), budget);
  let yieldAtNs = now() + YIELD_INTERVAL_NS;
  for (;;) {
    const step = search.next();
    if (step.done === true) return step.value.valid === true ? step.value.witness : undefined;
    // The rest of the search would only explain the violation.
    if (step.value === 'refuted') return false;
    if (now() < yieldAtNs) continue;
    await yieldToEventLoop();
    yieldAtNs = now() + YIELD_INTERVAL_NS;
    if (signal?.aborted === true) return undefined;
  }
}

/** Returns copies with distinct positions and ids, in invocation order. */
export function renumberEventPositions<T extends Operation>(
  operations: readonly T[],
): readonly T[] {
  const copies = operations.toSorted((a, b) => a.invoke - b.invoke).map((each) => ({ ...each }));
  const sorted: readonly { -readonly [Name in keyof Operation]: Operation[Name] }[] = copies;
  const completed = sorted
    .filter(({ outcome }) => outcome === 'ok')
    .toSorted((a, b) => a.return - b.return);
  let position = 0;
  let next = 0;
  const completeBefore = (limit: number): void => {
    for (let each = completed[next]; each && each.return < limit; each = completed[++next]) {
      each.return = position++;
    }
  };
  for (const each of sorted) {
    completeBefore(each.invoke);
    each.id = each.invoke = position++;
  }
  completeBefore(Infinity);
  return copies;
}
