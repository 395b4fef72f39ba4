import { type Json, plainTexts } from '../../../../checker/index.ts';
import {
  CRASHED,
  type DecodableTransactionHistory,
  findUnwrittenValues,
} from '../../../../checker/transactions/index.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { AnalysisBudget } from '../analysis-budget.ts';
import type { HistoryFilesAndOptions } from '../analysis.ts';
import { runCooperatively } from './decide.ts';

/**
 * Suggests a flag that would explain reads of values that no transaction wrote.
 *
 * @throws UserError GONG-E391 if a transaction without recorded steps may have written the value
 */
export async function suggestFlagsForUnwritten(
  history: DecodableTransactionHistory,
  { name, reading }: HistoryFilesAndOptions,
  allowance: AnalysisBudget,
): Promise<readonly string[]> {
  const { begin, end, line, outcome, values } = history;
  const silent = outcome.findIndex((its, row) => its === CRASHED && begin[row] === end[row]);
  if (silent >= 0) {
    throw usageError({
      code: 'GONG-E391',
      what: `${history.fileOf?.(silent) ?? name}:${line[silent]}: a transaction has an unknown outcome and no steps`,
      why: 'a read returned a value that no recorded step wrote, and this transaction may have written it',
      fix: 'record the steps of each transaction in its invoke event, or in its info event',
    });
  }
  const twinOf = (id: number): number => values.id(toggleStringForm(values.value(id)));
  const isOver = (): boolean => allowance.findStopReason() !== undefined;
  const unwritten = await runCooperatively(findUnwrittenValues(history, twinOf, isOver), allowance);
  if (unwritten.length === 0) return [];
  if (reading?.values !== 'text' && unwritten.every(({ hasTwin }) => hasTwin)) {
    return ['the unwritten values match written values if 7 and "7" are equal: --values text'];
  }
  if (reading?.firstStates !== undefined || !unwritten.every(({ isLeading }) => isLeading))
    return [];
  const distinct = new Set(unwritten.map(({ value }) => value));
  const [value = 0] = distinct;
  const isOneNumber = distinct.size === 1 && typeof values.value(value) === 'number';
  const state =
    history.hasRegisters === true && isOneNumber ? history.nameOfValue(value) : 'unknown';
  return [
    `keys are assumed to start empty; if the unwritten values are initial values: --initial ${state}`,
  ];
}

/** Converts a number or boolean to its string form, and such a string back. */
function toggleStringForm(value: Json): Json {
  if (typeof value !== 'string') return plainTexts(value);
  if (value === 'true' || value === 'false') return value === 'true';
  return String(Number(value)) === value && Number.isFinite(Number(value)) ? Number(value) : value;
}
