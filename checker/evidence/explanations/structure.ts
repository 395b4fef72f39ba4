import type { Json, Operation } from '../../history/history.ts';
import { canonicalJson, asArrayOrEmpty, sameJson } from '../../history/json.ts';
import { JsonMultiset } from '../../models/elements.ts';
import { leaseLock } from '../../models/lease-lock.ts';
import { multiRegister } from '../../models/multi-register.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import { txnKv } from '../../models/txn-kv.ts';
import { explainBankViolation } from './balance.ts';
import { explainCounterViolation } from './count.ts';
import { explainAcquireWhileHeld, explainMutexViolation, explainTokenViolation } from './lock.ts';
import { SET_AND_LIST_FUNCTIONS, QUEUE_AND_STACK_FUNCTIONS } from '../relevance.ts';
import { formatKeySuffix } from '../phrases.ts';
import {
  formatFailedWritesSuffix,
  formatOnlyFailedWriters,
  describeFailedWrites,
  formatFirstInvocation,
} from '../failed-writes.ts';
import type { ExplanationContext } from './context.ts';
import { explainAbortedRead, explainWrongTotal } from './txn.ts';
import { groupBy } from '../../iterables.ts';

/**
 * Explains a violation in a container, collection, lock or other object with a known structure,
 * such as a phantom, duplicated, reordered or lost element, or two holders of a lock. Returns
 * undefined if no specific explanation applies.
 */
export function explainDataStructureViolation(context: ExplanationContext): string | undefined {
  const structure = context.model.structure ?? '';
  if (context.model.name === leaseLock.name) return explainTokenViolation(context);
  if (context.model.name === txnKv.name)
    return explainWrongTotal(context) ?? explainAbortedRead(context);
  if (context.model.name === multiRegister.name) return explainAbortedRead(context);
  const isLock = structure.endsWith('mutex') || structure === 'fenced-lock';
  if (context.before !== undefined)
    return isLock ? explainAcquireWhileHeld(context, context.before) : undefined;
  const container = QUEUE_AND_STACK_FUNCTIONS[structure];
  if (container !== undefined) return explainQueueOrStackViolation(context, container);
  const collection = SET_AND_LIST_FUNCTIONS[structure];
  if (collection !== undefined) return explainSetOrListViolation(context, collection);
  if (structure === 'counter' || structure === 'grow-counter')
    return explainCounterViolation(context);
  if (structure === 'bank') return explainBankViolation(context);
  if (structure === 'ids') return explainDuplicateId(context);
  return structure === 'mutex' ? explainMutexViolation(context) : undefined;
}

function explainQueueOrStackViolation(
  context: ExplanationContext,
  { put, take }: { readonly put: string; readonly take: string },
): string | undefined {
  const { strong, all, model, phrases } = context;
  const byValue = groupBy(
    all.filter(({ f }) => f === put),
    ({ input }) => canonicalJson(input),
  );
  const putsOf = (value: Json): readonly Operation[] => byValue.get(canonicalJson(value)) ?? [];
  const takes = strong.filter(({ f }) => f === take);
  for (const removal of takes) {
    const value = removal.output;
    if (value === null) continue;
    const puts = putsOf(value);
    if (puts.length === 0) {
      const failed = findFailedInsertions(context, put, value, removal.return);
      return failed.length > 0
        ? `${phrases.named(removal)} returned ${formatTruncatedValue(value)}, which ${formatOnlyFailedWriters(failed, phrases)}`
        : `${phrases.named(removal)} returned ${formatTruncatedValue(value)}, but no ${put} of that value had been invoked by then`;
    }
    const same = takes.filter(({ output }) => sameJson(output, value));
    if (same.length > puts.length) {
      const completions = same.map((each) => phrases.completedBy(each)).join(' and ');
      const times = puts.length === 1 ? 'once' : `${puts.length} times`;
      const until = Math.max(...same.map((each) => each.return));
      return (
        `${take}${formatKeySuffix(removal)} returned ${formatTruncatedValue(value)} ${completions}, but ${put} of that value ` +
        'had been invoked only ' +
        `${times}${formatFailedWritesSuffix(findFailedInsertions(context, put, value, until), phrases)}`
      );
    }
  }
  const emptyRemoval = takes.find(({ output }) => output === null);
  if (emptyRemoval !== undefined) return explainWrongEmptyResult(context, emptyRemoval, put, take);
  if (model.structure !== 'queue') return undefined;
  return (
    explainFifoViolation(context, takes, putsOf) ??
    explainSkippedQueueElement(context, takes, putsOf)
  );
}

function countOccurrences(elements: readonly Json[]): JsonMultiset {
  const counts = new JsonMultiset();
  for (const element of elements) counts.set(element, counts.get(element) + 1);
  return counts;
}

function findFailedInsertions(
  { history }: ExplanationContext,
  put: string,
  value: Json,
  until: number,
): readonly Operation[] {
  return history.failedOperations(({ f, input }) => f === put && sameJson(input, value), { until });
}

/** Explains a take that found the container empty although a value remained in it. */
function explainWrongEmptyResult(
  { strong, history, phrases }: ExplanationContext,
  emptyRemoval: Operation,
  put: string,
  take: string,
): string | undefined {
  const taken: Json[] = [];
  for (const { f, id, outcome, output } of history.iterateOpsInvokedBefore(emptyRemoval.return)) {
    if (f !== take || id === emptyRemoval.id) continue;
    if (outcome === 'info') return undefined;
    taken.push(output);
  }
  const timesTaken = countOccurrences(taken);
  const insertion = strong.find(
    ({ f, input, return: end }) =>
      f === put && end < emptyRemoval.invoke && timesTaken.get(input) === 0,
  );
  if (insertion === undefined) return undefined;
  const failed = history.failedOperations(({ f }) => f === take, {
    from: insertion.invoke,
    until: emptyRemoval.return,
  });
  const others =
    taken.length === 0
      ? `no other ${take} can have removed that value by then`
      : taken.length === 1
        ? `the only other ${take} invoked by then did not return that value`
        : `none of the ${taken.length} other ${take}s invoked by then returned that value`;
  const removalClause =
    failed.length === 0
      ? others
      : `only ${describeFailedWrites(failed)} can have removed that value by then${formatFirstInvocation(failed, phrases)}`;
  return (
    `${phrases.named(emptyRemoval)} found no element, but ${put} of ${formatTruncatedValue(insertion.input)} had been ` +
    `acknowledged ${phrases.completedBy(insertion)}${phrases.earlier(insertion, emptyRemoval)}, and ${removalClause}`
  );
}

/** Explains two values that were dequeued out of FIFO order. */
function explainFifoViolation(
  { phrases }: ExplanationContext,
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
): string | undefined {
  const pairs = takes.flatMap((one) => {
    const puts = putsOf(one.output);
    return puts.length === 1 ? puts.map((only) => [one, only] as const) : [];
  });
  for (const [laterDequeue, older] of pairs) {
    for (const [dequeue, newer] of pairs) {
      if (dequeue.return >= laterDequeue.invoke || older.return >= newer.invoke) continue;
      return (
        `${phrases.named(dequeue)} returned ${formatTruncatedValue(dequeue.output)}, but enqueue of ${formatTruncatedValue(laterDequeue.output)} ` +
        `had been acknowledged ${phrases.completedBy(older)}, before enqueue of ` +
        `${formatTruncatedValue(dequeue.output)} was invoked, and dequeue returned the older value only later, ` +
        phrases.completedBy(laterDequeue)
      );
    }
  }
  return undefined;
}

/** Explains a value that was never dequeued although a newer value was. */
function explainSkippedQueueElement(
  { strong, history, phrases }: ExplanationContext,
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
): string | undefined {
  const dequeue = takes.toSorted((a, b) => b.return - a.return)[0];
  if (dequeue === undefined) return undefined;
  const newer = putsOf(dequeue.output);
  const older = strong.find(
    (each) =>
      each.f === 'enqueue' &&
      newer.every(({ invoke }) => each.return < invoke) &&
      takes.every(({ output }) => !sameJson(output, each.input)),
  );
  if (older === undefined || newer.length === 0) return undefined;
  let others = 0;
  for (const { f, id, outcome, output } of history.iterateOpsInvokedBefore(dequeue.return)) {
    if (f === 'enqueue' || id === dequeue.id) continue;
    if (outcome === 'info' || output === null || sameJson(output, older.input)) return undefined;
    others++;
  }
  return (
    `${phrases.named(dequeue)} returned ${formatTruncatedValue(dequeue.output)}, but enqueue of ${formatTruncatedValue(older.input)} had ` +
    `been acknowledged ${phrases.completedBy(older)}, before enqueue of ${formatTruncatedValue(dequeue.output)} was ` +
    'invoked, and the older value had not been dequeued' +
    (others === 0
      ? ''
      : `: all other dequeues invoked by then (${others}) returned different values`)
  );
}

function explainSetOrListViolation(
  context: ExplanationContext,
  { put, read }: { readonly put: string; readonly read: string },
): string | undefined {
  const { strong, all, phrases } = context;
  const reads = strong.filter(({ f }) => f === read);
  const timesPut = countOccurrences(all.filter(({ f }) => f === put).map(({ input }) => input));
  for (const one of reads) {
    const seen = new JsonMultiset();
    for (const element of asArrayOrEmpty(one.output)) {
      const puts = timesPut.get(element);
      const isAgain = seen.get(element) > 0;
      seen.set(element, 1);
      if (puts > (isAgain ? 1 : 0)) continue;
      const readOfElement = `${phrases.named(one)} returned element ${formatTruncatedValue(element)}`;
      const failed = findFailedInsertions(context, put, element, one.return);
      if (puts === 0) {
        return failed.length > 0
          ? `${readOfElement}, which ${formatOnlyFailedWriters(failed, phrases)}`
          : `${readOfElement}, but no ${put} of that value had been invoked by then`;
      }
      const failedNote = formatFailedWritesSuffix(failed, phrases);
      return `${readOfElement} twice, but ${put} of that value had been invoked only once${failedNote}`;
    }
    const lost = explainLostElement(context, one, put, seen);
    if (lost !== undefined) return lost;
  }
  return undefined;
}

/** Explains a read that misses an element that had certainly been added. `seen` is its result. */
function explainLostElement(
  { strong, phrases }: ExplanationContext,
  read: Operation,
  put: string,
  seen: JsonMultiset,
): string | undefined {
  for (const before of strong) {
    if (before.return >= read.invoke) continue;
    const gap = phrases.earlier(before, read);
    if (before.f === put && seen.get(before.input) === 0) {
      return (
        `${phrases.named(read)} did not return element ${formatTruncatedValue(before.input)}, but ${put} of that ` +
        `value had been acknowledged ${phrases.completedBy(before)}${gap}`
      );
    }
    if (before.f !== read.f) continue;
    const missing = asArrayOrEmpty(before.output).find((element) => seen.get(element) === 0);
    if (missing !== undefined) {
      return (
        `${phrases.named(read)} did not return element ${formatTruncatedValue(missing)}, but that value had been ` +
        `read ${phrases.completedBy(before)}${gap}`
      );
    }
  }
  return undefined;
}

/** Explains an id that was returned to two operations. */
function explainDuplicateId({ strong, phrases }: ExplanationContext): string | undefined {
  const [first, second, ...others] = strong;
  if (first === undefined || second === undefined || others.length > 0) return undefined;
  return `${phrases.named(first)} returned ${formatTruncatedValue(first.output)}, and so did ${phrases.named(second)}`;
}
