import {
  type Columns,
  Cursor,
  type IsolationResult,
  type Json,
  judgeIsolation,
  type Operation,
  type ReportedAnomaly,
  Table,
  transactionsOf,
} from '../../../checker/index.ts';
import { canonicalJson, asArrayOrEmpty } from '../../../checker/internal.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { formatAnomaly, forbiddenAnomalies } from '../../results/run-isolation.ts';
import type { ConditionTimeline, ViolationTiming } from './conditions.ts';
import { tallyIsolationAnomaly } from './diagnosis/from-verdict.ts';
import { type FinalReadsInterval, isInvokedIn, listFinalRounds } from './convergence.ts';
import type { PatternMatcher } from './diagnosis/patterns.ts';
import {
  addTallies,
  type DiagnosisTally,
  type TallyContext,
  tallyViolations,
} from './diagnosis/tally.ts';
import type { SearchLimits } from './relaxation.ts';
import {
  findMissedWrites,
  transactionStepsOf,
  type TransactionWrite,
} from './transaction-misses.ts';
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

interface FinalReadOptions extends FinalReadsInterval {
  readonly auditRoundsNs?: readonly number[];
  readonly hasWeakReads: boolean;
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
  return addMissesWithOtherTiming(found, findMissedWrites(columns, result.isolation), options);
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
  const newest = lost.reduce((a, b) => (b.invoke > a.invoke ? b : a));
  const span = [newest.id, newest.finalRead].map((id) => matcher?.findOperation(id));
  const loss: ViolationGroup = {
    kind: 'lost-write',
    key: null,
    f: 'txn',
    count: lost.length,
    explanation,
    ...(span.every((one) => one !== undefined) && conditions?.findTiming(span)),
    tallies: matcher === undefined ? [] : tallyLostWrites(lost, explanation, matcher),
  };
  const rechecked = recheckWithoutLostWrites(gone, columns, result, limits);
  if (rechecked === undefined) return [loss, ...reported];
  const rest = listIsolationViolations(rechecked, matcher, conditions);
  const isIndependent = ({ kind }: ViolationGroup): boolean =>
    KINDS_UNRELATED_TO_LOST_WRITES.has(kind);
  return [loss, ...reported.filter(isIndependent), ...rest.filter((each) => !isIndependent(each))];
}

/**
 * The violations have the timing of one example each. This function adds the reads that missed a
 * write at a time when the excuse for those examples may not apply.
 */
function addMissesWithOtherTiming(
  found: readonly ViolationGroup[],
  misses: ReturnType<typeof findMissedWrites>,
  { matcher, conditions }: FinalReadOptions,
): readonly ViolationGroup[] {
  const kind = 'stale-or-lost';
  const hasMisses = found.some((one) => one.kind === kind || one.kind === 'lost-write');
  if (!hasMisses || matcher === undefined || conditions === undefined) return found;
  const violations = [...found];
  for (const [reader, write] of misses) {
    const [missed, observer] = [write.id, reader].map((id) => matcher.findOperation(id));
    if (missed === undefined || observer === undefined) continue;
    const timing = conditions.findTiming([missed, observer]);
    if (isCoveredByExcuseOfAny(violations, kind, timing)) continue;
    const explanation =
      `a read of ${write.key} (line ${reader + 1}) misses ${write.value}, ` +
      `which a committed transaction wrote (line ${write.id + 1})`;
    const context = makeTallyContext(write, explanation, matcher);
    const tallies = tallyViolations({ kind, observer, missed }, 1, context);
    violations.push({ kind, key: null, f: 'txn', count: 1, explanation, ...timing, tallies });
  }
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

/** The ids of a final read that misses the write, and of the last read that returned it. */
interface LostWrite extends TransactionWrite {
  readonly finalRead: number;
  readonly seenBy: number | undefined;
}

function toCanonicalValues(value: Json | undefined = null): readonly string[] {
  if (value === null) return [];
  return Array.isArray(value) ? asArrayOrEmpty(value).map(canonicalJson) : [canonicalJson(value)];
}

/** A write is lost if one round of an audit misses it, even if another round returns it. */
function findLostWritesInAnyRound(
  columns: Columns,
  options: FinalReadOptions,
): ReturnType<typeof findLostWrites> {
  const rounds = listFinalRounds(options.finalReadsNs, options.auditRoundsNs);
  for (const round of rounds.length > 1 ? rounds : []) {
    const found = findLostWrites(columns, { ...options, ...round });
    if (found.lost.length > 0) return found;
  }
  return findLostWrites(columns, options);
}

/** Returns the lost acknowledged writes, and `KEY VALUE` for every write that did not survive. */
function findLostWrites(
  columns: Columns,
  options: FinalReadOptions,
): {
  readonly lost: readonly LostWrite[];
  /** The unacknowledged writes that were read and did not survive. */
  readonly rolledBack: readonly TransactionWrite[];
  readonly gone: ReadonlySet<string>;
} {
  const writes: TransactionWrite[] = [];
  const finals = new Map<
    string,
    { id: number; nodes: Set<string | undefined>; values: Set<string> }
  >();
  const lastReads = new Map<string, number>();
  let hasLists = false;
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size; row++) {
    const { id, invoke, return: end, node, outcome, invokeTime } = cursor.at(row);
    for (const [stepType, name = null, value = null] of transactionStepsOf(cursor)) {
      const key = canonicalJson(name);
      hasLists ||= stepType === 'append';
      if (stepType !== 'r')
        writes.push({ id, invoke, return: end, key, value: canonicalJson(value) });
      else if (outcome === 'ok' && isInvokedIn(options, { invokeTime })) {
        const final = finals.get(key) ?? { id, nodes: new Set(), values: new Set() };
        final.nodes.add(node);
        for (const each of toCanonicalValues(value)) final.values.add(each);
        finals.set(key, final);
      } else if (outcome === 'ok') {
        // Only the newest element of a list is recorded, so that the pass stays linear.
        lastReads.set(
          `${key} ${canonicalJson(Array.isArray(value) ? (value.at(-1) ?? null) : value)}`,
          id,
        );
      }
    }
  }
  const missing = [...Map.groupBy(writes, ({ key }) => key)].flatMap(([key, keyWrites]) => {
    const final = finals.get(key);
    if (final === undefined) return [];
    const shown = keyWrites.filter(({ value }) => final.values.has(value));
    const others = keyWrites.filter(({ value }) => !final.values.has(value));
    // Final reads of transactions are not repeated, so a single weak read may just be stale.
    const isConclusive = !options.hasWeakReads || final.nodes.size > 1;
    if (hasLists) {
      const newest = shown.reduce((max, { invoke }) => Math.max(max, invoke), -1);
      // A list that contains a later append but not this append cannot be merely stale.
      return others.filter((write) => isConclusive || write.return < newest);
    }
    const appliedBy = shown.reduce((max, write) => Math.max(max, write.return), -1);
    const isKnown = isConclusive && shown.length === final.values.size;
    return isKnown ? others.filter(({ invoke }) => invoke > appliedBy) : [];
  });
  return {
    lost: missing
      .filter((write) => write.return < Infinity)
      .map((write) => ({
        ...write,
        finalRead: finals.get(write.key)?.id ?? -1,
        seenBy: lastReads.get(`${write.key} ${write.value}`),
      })),
    rolledBack: missing.filter(
      (write) => write.return === Infinity && lastReads.has(`${write.key} ${write.value}`),
    ),
    gone: new Set(missing.map(({ key, value }) => `${key} ${value}`)),
  };
}

/**
 * Rechecks the history with an unknown outcome for every transaction that wrote or read a value in
 * `gone`. Returns undefined if the check did not finish.
 */
function recheckWithoutLostWrites(
  gone: ReadonlySet<string>,
  columns: Columns,
  { isolation }: IsolationResult,
  { now, leftNs, memoryBytesMax }: SearchLimits,
): IsolationResult | undefined {
  const deadlineNs = now() + leftNs;
  const cursor = new Cursor(columns);
  const isAffected = (row: number): boolean =>
    transactionStepsOf(cursor.at(row)).some(([, key = null, value]) =>
      toCanonicalValues(value).some((each) => gone.has(`${canonicalJson(key)} ${each}`)),
    );
  const rows = Array.from({ length: columns.size }, (_, row) => row);
  const weakened = new Table(columns).select(rows, isAffected).columns;
  const read = transactionsOf({ columns: weakened, lines: undefined });
  if ('message' in read) return undefined;
  const isOver = (): boolean => now() > deadlineNs;
  const rest = judgeIsolation(read, isolation, { isOver, memoryBytesMax });
  return 'message' in rest || rest.valid === 'unknown' ? undefined : rest;
}
