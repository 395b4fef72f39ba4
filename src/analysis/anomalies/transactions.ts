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
import { findMissedWrites, listVersions, type TransactionWrite } from './transaction-misses.ts';
import type { ViolationGroup } from './violation.ts';

/** Maps the anomaly names of Adya and Elle to Gong's anomaly kinds. */
const KIND_BY_ANOMALY_NAME: ReadonlyMap<string, AnomalyKind> = new Map([
  ['unwritten-element', 'value-never-written'],
  ['unwritten-balance', 'value-never-written'],
  ['duplicate-elements', 'duplicate'],
  ['G1a', 'failed-write-visible'],
  ['dirty-update', 'failed-write-visible'],
  ['G1b', 'dirty-read'],
  ['G1c', 'dirty-read'],
  ['lost-write', 'lost-write'],
  ['lost-update', 'lost-update'],
  ['G-single', 'read-skew'],
  ['non-monotonic-read', 'read-skew'],
  ['non-monotonic-read-process', 'read-skew'],
  ['fractured-read', 'read-skew'],
  ['wrong-total', 'read-skew'],
  ['G-nonadjacent', 'long-fork'],
  ['G2-item', 'write-skew'],
  // These anomalies exist only because a transaction missed one that had completed before it began.
  ...['G-single', 'G-nonadjacent', 'G2-item', 'stale-read'].flatMap(
    (cycle): [string, AnomalyKind][] => [
      [`${cycle}-process`, 'stale-or-lost'],
      [`${cycle}-realtime`, 'stale-or-lost'],
    ],
  ),
]);

/** The anomaly kinds that a lost transaction cannot cause. */
const KINDS_UNRELATED_TO_LOST_WRITES: ReadonlySet<AnomalyKind> = new Set([
  'value-never-written',
  'duplicate',
  'failed-write-visible',
]);

/** The anomalies that one transaction shows, whichever other transactions are lost. */
const LOCAL_ANOMALY_NAMES: ReadonlySet<string> = new Set([
  'internal',
  'phantom',
  'G1b',
  'wrong-total',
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
    ...(LOCAL_ANOMALY_NAMES.has(anomaly.name) && { isUnrelatedToLoss: true }),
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
  const [first] = lost;
  if (first === undefined) return [...listRollbacks(rolledBack, reported), ...reported];
  const explanation =
    `the final reads of ${first.key} miss ${first.value}, ` +
    `which a committed transaction wrote (line ${first.id + 1})`;
  const tallies = matcher === undefined ? [] : tallyLostWrites(lost, explanation, matcher);
  const isAffected = (one: Operation): boolean =>
    [...listVersions(one, 'read'), ...listVersions(one, 'written')].some((each) => gone.has(each));
  const rest = recheckWithout(isAffected, columns, result, limits) ?? result;
  return [
    { kind: 'lost-write', key: null, f: 'txn', count: lost.length, explanation, tallies },
    ...reported.filter((one) => !mayFollowFromLoss(one)),
    ...listIsolationViolations(rest, matcher, conditions).filter(
      (one) => mayFollowFromLoss(one) && one.kind !== 'lost-write',
    ),
  ];
}

function mayFollowFromLoss({ kind, isUnrelatedToLoss = false }: ViolationGroup): boolean {
  return !KINDS_UNRELATED_TO_LOST_WRITES.has(kind) && !isUnrelatedToLoss;
}

/**
 * The violations describe one example each. This function adds the missed writes of other times, to
 * which an excuse for stale reads may not apply.
 */
function addUncoveredMisses(
  found: readonly ViolationGroup[],
  { isolation }: IsolationResult,
  columns: Columns,
  { matcher, conditions }: FinalReadOptions,
): readonly ViolationGroup[] {
  const kind = 'stale-or-lost';
  if (found.every((one) => one.kind !== kind) || !matcher || !conditions) return found;
  const violations = [...found];
  for (const { reader, write } of findMissedWrites(columns, isolation)) {
    const [missed, observer] = [write.id, reader].map((id) => matcher.findOperation(id));
    if (missed === undefined || observer === undefined) continue;
    const timing = conditions.findTiming([missed, observer]);
    if (violations.some((one) => one.kind === kind && hasNoOtherCauses(one, timing))) continue;
    const explanation =
      `a read of ${write.key} (line ${reader + 1}) misses ${write.value}, ` +
      `which a committed transaction wrote (line ${write.id + 1})`;
    const context = makeTallyContext(write, explanation, matcher);
    const tallies = tallyViolations({ kind, observer, missed }, 1, context);
    violations.push({ kind, key: null, f: 'txn', count: 1, explanation, ...timing, tallies });
  }
  return violations;
}

/** Whether every event that can explain `known` can also explain a violation with this timing. */
function hasNoOtherCauses(
  known: ViolationTiming,
  { unmetConditions = [], precedingFaults = Infinity }: ViolationTiming,
): boolean {
  return (
    (known.precedingFaults ?? Infinity) <= precedingFaults &&
    unmetConditions.every((condition) => known.unmetConditions?.includes(condition))
  );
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
  { isolation, allow }: IsolationResult,
  { now, leftNs, memoryBytesMax }: SearchLimits,
): IsolationResult | undefined {
  const deadlineNs = now() + leftNs;
  const cursor = new Cursor(columns);
  const rows = Array.from({ length: columns.size }, (_, row) => row);
  const weakened = new Table(columns).select(rows, (row) => isAffected(cursor.at(row))).columns;
  const read = transactionsOf({ columns: weakened, lines: undefined });
  if ('message' in read) return undefined;
  const isOver = (): boolean => now() > deadlineNs;
  const rest = judgeIsolation(read, isolation, { allow, isOver, memoryBytesMax });
  return 'message' in rest || rest.valid === 'unknown' ? undefined : rest;
}
