import {
  type Columns,
  columnsOf,
  type Operation,
  pickColumns,
  rowsByKey,
  Table,
} from '../../../checker/index.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { toDiagnosedOperation } from '../anomalies/diagnosis/tally.ts';
import { isRead } from '../anomalies/relaxation.ts';
import { listOperations } from '../eventual/history.ts';
import type { AnalysisBudget } from '../judge/analysis-budget.ts';
import type { HistoryWithModel } from '../judge/choose-model.ts';
import { judgeHistoryWithModel } from '../judge/judge.ts';
import { decideWeakenedKey, findLateObserver, isOnlyStale } from './decide-key.ts';
import {
  BUDGET_ENDED,
  isSameScope,
  type LateObserver,
  type RecheckRequest,
  type RecheckResult,
} from './recheck.ts';
import { addReadsBehindDurableWrites, type WeakenedKey, weakenKey } from './weakened-key.ts';
import { isNamespaceModel, weakenNamespace } from './weakened-namespace.ts';
import { mayLag } from './weakened-steps.ts';
import { type AllowedFlaws, hasFlawedWrites, mayHaveTakenEffect } from './weakening.ts';

/** Each round gives the undecided keys more time, so that a hard key cannot hide an easy violation. */
const SEARCH_NS_BY_ROUND = [50, 400, 3_000, 20_000, 200_000].map((ms) => ms * MILLISECOND);
const EXPLANATION_NS = 500 * MILLISECOND;

export async function recheckKeys(
  modelled: HistoryWithModel,
  request: RecheckRequest,
  limits: AnalysisBudget,
): Promise<RecheckResult> {
  const [{ model, history }, { allowed }] = [modelled, request];
  const open = new Set(
    listWeakenedKeys(modelled, request).map((key) =>
      isNamespaceModel(model)
        ? weakenNamespace(key, allowed)
        : addReadsBehindDurableWrites(key, model, request.weakening, allowed),
    ),
  );
  const refuted: (readonly Operation[])[] = [];
  const late: LateObserver[] = [];
  let needsLag = false;
  for (const searchNs of SEARCH_NS_BY_ROUND) {
    // Optional steps make some keys too hard to refute, and one violation is enough.
    if (late.length > 0 && hasFlawedWrites(allowed) && searchNs > EXPLANATION_NS) break;
    const search = { model, windows: request.weakening.windows, allowed, limits, searchNs };
    for (const key of open) {
      // The evidence of the refuted keys needs the rest of the time.
      if (
        limits.leftNs < (refuted.length > 0 ? 3 * searchNs : 1) ||
        limits.signal?.aborted === true
      )
        break;
      const decision = await decideWeakenedKey(key, search);
      if (decision === undefined) continue;
      open.delete(key);
      needsLag ||= decision.needsLag === true;
      if (decision.isRefuted === true) refuted.push(key.operations);
      const one = decision.isLate === true ? await findLateObserver(key, search) : undefined;
      if (one === undefined) continue;
      const operation = toDiagnosedOperation(one, model.describe(one));
      const isFreshRead = isRead(one) && !mayLag(one, allowed);
      late.push({
        key: one.key ?? null,
        f: one.f,
        isFreshRead,
        isOnlyStale: hasFlawedWrites(allowed) && (await isOnlyStale(key, search)),
        operation,
      });
    }
  }
  if (refuted.length === 0)
    return { late, needsLag, undecided: open.size > 0 ? BUDGET_ENDED : undefined };
  const operations = refuted.flat().toSorted((a, b) => a.invoke - b.invoke);
  const columns = columnsOf(operations, listOperations(history.columns.refused));
  const { leftNs: budgetNs, memoryBytesMax, signal } = limits;
  const { verdict } = await judgeHistoryWithModel(
    { ...modelled, history: { ...history, columns } },
    {
      budgetNs,
      memoryBytesMax,
      signal,
      readNs: 0,
      isHinting: false,
      explainNs: EXPLANATION_NS,
      threads: { threads: 0 },
    },
  );
  const isDecided = open.size === 0 && verdict.keys.invalid === refuted.length;
  return { verdict, operations, late, needsLag, undecided: isDecided ? undefined : BUDGET_ENDED };
}

function* listWeakenedKeys(
  { history: { columns }, model }: HistoryWithModel,
  { weakening, allowed, scopes, namedKeys }: RecheckRequest,
): Generator<WeakenedKey> {
  const { windows, cutNs } = weakening;
  // A shorter prefix has already covered the operations before the latest window.
  const fromNs = cutNs === Infinity ? -Infinity : Math.max(...windows.map(({ endNs }) => endNs));
  const isNew = (row: number): boolean =>
    (columns.invokeTime[row] ?? 0) >= fromNs && (columns.returnTime[row] ?? 0) < cutNs;
  const failed = Map.groupBy(listFailedAttempts(columns, allowed), ({ key = null }) => key);
  for (const rows of rowsByKey(columns)) {
    const key = columns.keys[columns.key[rows[0] ?? 0] ?? -1] ?? null;
    if (rows.some(isNew) && scopes.some((scope) => isSameScope(scope, { key }, namedKeys)))
      yield weakenKey(
        new Table(pickColumns(columns, rows)).operations(),
        failed.get(key) ?? [],
        model,
        weakening,
      );
  }
}

/** The history keeps no completion of a failed operation, but it precedes the next invocation of its process. */
function listFailedAttempts(columns: Columns, allowed: AllowedFlaws): readonly Operation[] {
  if (allowed.appliedDespiteFailure.length === 0) return [];
  const failed = listOperations(columns.refused);
  const all = [...listOperations(columns), ...failed].toSorted((a, b) => a.invoke - b.invoke);
  const successors = new Map<Operation, Operation | undefined>();
  for (const own of Map.groupBy(all, ({ process }) => process).values())
    for (const [i, one] of own.entries()) successors.set(one, own[i + 1]);
  return failed
    .filter((one) => mayHaveTakenEffect(one, allowed))
    .map((one) => ({ ...one, return: (successors.get(one)?.invoke ?? Infinity) - 0.2 }));
}
