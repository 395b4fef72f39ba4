import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import {
  type Columns,
  MODELS,
  type Operation,
  pickColumns,
  rowsByKey,
  Table,
} from '../../../checker/index.ts';
import { failedRowsOfKey } from '../../../checker/internal.ts';
import type { Allowance } from '../../contracts/allowance.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { readHistory } from '../histories/read.ts';
import { AnalysisBudget, type AnalysisLimits, ReadAbortedError } from '../judge/analysis-budget.ts';
import { UserError } from '../../lib/user-error.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { RunIsolationResult } from '../../results/run-isolation.ts';
import { findViolatingOperations, type JudgeVerdict } from '../../results/verdict.ts';
import { classifyKeyViolations, toUnrelaxedModel } from './classify-key.ts';
import { listFinalRoundsNs, readClusterEvents } from './cluster-events.ts';
import { ConditionTimeline } from './conditions.ts';
import { chooseFinalRound, listFinalRounds } from './convergence.ts';
import { ClusterTimeline } from './diagnosis/cluster-timeline.ts';
import { tallyFromCounterexample } from './diagnosis/from-verdict.ts';
import { PatternMatcher } from './diagnosis/patterns.ts';
import type { Excuse, FaultDescription } from './excuses.ts';
import { type AfterLeaderKillPredicate, makeLeaderKillPredicate } from './leader-kills.ts';
import { isLinearizable, type SearchLimits } from './relaxation.ts';
import { listIsolationViolations, classifyWithLostWrites } from './transactions.ts';
import { KeyViolationCollector, type ViolationGroup } from './violation.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';

export interface ClassifyOptions extends AnalysisLimits {
  /** Whether the target admits that its reads may be stale. A diagnosis must not depend on `--expect`. */
  readonly hasWeakReads: boolean;
  readonly allowance: Allowance<Excuse>;
  /** The file with the model or the invariants, if the user has named one. */
  readonly checkFile?: string | undefined;
  /** See `ConsistencyPromise`. */
  readonly leaderServesReads?: boolean | undefined;
}

export interface RunViolationsAndFaults {
  readonly violations: readonly ViolationGroup[];
  /** The run's faults, for excuses that require a certain fault. Empty if there is no violation. */
  readonly faults: readonly FaultDescription[];
}

/** What the files of a run show about its cluster, for the classification of its violations. */
export interface RunEvidence extends ClassifyOptions {
  readonly history: string;
  /** The operations to classify instead of those in `history`. */
  readonly columns?: Columns | undefined;
  readonly events: readonly ClusterEvent[];
  readonly finalReadsNs: number;
  readonly auditRoundsNs: readonly number[];
  readonly followsLeaderKill: AfterLeaderKillPredicate;
  readonly conditions: ConditionTimeline;
  readonly cluster: ClusterTimeline;
  readonly faults: readonly FaultDescription[];
}

export async function readRunEvidence(
  paths: Pick<RunPaths, 'history' | 'cluster'>,
  options: ClassifyOptions,
): Promise<RunEvidence> {
  const events = await readClusterEvents(paths.cluster);
  const [finalReadsNs = Infinity, ...auditRoundsNs] = listFinalRoundsNs(events);
  const cluster = new ClusterTimeline(events, options.leaderServesReads);
  return {
    ...options,
    history: paths.history,
    events,
    finalReadsNs,
    auditRoundsNs,
    followsLeaderKill: makeLeaderKillPredicate(events),
    conditions: new ConditionTimeline(events, cluster),
    cluster,
    faults: events.filter((event) => event.type === 'inject'),
  };
}

/** Returns undefined if the history is missing or damaged, or if the budget ends. */
async function readColumns(
  run: RunEvidence,
  allowance: AnalysisBudget,
): Promise<Columns | undefined> {
  if (run.columns !== undefined) return run.columns;
  try {
    const { columns } = await readHistory(run.history, {
      onRead: () => allowance.throwIfExhausted(),
    });
    allowance.recordReadTime();
    return columns;
  } catch (error) {
    if (error instanceof ReadAbortedError || error instanceof UserError) return undefined;
    throw error;
  }
}

export async function classifyTransactions(
  result: RunIsolationResult,
  run: RunEvidence,
): Promise<readonly ViolationGroup[]> {
  const [allowance, hasKeyGroups] = [new AnalysisBudget(run), result.by !== 'dependencies'];
  const columns = hasKeyGroups ? undefined : await readColumns(run, allowance);
  const matcher = new PatternMatcher(run.cluster, run.hasWeakReads, columns);
  const { hasWeakReads } = run.allowance;
  const violations = columns
    ? classifyWithLostWrites(result, columns, { ...run, hasWeakReads, matcher }, allowance)
    : // Without the history, a stale read cannot be distinguished from a lost write.
      listIsolationViolations(result, matcher).map((each): ViolationGroup =>
        each.kind === 'stale-or-lost' && !hasKeyGroups ? { ...each, kind: 'other' } : each,
      );
  return completeTallies(violations, [], matcher);
}

export async function classifyKeys(
  verdict: JudgeVerdict,
  run: RunEvidence,
): Promise<readonly ViolationGroup[]> {
  const allowance = new AnalysisBudget(run);
  const columns = await readColumns(run, allowance);
  const matcher = new PatternMatcher(run.cluster, run.hasWeakReads, columns);
  const { hasWeakReads } = run.allowance;
  const violations = columns
    ? await classifyInvalidKeys(columns, verdict, { ...run, hasWeakReads, matcher }, allowance)
    : makeUnclassifiedViolations(verdict, new Set());
  return completeTallies(violations, verdict.failures, matcher, !MODELS.has(verdict.model));
}

function completeTallies(
  violations: readonly ViolationGroup[],
  failures: JudgeVerdict['failures'],
  matcher: PatternMatcher,
  isCustomModel = false,
): readonly ViolationGroup[] {
  const byKey = Map.groupBy(violations, ({ key }) => key);
  return violations.map((group) => {
    const count = group.tallies.reduce((left, tally) => left - tally.count, group.count);
    if (count === 0) return group;
    // On a key with several kinds of violation, the counterexample may show another kind.
    const isShown = group.kind === 'other' || byKey.get(group.key)?.length === 1;
    const failure = isShown ? failures.find(({ key }) => key === group.key) : undefined;
    return {
      ...group,
      tallies: [
        ...group.tallies,
        tallyFromCounterexample(group, count, failure, matcher, isCustomModel),
      ],
    };
  });
}

/** Classifies all invalid keys. The verdict counts them all but lists only the first few. */
export async function classifyInvalidKeys(
  columns: Columns,
  verdict: JudgeVerdict,
  run: {
    readonly hasWeakReads: boolean;
    readonly finalReadsNs: number;
    readonly auditRoundsNs?: readonly number[];
    readonly matcher?: PatternMatcher;
    readonly conditions?: ConditionTimeline;
  },
  limits: SearchLimits,
): Promise<readonly ViolationGroup[]> {
  const model = MODELS.get(verdict.model);
  if (model === undefined) return makeUnclassifiedViolations(verdict, new Set());
  const named = new Set(verdict.failures.map(({ key }) => key));
  const undecided = new Set(verdict.unknown.map(({ key }) => key));
  let unnamed = verdict.keys.invalid - named.size;
  const found = new Map<
    string | null,
    { rows: Int32Array; violations: readonly ViolationGroup[] }
  >();
  const hasTime = async (): Promise<boolean> => {
    await yieldToEventLoop();
    return limits.leftNs > 0 && limits.signal?.aborted !== true;
  };
  const classify = async (key: string | null, rows: Int32Array, options = run): Promise<void> => {
    const failed = findFailedKeyMutations(columns, rows);
    const operations = operationsInRows(columns, rows);
    const rounds = listFinalRounds(run.finalReadsNs, run.auditRoundsNs);
    const evidence = new KeyViolationCollector({
      ...options,
      ...(rounds.length > 1 && chooseFinalRound(operations, rounds, toUnrelaxedModel(model))),
      model: toUnrelaxedModel(model),
      key,
      operations,
      failed,
    });
    await classifyKeyViolations(operations, evidence, limits);
    const violations = evidence.violations.filter(
      ({ kind }) =>
        model.allows === undefined || (kind !== 'stale-read' && kind !== 'stale-or-lost'),
    );
    if (violations.length > 0) found.set(key, { rows, violations });
  };
  for (const rows of rowsByKey(columns)) {
    const key = columns.keys[keyIndexOfRows(columns, rows)] ?? null;
    if (!named.has(key) && (unnamed === 0 || undecided.has(key))) continue;
    if (!(await hasTime())) break;
    if (!named.has(key)) {
      if ((await isLinearizable(operationsInRows(columns, rows), model, limits)) !== false)
        continue;
      unnamed--;
    }
    await classify(key, rows);
  }
  const keysWith = (kind: AnomalyKind): [string | null, { rows: Int32Array }][] =>
    [...found].filter(([, { violations }]) => violations.some((each) => each.kind === kind));
  // In a store that has served stale reads, a read of an older value is no proof of a rollback.
  if (!run.hasWeakReads && keysWith('stale-read').length > 0) {
    for (const [key, { rows }] of keysWith('dirty-read')) {
      if (await hasTime()) await classify(key, rows, { ...run, hasWeakReads: true });
    }
  }
  const violations = [...found.values()].flatMap((each) => each.violations);
  return [...violations, ...makeUnclassifiedViolations(verdict, new Set(found.keys()))];
}

function keyIndexOfRows({ key }: Columns, rows: Int32Array): number {
  return key[rows[0] ?? 0] ?? -1;
}

function operationsInRows(columns: Columns, rows: Int32Array): readonly Operation[] {
  return new Table(pickColumns(columns, rows)).operations();
}

/** Returns the failed mutations of the key that `rows` belong to. */
function findFailedKeyMutations(columns: Columns, rows: Int32Array): readonly Operation[] {
  const { refused } = columns;
  if (refused === undefined) return [];
  return operationsInRows(refused, failedRowsOfKey(refused, keyIndexOfRows(columns, rows)));
}

/** Returns one violation of the kind `other` for each invalid key that is not in `classified`. */
function makeUnclassifiedViolations(
  verdict: JudgeVerdict,
  classified: ReadonlySet<string | null>,
): readonly ViolationGroup[] {
  const isUnclassified = MODELS.has(verdict.model);
  const named = findViolatingOperations(verdict)
    .filter(({ key }) => !classified.has(key))
    .map(({ key, operation: { f }, sentence }): ViolationGroup => {
      return {
        kind: 'other',
        key,
        f,
        count: 1,
        explanation: sentence,
        tallies: [],
        isUnclassified,
      };
    });
  const count = verdict.keys.invalid - classified.size - named.length;
  const explanation = `${count} more keys are not linearizable`;
  return count > 0
    ? [
        ...named,
        { kind: 'other', key: null, f: null, count, explanation, tallies: [], isUnclassified },
      ]
    : named;
}
