import type { ReadColumns } from '../format/column-result.ts';
import type { Json, Operation } from '../history.ts';
import { canonicalJson, isArray } from '../json.ts';
import { processNameOf } from '../process-names.ts';
import { type Columns, Cursor } from '../table.ts';
import type { TransactionHistory } from './history.ts';
import { type TransactionError, TransactionReader } from './reader.ts';

interface Placed {
  /** Its position in the order of events. */
  readonly at: number;
  readonly type: string;
  readonly process: number;
  readonly value: Json;
}

/** The transactions of a history that `openColumns` has read, whatever its format was. */
export function transactionsOf({
  columns,
  lines,
}: Pick<ReadColumns, 'columns' | 'lines'>): TransactionHistory | TransactionError {
  const refused = columns.refused === undefined ? [] : eventsOf(columns.refused, 'fail');
  const events = [...eventsOf(columns, 'info'), ...refused].toSorted((a, b) => a.at - b.at);
  // The reader gets one event per line. This turns its lines into those of the file.
  const lineOf = (line: number): number => {
    const at = events[line - 1]?.at ?? 0;
    return lines?.[at] ?? at + 1;
  };
  const reader = new TransactionReader();
  const encoder = new TextEncoder();
  for (const { type, process, value } of events) {
    const text = `{"type":"${type}","process":${process},"value":${canonicalJson(value)}}\n`;
    const error = reader.push(encoder.encode(text));
    if (error !== undefined) return { ...error, line: lineOf(error.line) };
  }
  const read = reader.finish();
  if (!read.ok) return { ...read.error, line: lineOf(read.error.line) };
  const { history } = read;
  const nameOfProcess = (its: number): string => {
    const number = history.nameOfProcess(its);
    return processNameOf(columns, Number(number))?.replace(/^process /, '') ?? number;
  };
  return { ...history, line: history.line.map(lineOf), nameOfProcess };
}

/** @param otherwise - how the operations ended that did not complete */
function* eventsOf(columns: Columns, otherwise: 'info' | 'fail'): Generator<Placed> {
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size; row++) {
    const { applied, input, invoke, key, outcome, output, process, return: end } = cursor.at(row);
    yield { at: invoke, type: 'invoke', process, value: within(key, input) };
    yield outcome === 'ok'
      ? { at: end, type: applied ? 'ok' : 'fail', process, value: within(key, output) }
      : { at: invoke, type: otherwise, process, value: null };
  }
}

/** Events with different keys belong to different databases, each with keys of its own. */
function within(key: Operation['key'], value: Json): Json {
  if (key === undefined || !isArray(value)) return value;
  return value.map((part) =>
    isArray(part) && part.length > 1 ? part.with(1, [key, part[1] ?? null]) : part,
  );
}
