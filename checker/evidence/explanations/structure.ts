import type { Json, Operation } from '../../history/history.ts';
import { canonicalJson, isArray, sameJson } from '../../history/json.ts';
import { Tally } from '../../models/elements.ts';
import { leaseLock } from '../../models/lease-lock.ts';
import { multiRegister } from '../../models/multi-register.ts';
import { show } from '../../models/register.ts';
import { txnKv } from '../../models/txn-kv.ts';
import { explainBankViolation } from './balance.ts';
import { explainCounterViolation } from './count.ts';
import { explainAcquireWhileHeld, explainMutexViolation } from './lock.ts';
import { COLLECTION_FUNCTIONS, CONTAINER_FUNCTIONS } from '../relevance.ts';
import { formatKeySuffix, type Phrases } from '../phrases.ts';
import {
  formatUncountedFailures,
  formatOnlyFailedWriters,
  describeFailedWrites,
  formatFirstInvoker,
} from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';
import { explainTokenViolation } from './token.ts';
import { explainWrongTotal } from './total.ts';
import { explainAbortedRead } from './txn.ts';

/**
 * Explains a violation in a container, collection, lock or other object with a known structure,
 * such as a phantom, duplicated, reordered or lost element, or two holders of a lock. Returns
 * undefined if no specific explanation applies.
 */
export function explainStructureViolation(context: ExplanationContext): string | undefined {
  const structure = context.model.structure ?? '';
  if (context.model.name === leaseLock.name) return explainTokenViolation(context);
  if (context.model.name === txnKv.name)
    return explainWrongTotal(context) ?? explainAbortedRead(context);
  if (context.model.name === multiRegister.name) return explainAbortedRead(context);
  const isLock = structure.endsWith('mutex') || structure === 'fenced-lock';
  if (context.before !== undefined)
    return isLock ? explainAcquireWhileHeld(context, context.before) : undefined;
  const container = CONTAINER_FUNCTIONS[structure];
  if (container !== undefined) return explainContainerViolation(context, container);
  const collection = COLLECTION_FUNCTIONS[structure];
  if (collection !== undefined) return explainCollectionViolation(context, collection);
  if (structure === 'counter' || structure === 'grow-counter')
    return explainCounterViolation(context);
  if (structure === 'bank') return explainBankViolation(context);
  if (structure === 'ids') return explainDuplicateId(context);
  return structure === 'mutex' ? explainMutexViolation(context) : undefined;
}

function explainContainerViolation(
  context: ExplanationContext,
  { put, take }: { readonly put: string; readonly take: string },
): string | undefined {
  const { strong, all, model, phrases } = context;
  const byValue = Map.groupBy(
    all.filter(({ f }) => f === put),
    ({ input }) => canonicalJson(input),
  );
  const putsOf = (value: Json): readonly Operation[] => byValue.get(canonicalJson(value)) ?? [];
  const takes = strong.filter(({ f }) => f === take);
  for (const one of takes) {
    const value = one.output;
    if (value === null) continue;
    const puts = putsOf(value);
    if (puts.length === 0) {
      const failed = findFailedPuts(context, put, value, one.return);
      return failed.length > 0
        ? `${phrases.named(one)} returned ${show(value)}, which ${formatOnlyFailedWriters(failed, phrases)}`
        : `${phrases.named(one)} returned ${show(value)}, but no ${put} of that value had been invoked by then`;
    }
    const same = takes.filter(({ output }) => sameJson(output, value));
    if (same.length > puts.length) {
      const takers = same.map((each) => phrases.completedBy(each)).join(' and ');
      const times = puts.length === 1 ? 'once' : `${puts.length} times`;
      const until = Math.max(...same.map((each) => each.return));
      return (
        `${take}${formatKeySuffix(one)} returned ${show(value)} ${takers}, but ${put} of that value ` +
        'had been invoked only ' +
        `${times}${formatUncountedFailures(findFailedPuts(context, put, value, until), phrases)}`
      );
    }
  }
  const empty = takes.find(({ output }) => output === null);
  if (empty !== undefined) return explainFalseEmpty(context, empty, put, take);
  if (model.structure !== 'queue') return undefined;
  return (
    explainReordering(takes, putsOf, { put, take, phrases }) ??
    explainSkippedValue(context, takes, putsOf, put)
  );
}

function countElements(elements: readonly Json[]): Tally {
  const counts = new Tally();
  for (const element of elements) counts.set(element, counts.get(element) + 1);
  return counts;
}

function findFailedPuts(
  { whole }: ExplanationContext,
  put: string,
  value: Json,
  until: number,
): readonly Operation[] {
  return whole.failedOperations(({ f, input }) => f === put && sameJson(input, value), { until });
}

/** Explains a take that found the container empty although a value remained in it. */
function explainFalseEmpty(
  { strong, whole, phrases }: ExplanationContext,
  empty: Operation,
  put: string,
  take: string,
): string | undefined {
  const taken: Json[] = [];
  for (const { f, id, outcome, output } of whole.invokedBefore(empty.return)) {
    if (f !== take || id === empty.id) continue;
    if (outcome === 'info') return undefined;
    taken.push(output);
  }
  const timesTaken = countElements(taken);
  const inside = strong.find(
    ({ f, input, return: end }) => f === put && end < empty.invoke && timesTaken.get(input) === 0,
  );
  if (inside === undefined) return undefined;
  const failed = whole.failedOperations(({ f }) => f === take, {
    from: inside.invoke,
    until: empty.return,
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
      : `only ${describeFailedWrites(failed)} can have removed that value by then${formatFirstInvoker(failed, phrases)}`;
  return (
    `${phrases.named(empty)} found no element, but ${put} of ${show(inside.input)} had been ` +
    `acknowledged ${phrases.completedBy(inside)}${phrases.earlier(inside, empty)}, and ${removalClause}`
  );
}

/** Explains two values that were dequeued out of FIFO order. */
function explainReordering(
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
  {
    put,
    take,
    phrases,
  }: { readonly put: string; readonly take: string; readonly phrases: Phrases },
): string | undefined {
  const pairs = takes.flatMap((one) => {
    const puts = putsOf(one.output);
    return puts.length === 1 ? puts.map((only) => [one, only] as const) : [];
  });
  for (const [late, older] of pairs) {
    for (const [soon, newer] of pairs) {
      if (soon.return >= late.invoke || older.return >= newer.invoke) continue;
      return (
        `${phrases.named(soon)} returned ${show(soon.output)}, but ${put} of ${show(late.output)} ` +
        `had been acknowledged ${phrases.completedBy(older)}, before ${put} of ` +
        `${show(soon.output)} was invoked, and ${take} returned the older value only later, ` +
        phrases.completedBy(late)
      );
    }
  }
  return undefined;
}

/** Explains a value that was never dequeued although a newer value was. */
function explainSkippedValue(
  { strong, whole, phrases }: ExplanationContext,
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
  put: string,
): string | undefined {
  const late = takes.toSorted((a, b) => b.return - a.return)[0];
  if (late === undefined) return undefined;
  const newer = putsOf(late.output);
  const older = strong.find(
    (each) =>
      each.f === put &&
      newer.every(({ invoke }) => each.return < invoke) &&
      takes.every(({ output }) => !sameJson(output, each.input)),
  );
  if (older === undefined || newer.length === 0) return undefined;
  let others = 0;
  for (const { f, id, outcome, output } of whole.invokedBefore(late.return)) {
    if (f === put || id === late.id) continue;
    if (outcome === 'info' || output === null || sameJson(output, older.input)) return undefined;
    others++;
  }
  return (
    `${phrases.named(late)} returned ${show(late.output)}, but ${put} of ${show(older.input)} had ` +
    `been acknowledged ${phrases.completedBy(older)}, before ${put} of ${show(late.output)} was ` +
    'invoked, and the older value had not been dequeued' +
    (others === 0
      ? ''
      : `: all other dequeues invoked by then (${others}) returned different values`)
  );
}

function explainCollectionViolation(
  context: ExplanationContext,
  { put, read }: { readonly put: string; readonly read: string },
): string | undefined {
  const { strong, all, phrases } = context;
  const reads = strong.filter(({ f }) => f === read);
  const timesPut = countElements(all.filter(({ f }) => f === put).map(({ input }) => input));
  for (const one of reads) {
    const elements = isArray(one.output) ? one.output : [];
    const seen = new Tally();
    for (const element of elements) {
      const puts = timesPut.get(element);
      const isAgain = seen.get(element) > 0;
      seen.set(element, 1);
      if (puts > (isAgain ? 1 : 0)) continue;
      const holds = `${phrases.named(one)} returned element ${show(element)}`;
      const failed = findFailedPuts(context, put, element, one.return);
      if (puts === 0) {
        return failed.length > 0
          ? `${holds}, which ${formatOnlyFailedWriters(failed, phrases)}`
          : `${holds}, but no ${put} of that value had been invoked by then`;
      }
      const beside = formatUncountedFailures(failed, phrases);
      return `${holds} twice, but ${put} of that value had been invoked only once${beside}`;
    }
    const lost = explainLostElement(one, { strong, put, reads: read, seen, phrases });
    if (lost !== undefined) return lost;
  }
  return undefined;
}

/** Explains a read that misses an element that had certainly been added. */
function explainLostElement(
  read: Operation,
  options: {
    readonly strong: readonly Operation[];
    readonly put: string;
    readonly reads: string;
    /** The elements that the read returned. */
    readonly seen: Tally;
    readonly phrases: Phrases;
  },
): string | undefined {
  const { strong, put, reads, seen, phrases } = options;
  for (const before of strong) {
    if (before.return >= read.invoke) continue;
    const gap = phrases.earlier(before, read);
    if (before.f === put && seen.get(before.input) === 0) {
      return (
        `${phrases.named(read)} did not return element ${show(before.input)}, but ${put} of that ` +
        `value had been acknowledged ${phrases.completedBy(before)}${gap}`
      );
    }
    if (before.f !== reads || !isArray(before.output)) continue;
    const missing = before.output.find((element) => seen.get(element) === 0);
    if (missing !== undefined) {
      return (
        `${phrases.named(read)} did not return element ${show(missing)}, but that value had been ` +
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
  return `${phrases.named(first)} returned ${show(first.output)}, and so did ${phrases.named(second)}`;
}
