import type { NotLinearizable } from '../engines/decision.ts';
import type { Slice } from '../engines/run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget, Counterexample, Stuck, WriteShortage, StaleRead } from '../verdict.ts';
import { explainCounterFall } from './counter-fall.ts';
import { findCounterexample } from './counterexample.ts';
import { collectEvidenceBySweep, replaceUnreadable } from './middle/evidence.ts';
import { SMALL_COUNTEREXAMPLE_OPS_MAX } from './minimization.ts';
import { WorkBudget } from './work-budget.ts';
import { sentenceOf } from './explanation.ts';
import { explainViolation, type ExplainedViolation } from './recent/explain-violation.ts';
import { findStaleReads } from './stale-read.ts';
import { locateFirstViolation } from './stuck.ts';
import { buildWriteShortage, explainWriteShortage } from './write-shortage.ts';
import { Phrases } from './phrases.ts';

/** The evidence that the history of an object is not linearizable. */
export interface ViolationEvidence extends ExplainedViolation {
  readonly stuck: Stuck;
  readonly counterexample: Counterexample | undefined;
  readonly writeShortage?: WriteShortage;
  readonly staleReads: readonly StaleRead[];
  readonly sentence: string;
}

/**
 * Collects the evidence for a refuted history, within the remaining budget.
 *
 * @param slices - the number of slices that the refutation took
 */
export function* collectEvidence(
  table: Table,
  model: Model,
  budget: Budget,
  refuted: NotLinearizable,
  slices: number,
): Generator<Slice, ViolationEvidence> {
  const staleReads = findStaleReads(table, model);
  yield 'running';
  const first = staleReads[0]?.read;
  const proof =
    refuted.byRank ?? (first === undefined ? undefined : completionRank(table, first.id));
  // The other searches for evidence use what they know about the operations of built-in models.
  const isSwept = model.isMutated !== undefined && proof === undefined;
  const refutation = { table, model, budget, slices };
  const swept = isSwept ? yield* collectEvidenceBySweep(refutation) : undefined;
  const bounds = { ...refuted, byRank: proof };
  const { tail, ...stuck } =
    swept?.stuck ?? (yield* locateFirstViolation(table, model, budget, bounds));
  const explained = explainViolation(table, model, budget, stuck, tail);
  if (refuted.fall !== undefined) {
    const fall = explainCounterFall(table, refuted.fall, stuck.operation);
    return { stuck, staleReads, ...explained, ...fall };
  }
  // The prefix that ends with this completion has no legal order, so later events are irrelevant.
  const byRank = completionRank(table, stuck.operation.id) ?? table.events.length - 1;
  const effort = WorkBudget.forCounterexample(budget, table.size);
  const stale = staleReads.find(({ read }) => read.id === stuck.operation.id);
  const wanted = model.overwrite?.(stuck.operation)?.requires;
  const known = { ...refuted, byRank, stale, wanted };
  const found = swept?.found ?? (yield* findCounterexample(table, model, known, effort));
  yield 'running';
  const counterexample =
    isSwept || proof !== undefined
      ? found?.counterexample
      : yield* replaceUnreadable(found?.counterexample, stuck, refutation);
  const evidence = { stuck, counterexample, staleReads, ...explained };
  const size = evidence.counterexample?.operations.filter(({ isWeak }) => !isWeak).length;
  const isSmall = size !== undefined && size <= SMALL_COUNTEREXAMPLE_OPS_MAX;
  if (!isSmall && refuted.shortage !== undefined && byRank === refuted.byRank) {
    const writeShortage = buildWriteShortage(table, model, refuted.shortage);
    const sentence = explainWriteShortage(writeShortage, model, new Phrases(table.columns));
    return { ...evidence, writeShortage, sentence };
  }
  // If the order contains the operation with another result, its last state says nothing about it.
  const isInOrder = explained.trace?.order.some((one) => one.operation.id === stuck.operation.id);
  const rejection = isInOrder === true ? explained.explanation?.rejection : stuck.rejection;
  const accused = { ...stuck, rejection: rejection ?? undefined };
  return { ...evidence, sentence: sentenceOf(found?.extended, accused, model, table) };
}

function completionRank(table: Table, id: number): number | undefined {
  const row = table.rowOf(id);
  return row === undefined ? undefined : table.return[row];
}
