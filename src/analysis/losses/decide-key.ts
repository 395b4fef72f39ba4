import type { Model, Operation } from '../../../checker/index.ts';
import { MARK_FUNCTION, withDeadlines, withRollbacks } from '../../../checker/internal.ts';
import { findWitness, renumberEventPositions, type SearchLimits } from '../anomalies/relaxation.ts';
import type { WeakenedKey } from './weakened-key.ts';
import { cutHistory, type LossWindow } from './weakening.ts';

export interface KeySearch {
  readonly model: Model;
  readonly windows: readonly LossWindow[];
  readonly limits: SearchLimits;
  /** The time for each search. */
  readonly searchNs: number;
}

/**
 * `refuted`: the ordinary check rejects the weakened operations. `late`: only the search with deadlines
 * does. Returns undefined if no search finished.
 */
export async function decideWeakenedKey(
  key: WeakenedKey,
  search: KeySearch,
): Promise<'valid' | 'refuted' | 'late' | undefined> {
  const witness = await findWitness(key.operations, search.model, search.limits, search.searchNs);
  if (witness === false) return 'refuted';
  if (witness !== undefined && keepsDeadlines(witness, key)) return 'valid';
  if (key.deadlinesNs.size === 0) return undefined;
  if (await isExplainedByRollbacks(key, search)) return 'valid';
  const isValid = await searchWithDeadlines(key, search);
  return isValid === undefined ? undefined : isValid ? 'valid' : 'late';
}

/** Returns the operation that ends the shortest prefix which the search with deadlines refutes. */
export async function findLateObserver(
  key: WeakenedKey,
  search: KeySearch,
): Promise<Operation | undefined> {
  const completed = key.operations
    .filter(({ outcome }) => outcome === 'ok')
    .toSorted((a, b) => a.return - b.return);
  let [low, high] = [0, completed.length - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const operations = cutHistory(key.operations, {
      cutNs: (completed[middle]?.returnTime ?? 0) + 1,
    });
    if ((await searchWithDeadlines({ ...key, operations }, search)) === false) high = middle;
    else low = middle + 1;
  }
  return completed[high];
}

function keepsDeadlines(
  witness: ArrayLike<number>,
  { operations, deadlinesNs }: WeakenedKey,
): boolean {
  const invocationsNs = new Map(operations.map(({ id, invokeTime }) => [id, invokeTime]));
  let nowNs = -Infinity;
  return Array.from(witness).every((id) => {
    const isInTime = nowNs < (deadlinesNs.get(id) ?? Infinity);
    nowNs = Math.max(nowNs, invocationsNs.get(id) ?? nowNs);
    return isInTime;
  });
}

async function searchWithDeadlines(
  { operations, deadlinesNs }: WeakenedKey,
  { model, limits, searchNs }: KeySearch,
): Promise<boolean | undefined> {
  const timesNs = [...new Set(deadlinesNs.values()).add(Infinity)].toSorted((a, b) => a - b);
  const marks = makeMarks(
    timesNs.slice(0, -1).map((ns) => [ns, ns]),
    operations,
  );
  const marked = renumberEventPositions(
    [...operations, ...marks].map((one) => ({
      ...one,
      deadline: timesNs.indexOf(deadlinesNs.get(one.id) ?? Infinity),
    })),
  );
  const deadlines = new Map(marked.map(({ id, deadline }) => [id, deadline]));
  const limited = withDeadlines(model, ({ id }) => deadlines.get(id) ?? Infinity);
  return (await findWitness(marked, limited, limits, searchNs)) && true;
}

/**
 * Most stores lose only their latest operations. Such a witness is easy to find, because the recorded
 * results guide the search, which would otherwise try every subset of the weakened operations.
 */
async function isExplainedByRollbacks(
  { recorded }: WeakenedKey,
  { model, windows, limits, searchNs }: KeySearch,
): Promise<boolean> {
  const own = windows.filter(({ endNs }) => endNs > (recorded[0]?.invokeTime ?? 0));
  const intervals = own.flatMap(({ startNs, eventNs, endNs }) => [
    [startNs, endNs] as const,
    [eventNs, endNs] as const,
  ]);
  const marked = renumberEventPositions([...recorded, ...makeMarks(intervals, recorded)]);
  return Boolean(await findWitness(marked, withRollbacks(model), limits, searchNs));
}

function makeMarks(
  intervals: readonly (readonly [fromNs: number, toNs: number])[],
  operations: readonly Operation[],
): readonly Operation[] {
  const positionAt = (ns: number): number =>
    operations.reduce(
      (max, one) =>
        Math.max(max, one.returnTime < ns ? one.return : one.invokeTime < ns ? one.invoke : max),
      -1,
    ) + 0.5;
  return intervals.map(([invokeTime, returnTime], input) => ({
    id: -1,
    process: -1,
    f: MARK_FUNCTION,
    key: operations[0]?.key,
    input,
    output: null,
    outcome: 'ok',
    applied: true,
    invoke: positionAt(invokeTime),
    return: positionAt(returnTime),
    invokeTime,
    returnTime,
    node: undefined,
    servedBy: undefined,
  }));
}
