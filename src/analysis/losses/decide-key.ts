import type { Model, Operation } from '../../../checker/index.ts';
import { MARK_FUNCTION, withDeadlines, withRollbacks } from '../../../checker/internal.ts';
import {
  findWitness,
  isRead,
  makeIndeterminate,
  renumberEventPositions,
  type SearchLimits,
} from '../anomalies/relaxation.ts';
import { findValueExtractor, type WeakenedKey } from './weakened-key.ts';
import { isNamespaceModel } from './weakened-namespace.ts';
import { listWeakenedSteps, mayLag, type WeakenedStep } from './weakened-steps.ts';
import {
  type AllowedFlaws,
  cutHistory,
  EVERYWHERE,
  hasFlawedWrites,
  type LossWindow,
} from './weakening.ts';

export interface KeySearch {
  readonly model: Model;
  readonly windows: readonly LossWindow[];
  readonly allowed: AllowedFlaws;
  readonly limits: SearchLimits;
  /** The time for each search. */
  readonly searchNs: number;
}

export interface KeyDecision {
  /** True if the ordinary check rejects the weakened operations, so that it can explain the violation. */
  readonly isRefuted?: boolean;
  /** True if the search with deadlines and optional steps has rejected them. */
  readonly isLate?: boolean;
  readonly needsLag?: boolean;
}

/** The key is legal unless it is refuted or late. Returns undefined if no search finished. */
export async function decideWeakenedKey(
  key: WeakenedKey,
  search: KeySearch,
): Promise<KeyDecision | undefined> {
  const { model, allowed, limits, searchNs } = search;
  const witness = await findWitness(key.operations, model, limits, searchNs);
  if (witness !== undefined && witness !== false && keepsDeadlines(witness, key)) return {};
  // The classification of a refuted key allows the stale reads. It also removes the lost and repeated
  // elements of a collection, for which the general search is too slow.
  const needsSteps = hasFlawedWrites(allowed) && !isCollection(model) && !isNamespaceModel(model);
  if (witness === false && !needsSteps) return { isRefuted: true };
  const hasWindows = key.deadlinesNs.size > 0;
  if (!needsSteps && !hasWindows) return undefined;
  if (witness !== false && hasWindows && (await isExplainedByRollbacks(key, search))) return {};
  const needsLag = key.recorded.some((one) => isRead(one) && mayLag(one, allowed));
  // The recorded results guide the search, which is much faster if it needs no window.
  const whole = { ...key, operations: key.recorded, deadlinesNs: new Map() };
  if (needsSteps && hasWindows && (await searchWithDeadlines(whole, search))) return { needsLag };
  const isInTime = await searchWithDeadlines(key, search);
  const isValid = isInTime === false ? await isExplainedByLateEffects(key, search) : isInTime;
  if (isValid === undefined) return undefined;
  return isValid ? { needsLag } : { isLate: true, isRefuted: witness === false && hasWindows };
}

/**
 * A failed write may take effect after its response, and show only in a comparison. Without deadlines,
 * the fast engines can decide that.
 */
async function isExplainedByLateEffects(
  key: WeakenedKey,
  { model, limits, searchNs }: KeySearch,
): Promise<boolean | undefined> {
  if (key.failed.length === 0 || key.deadlinesNs.size > 0 || !findValueExtractor(model))
    return false;
  const operations = [...key.operations, ...key.failed.map(makeIndeterminate)];
  return (await findWitness(renumberEventPositions(operations), model, limits, searchNs)) && true;
}

function isCollection({ structure }: Model): boolean {
  return structure === 'set' || structure === 'list' || structure === 'queue';
}

/** Whether a key that is late has a legal order if all of its reads may lag. */
export async function isOnlyStale(key: WeakenedKey, search: KeySearch): Promise<boolean> {
  const allowed = { ...search.allowed, stale: [EVERYWHERE] };
  return (await searchWithDeadlines(key, { ...search, allowed })) === true;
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
  key: WeakenedKey,
  { model, allowed, limits, searchNs }: KeySearch,
): Promise<boolean | undefined> {
  const { operations, deadlinesNs } = key;
  const steps = listWeakenedSteps(key, model, allowed);
  const timesNs = [...new Set(deadlinesNs.values())];
  const ends = new Map(timesNs.map((ns) => [ns, findPosition(ns, operations)]));
  const findDeadline = (one: WeakenedStep): number =>
    one.isOptional === true
      ? one.return - 0.1
      : (ends.get(deadlinesNs.get(one.id) ?? NaN) ?? Infinity);
  const positions = [...new Set(steps.map(findDeadline)).add(Infinity)].toSorted((a, b) => a - b);
  const indexes = new Map(positions.map((position, index) => [position, index]));
  const marks = positions.slice(0, -1).map((at, index) => makeMark(index, [at, at], operations));
  const marked = renumberEventPositions<WeakenedStep & { readonly deadline?: number | undefined }>([
    ...steps.map((one) => ({ ...one, deadline: indexes.get(findDeadline(one)) })),
    ...marks,
  ]);
  const byId = new Map(marked.map((one) => [one.id, one]));
  const limited = withDeadlines(
    withReplacedSteps(model, byId),
    ({ id }) => byId.get(id)?.deadline ?? Infinity,
  );
  return (await findWitness(marked, limited, limits, searchNs)) && true;
}

function withReplacedSteps(model: Model, steps: ReadonlyMap<number, WeakenedStep>): Model {
  const findReplaced = ({ id }: Operation): WeakenedStep | undefined => {
    const step = steps.get(id);
    return step?.apply !== undefined || step?.isOptional === true ? step : undefined;
  };
  return {
    ...model,
    malformed: (one) => (findReplaced(one) ? undefined : model.malformed(one)),
    step(state, one, meter) {
      const apply = steps.get(one.id)?.apply;
      return apply ? apply(state, one, meter) : model.step(state, one, meter);
    },
    isReadOnly(one) {
      const step = findReplaced(one);
      return step ? step.isCheck === true : model.isReadOnly(one);
    },
    effectKey: (one) => (findReplaced(one) ? `step ${one.id}` : model.effectKey(one)),
  };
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
  const marks = intervals.map(([fromNs, toNs], index) =>
    makeMark(index, [findPosition(fromNs, recorded), findPosition(toNs, recorded)], recorded),
  );
  const marked = renumberEventPositions([...recorded, ...marks]);
  return Boolean(await findWitness(marked, withRollbacks(model), limits, searchNs));
}

/** Returns the position between the events before this time and the others. */
function findPosition(ns: number, operations: readonly Operation[]): number {
  return (
    operations.reduce(
      (max, one) =>
        Math.max(max, one.returnTime < ns ? one.return : one.invokeTime < ns ? one.invoke : max),
      -1,
    ) + 0.5
  );
}

function makeMark(
  index: number,
  [invoke, end]: readonly [invoke: number, end: number],
  operations: readonly Operation[],
): Operation {
  return {
    id: -1,
    process: -1,
    f: MARK_FUNCTION,
    key: operations[0]?.key,
    input: index,
    output: null,
    outcome: 'ok',
    applied: true,
    invoke,
    return: end,
    invokeTime: 0,
    returnTime: 0,
    node: undefined,
    servedBy: undefined,
  };
}
