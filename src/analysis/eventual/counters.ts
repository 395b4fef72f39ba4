import type { Operation } from '../../../checker/index.ts';
import { DAMAGED_COUNT } from '../../contracts/damaged-results.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { PrefixMaximumIndex } from '../anomalies/running-maximum.ts';
import { type Evidence, formatValue } from './anomalies.ts';
import { readerOf } from './history.ts';
import {
  type CheckContext,
  defineObjectModel,
  type EventualRules,
  type ObjectHistory,
  type ObjectOutcome,
  OPERATIONS_PER_BUDGET_CHECK,
} from './rules.ts';

/** Closed intervals of integers, ascending and not adjacent. */
type Ranges = readonly (readonly [low: number, high: number])[];

/** Large, distinct amounts double the number of possible sums with each unknown outcome. */
const RANGES_MAX = 100_000;
/** The sums for the earlier reads change with every update. Beyond this limit, only their bounds count. */
const EARLIER_RANGES_MAX = 256;
const SHOWN_RANGES_MAX = 4;
const FAILED_UPDATES_HINT = '; failed updates would explain the difference';

/**
 * A counter: every final read is the sum of the acknowledged updates and of some unknown ones, and
 * every earlier read is the sum of some updates that began before it ended.
 */
export const eventualCounter: EventualRules = defineObjectModel(
  ['add', 'incr'],
  ({ f, outcome, input, output }) => {
    const value = f !== 'read' ? input : outcome === 'ok' ? (output ?? 0) : 0;
    return Number.isSafeInteger(value)
      ? undefined
      : `${f} has ${formatValue(value)}, expected an integer`;
  },
  (object, context) => {
    const outcome = checkCounter(object, context);
    checkEarlierReads(object, context);
    return outcome;
  },
);

const amountOf = ({ input }: Operation): number => Number(input);
const isDamaged = ({ output }: Operation): boolean => output === DAMAGED_COUNT;

function checkCounter(object: ObjectHistory, context: CheckContext): ObjectOutcome {
  const { key, updates, failedUpdates, finalReads } = object;
  const { anomalies, checkBudget } = context;
  for (const read of object.reads.filter(isDamaged)) {
    const sentence = `a read on ${readerOf(read)} returned a value that is not an integer`;
    anomalies.add('unsent-value', () => ({ key, sentence, operations: [read] }), undefined, key);
  }
  const acknowledged = updates.filter(({ outcome }) => outcome === 'ok');
  const unknown = updates.filter(({ outcome }) => outcome !== 'ok');
  const sum = acknowledged.reduce((total, update) => total + amountOf(update), 0);
  const isGrowOnly = [...updates, ...failedUpdates].every((update) => amountOf(update) >= 0);
  if (isGrowOnly) measureDelays(acknowledged, object, context);
  const possible = addSubsets([[sum, sum]], unknown, checkBudget);
  if (possible === undefined)
    return {
      undecided: 'the updates with unknown outcome have too many sums',
      isMeasured: isGrowOnly,
    };
  const isPossible = toMembershipTest(possible);
  const wrong = finalReads.filter((read) => !isDamaged(read) && !isPossible(Number(read.output)));
  // Among decrements, failed updates could explain almost any sum.
  const withFailed =
    wrong.length > 0 && isGrowOnly && addSubsets(possible, failedUpdates, checkBudget);
  const isPossibleWithFailed = toMembershipTest(withFailed || []);
  const describeChoice = (): string =>
    unknown.length === 0 ? '' : `, or with unknown ones to ${formatRanges(possible)}`;
  const findLossStart = wrong.length > 0 ? makeLossStartFinder(acknowledged, object) : undefined;
  for (const read of wrong) {
    const value = Number(read.output);
    const isAbove = value > (possible.at(-1)?.[1] ?? sum);
    const isOfFailed = isPossibleWithFailed(value);
    const bound = value < sum ? 'missing-sum' : isAbove ? 'excess-sum' : 'wrong-sum';
    const name = isOfFailed ? 'failed-update' : isGrowOnly ? bound : 'wrong-sum';
    const describe = (): Evidence => ({
      key,
      sentence:
        `the final read on ${readerOf(read)} returned ${value}, but the acknowledged updates add up ` +
        `to ${sum}${describeChoice()}${isOfFailed ? FAILED_UPDATES_HINT : ''}`,
      operations: [finalReads.find(({ output }) => output !== read.output), read],
    });
    anomalies.add(name, describe, name === 'missing-sum' ? findLossStart?.(read) : undefined, key);
  }
  const isIdle = acknowledged.every((update) => amountOf(update) === 0);
  const undecided = isIdle ? 'no acknowledged update changed the counter' : undefined;
  return { undecided, isMeasured: isGrowOnly };
}

/** A read may lag, and a node may have received any subset of the updates. */
function checkEarlierReads(object: ObjectHistory, { anomalies, checkBudget }: CheckContext): void {
  const { key, updates, failedUpdates, reads, finalNs } = object;
  const earlier = reads.filter((read) => read.invokeTime < finalNs && !isDamaged(read));
  const impossible = findImpossibleReads(earlier, updates, checkBudget);
  if (impossible.size === 0) return;
  const all = updates.concat(failedUpdates);
  const unexplained = findImpossibleReads([...impossible.keys()], all, checkBudget);
  for (const [read, possible] of impossible) {
    const value = Number(read.output);
    const isOfFailed = !unexplained.has(read);
    const bound = value > (possible.at(-1)?.[1] ?? 0) ? 'excess-sum' : 'unsent-value';
    const describe = (): Evidence => ({
      key,
      sentence:
        `a read on ${readerOf(read)} returned ${value}, but the updates that began before its end can only add up ` +
        `to ${formatRanges(possible)}${isOfFailed ? FAILED_UPDATES_HINT : ''}`,
      operations: [read],
    });
    anomalies.add(isOfFailed ? 'failed-update' : bound, describe, undefined, key);
  }
}

/** Returns the reads that no subset of the updates before their end explains, with the possible sums. */
function findImpossibleReads(
  reads: readonly Operation[],
  updates: readonly Operation[],
  checkBudget: () => void,
): ReadonlyMap<Operation, Ranges> {
  // SAFETY: an update counts if its position or its time precedes the end of the read. A clock error
  // moves only positions, and the repetition of an update in a weakened history has only its time.
  const latest = new PrefixMaximumIndex(
    updates,
    ({ invoke }) => invoke,
    ({ invokeTime }) => invokeTime,
  );
  const ends = reads.map((read) => {
    const latestNs = latest.highestBefore(read.return)?.invokeTime ?? -Infinity;
    return { read, endNs: Math.max(read.returnTime, latestNs) };
  });
  const pending = updates.toSorted((a, b) => a.invokeTime - b.invokeTime).values();
  const impossible = new Map<Operation, Ranges>();
  let [next, possible]: [Operation | undefined, Ranges] = [pending.next().value, [[0, 0]]];
  let added = 0;
  for (const { read, endNs } of ends.toSorted((a, b) => a.endNs - b.endNs)) {
    for (; next !== undefined && next.invokeTime <= endNs; next = pending.next().value) {
      if (added++ % OPERATIONS_PER_BUDGET_CHECK === 0) checkBudget();
      possible = addOptionalAmount(possible, amountOf(next));
      if (possible.length > EARLIER_RANGES_MAX)
        possible = [[possible[0]?.[0] ?? 0, possible.at(-1)?.[1] ?? 0]];
    }
    if (!toMembershipTest(possible)(Number(read.output))) impossible.set(read, possible);
  }
  return impossible;
}

/**
 * Returns a function that finds the last read of a node whose value, with the updates that began
 * after that read, exceeds a final read of the same node.
 */
function makeLossStartFinder(
  acknowledged: readonly Operation[],
  { reads, finalNs }: ObjectHistory,
): (finalRead: Operation) => Operation | undefined {
  const starts = acknowledged.map(({ invoke }) => invoke);
  let total = 0;
  const sums = [0, ...acknowledged.map((update) => (total += amountOf(update)))];
  const dueAfter = (read: Operation): number =>
    Number(read.output) + total - (sums[countValuesBelow(starts, read.return)] ?? total);
  const byReader = Map.groupBy(
    reads.filter(({ returnTime }) => returnTime < finalNs),
    readerOf,
  );
  const indexes = new Map(
    Array.from(byReader, ([reader, own]) => [
      reader,
      new PrefixMaximumIndex(
        own,
        (read) => -dueAfter(read),
        (read) => read.invoke,
      ),
    ]),
  );
  return (read) => indexes.get(readerOf(read))?.highestBefore(-Number(read.output));
}

/** A read below the sum of the first acknowledged updates misses one of them, at best the last. */
function measureDelays(
  acknowledged: readonly Operation[],
  { reads }: ObjectHistory,
  { delays }: CheckContext,
): void {
  const updates = acknowledged
    .filter((update) => amountOf(update) > 0)
    .toSorted((a, b) => a.returnTime - b.returnTime);
  let total = 0;
  const sums = updates.map((update) => (total += amountOf(update)));
  delays.recordOrderedReads(
    updates.map(({ returnTime }) => returnTime),
    reads.map((read) => {
      return { read, dueFrom: 0, missedFrom: countValuesBelow(sums, Number(read.output) + 1) };
    }),
  );
}

/** Returns the sums of a start value and any subset of the updates; undefined if they are too many. */
function addSubsets(
  start: Ranges,
  updates: readonly Operation[],
  checkBudget: () => void,
): Ranges | undefined {
  let ranges = start;
  for (const amount of bundleAmounts(updates)) {
    checkBudget();
    ranges = addOptionalAmount(ranges, amount);
    if (ranges.length > RANGES_MAX) return undefined;
  }
  return ranges;
}

function addOptionalAmount(ranges: Ranges, amount: number): Ranges {
  const shifted = ranges.map(([low, high]) => [low + amount, high + amount] as const);
  const merged: [number, number][] = [];
  for (const [low, high] of [...ranges, ...shifted].toSorted((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && low <= last[1] + 1) last[1] = Math.max(last[1], high);
    else merged.push([low, high]);
  }
  return merged;
}

/**
 * Replaces equal amounts by bundles of 1, 2, 4, … of them, whose subsets have the same sums. Small
 * amounts come first, because they close the gaps between the sums.
 */
function bundleAmounts(updates: readonly Operation[]): readonly number[] {
  const bundles: number[] = [];
  for (const [amount, { length }] of Map.groupBy(updates, amountOf)) {
    for (let [left, size] = [length, 1]; left > 0; [left, size] = [left - size, 2 * size])
      bundles.push(amount * Math.min(size, left));
  }
  return bundles.toSorted((a, b) => Math.abs(a) - Math.abs(b));
}

function toMembershipTest(ranges: Ranges): (value: number) => boolean {
  const highs = ranges.map(([, high]) => high);
  return (value) => (ranges[countValuesBelow(highs, value)]?.[0] ?? Infinity) <= value;
}

function formatRanges(ranges: Ranges): string {
  const texts = ranges.map(([low, high]) => (low === high ? `${low}` : `${low}..${high}`));
  if (texts.length > SHOWN_RANGES_MAX) texts.splice(2, texts.length - 3, '…');
  return texts.join(', ');
}
