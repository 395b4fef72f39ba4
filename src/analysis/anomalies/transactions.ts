import {
  type Columns,
  Cursor,
  type IsolationResult,
  judgeIsolation,
  type Operation,
  type ReportedAnomaly,
  Table,
  transactionsOf,
} from '../../../checker/index.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { defined } from '../../lib/assert.ts';
import { formatAnomaly, forbiddenAnomalies } from '../../results/run-isolation.ts';
import type { ConditionTimeline, ViolationTiming } from './conditions.ts';
import { tallyIsolationAnomaly } from './diagnosis/from-verdict.ts';
import type { PatternMatcher } from './diagnosis/patterns.ts';
import {
  addTallies,
  type DiagnosisTally,
  type TallyContext,
  tallyViolations,
} from './diagnosis/tally.ts';
import type { SearchLimits } from './relaxation.ts';
import {
  type FinalRounds,
  findLostWritesInAnyRound,
  type LostWrite,
} from './transaction-losses.ts';
import {
  findMissedWrites,
  type TransactionMiss,
  type TransactionWrite,
} from './transaction-misses.ts';
import {
  findMissOfSurvivor,
  findPossibleRollbacks,
  listVersions,
} from './transaction-rollbacks.ts';
import { isCoveredByExcuseOfAny, type ViolationGroup } from './violation.ts';

/** Maps the anomaly names of Adya and Elle to Gong's anomaly kinds. */
const KIND_BY_ANOMALY_NAME: ReadonlyMap<string, AnomalyKind> = new Map([
  ['unwritten-element', 'value-never-written'],
  ['unwritten-balance', 'value-never-written'],
  ['duplicate-elements', 'duplicate'],
  ['G1a', 'failed-write-visible'],
  ['dirty-update', 'failed-write-visible'],
  ['G1b', 'dirty-read'],
  ['G1c', 'dirty-read'],
  ['lost-update', 'lost-update'],
  ['G-single', 'read-skew'],
  ['non-monotonic-read', 'read-skew'],
  ['non-monotonic-read-process', 'read-skew'],
  ['fractured-read', 'read-skew'],
  ['wrong-total', 'read-skew'],
  ['G-nonadjacent', 'long-fork'],
  ['G2-item', 'write-skew'],
  // These cycles exist only because a transaction missed one that had completed before it began.
  ...['G-single', 'G-nonadjacent', 'G2-item'].flatMap((cycle): [string, AnomalyKind][] => [
    [`${cycle}-process`, 'stale-or-lost'],
    [`${cycle}-realtime`, 'stale-or-lost'],
  ]),
]);

/** The anomaly kinds that a lost transaction cannot cause. */
const KINDS_UNRELATED_TO_LOST_WRITES: ReadonlySet<AnomalyKind> = new Set([
  'value-never-written',
  'duplicate',
  'failed-write-visible',
]);

export function kindOfIsolationAnomaly({ name }: Pick<ReportedAnomaly, 'name'>): AnomalyKind {
  return KIND_BY_ANOMALY_NAME.get(name) ?? 'other';
}

/** Returns the anomalies that violate the run's level. All cycles of one name count once. */
export function listIsolationViolations(
  result: IsolationResult,
  matcher?: PatternMatcher,
  conditions?: ConditionTimeline,
): readonly ViolationGroup[] {
  // The other anomalies may rest on an order of versions that transactions outside them show.
  const findTiming = (anomaly: ReportedAnomaly): ViolationTiming | undefined => {
    if (kindOfIsolationAnomaly(anomaly) !== 'stale-or-lost') return undefined;
    const cycle = (anomaly.lines ?? []).map((line) => matcher?.findOperation(line - 1));
    return cycle.every((one) => one !== undefined) ? conditions?.findTiming(cycle) : undefined;
  };
  return forbiddenAnomalies(result).map((anomaly) => ({
    kind: kindOfIsolationAnomaly(anomaly),
    key: null,
    f: 'txn',
    count: anomaly.count ?? 1,
    explanation: formatAnomaly(anomaly),
    ...findTiming(anomaly),
    tallies: matcher === undefined ? [] : [tallyIsolationAnomaly(anomaly, matcher)],
  }));
}

interface FinalReadOptions extends FinalRounds {
  readonly matcher?: PatternMatcher;
  readonly conditions?: ConditionTimeline;
}

/** Like `listIsolationViolations`, but also finds lost and missed writes. */
export function classifyWithLostWrites(
  result: IsolationResult,
  columns: Columns,
  options: FinalReadOptions,
  limits: SearchLimits,
): readonly ViolationGroup[] {
  const found = separateLostWrites(result, columns, options, limits);
  return addUncoveredMisses(found, result, columns, options);
}

/**
 * A lost write causes cycles of almost every name, so the history is checked again without the lost
 * transactions and their readers.
 */
function separateLostWrites(
  result: IsolationResult,
  columns: Columns,
  options: FinalReadOptions,
  limits: SearchLimits,
): readonly ViolationGroup[] {
  const { matcher, conditions } = options;
  const reported = listIsolationViolations(result, matcher, conditions);
  const { lost, rolledBack, gone } = findLostWritesInAnyRound(columns, options);
  const isAffected = (one: Operation): boolean =>
    lost.length > 0 &&
    [...listVersions(one, 'read'), ...listVersions(one, 'written')].some((each) => gone.has(each));
  const recheck: Recheck = (ids) => {
    const rest = recheckWithout(
      (one) => ids.has(one.id) || isAffected(one),
      columns,
      result,
      limits,
    );
    return rest && listIsolationViolations(rest, matcher, conditions).filter(mayFollowFromLoss);
  };
  const rest = lost.length > 0 ? recheck(new Set()) : undefined;
  const anomalies = rest
    ? [...reported.filter((one) => !mayFollowFromLoss(one)), ...rest]
    : reported;
  return [
    ...(lost.length > 0 ? groupLostWrites(lost, options) : listRollbacks(rolledBack, reported)),
    ...markEffectsOfRollbacks(anomalies, columns, options, recheck),
  ];
}

/** Returns the anomalies that remain without the lost transactions and those in `ids`. */
type Recheck = (ids: ReadonlySet<number>) => readonly ViolationGroup[] | undefined;

function mayFollowFromLoss({ kind }: ViolationGroup): boolean {
  return !KINDS_UNRELATED_TO_LOST_WRITES.has(kind);
}

/** Extends the excuse for lost writes to the anomalies that an unproven loss explains. */
function markEffectsOfRollbacks(
  anomalies: readonly ViolationGroup[],
  columns: Columns,
  { matcher, conditions, finalReadsNs }: FinalReadOptions,
  recheck: Recheck,
): readonly ViolationGroup[] {
  if (!matcher || !conditions || !anomalies.some(mayFollowFromLoss)) return anomalies;
  const { ids, timing } = findPossibleRollbacks(columns, { matcher, conditions, finalReadsNs });
  const rest = ids.size > 0 ? recheck(ids) : undefined;
  if (rest === undefined) return anomalies;
  const mark = (one: ViolationGroup): ViolationGroup =>
    mayFollowFromLoss(one) ? { ...one, ...timing, suspectedKind: 'lost-write' } : one;
  const others = anomalies.filter(({ kind }) => rest.every((one) => one.kind !== kind));
  return [...others.map(mark), ...rest];
}

/** Divides the lost writes by the events that can explain them. */
function groupLostWrites(
  lost: readonly LostWrite[],
  { matcher, conditions }: FinalReadOptions,
): readonly ViolationGroup[] {
  const findTiming = ({ id, finalRead }: LostWrite): ViolationTiming | undefined => {
    const span = [id, finalRead].map((one) => matcher?.findOperation(one));
    return span.every((one) => one !== undefined) ? conditions?.findTiming(span) : undefined;
  };
  const groups = Map.groupBy(lost, (write) => JSON.stringify(findTiming(write)));
  return Array.from(groups.values(), (writes) => {
    const first = defined(writes[0], 'a group is empty');
    const explanation =
      `the final reads of ${first.key} miss ${first.value}, ` +
      `which a committed transaction wrote (line ${first.id + 1})`;
    return {
      kind: 'lost-write',
      key: null,
      f: 'txn',
      count: writes.length,
      explanation,
      ...findTiming(first),
      tallies: matcher === undefined ? [] : tallyLostWrites(writes, explanation, matcher),
    };
  });
}

/**
 * The violations describe one example each. This function adds the missed writes to which an excuse
 * for those examples may not apply: those of another time, and one that evidently was not lost.
 */
function addUncoveredMisses(
  found: readonly ViolationGroup[],
  { isolation }: IsolationResult,
  columns: Columns,
  { matcher, conditions, finalReadsNs, hasWeakReads }: FinalReadOptions,
): readonly ViolationGroup[] {
  const kind = 'stale-or-lost';
  const hasMisses = found.some(
    (one) => one.kind === kind || (one.suspectedKind ?? one.kind) === 'lost-write',
  );
  if (!hasMisses || matcher === undefined || conditions === undefined) return found;
  const violations = [...found];
  const add = ({ reader, newest: write }: TransactionMiss, isLossRefuted: boolean): void => {
    const [missed, observer] = [write.id, reader].map((id) => matcher.findOperation(id));
    if (missed === undefined || observer === undefined) return;
    const timing = conditions.findTiming([missed, observer]);
    if (!isLossRefuted && isCoveredByExcuseOfAny(violations, kind, timing)) return;
    const explanation =
      `a read of ${write.key} (line ${reader + 1}) misses ${write.value}, ` +
      `which a committed transaction wrote (line ${write.id + 1})`;
    const context = makeTallyContext(write, explanation, matcher);
    const tallies = tallyViolations({ kind, observer, missed }, 1, context);
    violations.push({
      kind,
      key: null,
      f: 'txn',
      count: 1,
      explanation,
      ...timing,
      isLossRefuted,
      tallies,
    });
  };
  const misses = [...findMissedWrites(columns, isolation)];
  // A lagging replica may still return a write that is lost.
  const stale =
    !hasWeakReads && findMissOfSurvivor(columns, misses, { matcher, conditions, finalReadsNs });
  if (stale) add(stale, true);
  for (const miss of misses) add(miss, false);
  return violations;
}

function makeTallyContext(
  { id, key, value }: TransactionWrite,
  explanation: string,
  matcher: PatternMatcher,
): TallyContext {
  const describe = (one: Operation): string =>
    one.id === id ? `write of ${value} to ${key}` : `read of ${key}`;
  return { matcher, key: null, describe, explain: () => explanation };
}

/** Names the rollbacks that would otherwise appear only as transactions that missed a write. */
function listRollbacks(
  writes: readonly TransactionWrite[],
  reported: readonly ViolationGroup[],
): readonly ViolationGroup[] {
  const [first] = writes;
  if (first === undefined || !reported.some(({ kind }) => kind === 'stale-or-lost')) return [];
  const explanation =
    `the final reads of ${first.key} miss ${first.value}, ` +
    `which an unacknowledged transaction wrote (line ${first.id + 1}) and an earlier read returned`;
  return [
    { kind: 'dirty-read', key: null, f: 'txn', count: writes.length, explanation, tallies: [] },
  ];
}

function tallyLostWrites(
  lost: readonly LostWrite[],
  explanation: string,
  matcher: PatternMatcher,
): readonly DiagnosisTally[] {
  const tallies = lost.flatMap((each) => {
    const [write, observer, seen] = [each.id, each.finalRead, each.seenBy].map((one) =>
      matcher.findOperation(one),
    );
    if (write === undefined || observer === undefined) return [];
    const context = makeTallyContext(each, explanation, matcher);
    return tallyViolations(
      { kind: 'lost-write', observer, lost: [write], seenBy: seen },
      1,
      context,
    );
  });
  return addTallies([], tallies);
}

/**
 * Rechecks the history with an unknown outcome for every affected transaction. Returns undefined if
 * the check did not finish.
 */
function recheckWithout(
  isAffected: (transaction: Operation) => boolean,
  columns: Columns,
  { isolation }: IsolationResult,
  { now, leftNs, memoryBytesMax }: SearchLimits,
): IsolationResult | undefined {
  const deadlineNs = now() + leftNs;
  const cursor = new Cursor(columns);
  const rows = Array.from({ length: columns.size }, (_, row) => row);
  const weakened = new Table(columns).select(rows, (row) => isAffected(cursor.at(row))).columns;
  const read = transactionsOf({ columns: weakened, lines: undefined });
  if ('message' in read) return undefined;
  const isOver = (): boolean => now() > deadlineNs;
  const rest = judgeIsolation(read, isolation, { isOver, memoryBytesMax });
  return 'message' in rest || rest.valid === 'unknown' ? undefined : rest;
}
