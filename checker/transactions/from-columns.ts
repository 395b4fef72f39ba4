import type { ReadColumns } from '../format/column-result.ts';
import { SET_READ_MESSAGE } from '../format/edn/set-reads.ts';
import { formatFieldName } from '../format/fields/usage.ts';
import { NO_SESSION, SessionAssigner } from '../sessions.ts';
import { NO_KEY_OR_NODE, type Columns, NEVER } from '../history/table.ts';
import { NULL_VALUE_ID } from '../history/values.ts';
import { type DecodableTransactionHistory, TransactionHistoryBuilder } from './builder.ts';
import { ABORTED, COMMITTED, CRASHED, NO_PROCESS, type TransactionError } from './history.ts';
import { MICRO_OP_APPEND_INDEX, isRead, MicroOpBuffer } from './step-buffer.ts';
import { findStepMismatch } from './step-mismatch.ts';

/** A reference to an operation, in the columns of either the possible or the failed operations. */
interface OperationRef {
  readonly columns: Columns;
  readonly row: number;
}

/** The reason why a history has no transactions on lists or registers. */
export interface ConversionError extends TransactionError {
  readonly hasLists: boolean;
  /** @internal Whether a completion contradicts its invocation, which no model accepts either. */
  readonly isMismatch?: true;
}

/** Converts a history that `openColumns` has read, in any format, to transactions. */
export function convertColumns(
  read: Pick<ReadColumns, 'columns' | 'lines' | 'shape' | 'fields'> & {
    /** For merged logs: returns the file of the event at a position. */
    readonly fileOf?: (position: number) => string;
  },
): DecodableTransactionHistory | ConversionError {
  const { columns: all, lines, fileOf } = read;
  const { values } = all;
  const sources = listOperationsByInvocation(all);
  const builder = new TransactionHistoryBuilder(values);
  const sessions = new SessionAssigner(all);
  const steps = new MicroOpBuffer();
  const lineOf = (position: number): number => lines?.[position] ?? position + 1;
  builder.hasRegisters = isRegisterWorkload(sources, steps);
  if (builder.hasRegisters === false && read.shape?.setReadLine !== undefined)
    return { line: read.shape.setReadLine, message: SET_READ_MESSAGE, hasLists: true };
  if (read.fields?.conflict !== undefined) {
    const { name, line } = read.fields.conflict;
    const message = `the ignored field ${formatFieldName(name)} looks like an outcome; pass openColumns a mapping that reads or ignores it`;
    return { line, message, hasLists: builder.hasRegisters === false };
  }
  let events = 0;
  for (const source of sources) {
    const { columns, row } = source;
    const end = columns.return[row] as number;
    const outcome = getTransactionOutcome(source, all);
    const session = sessions.assignNextSession(
      columns.process[row] as number,
      columns.invokeTime[row] as number,
      columns.returnTime[row] as number,
    );
    const line = lineOf(invocationPositionOf(source));
    const process = session === NO_SESSION ? NO_PROCESS : session;
    const transaction = builder.addInvocation(invocationPositionOf(source), process, line);
    const malformed = decodeMicroOperations(source, outcome, steps, builder.hasRegisters === true);
    const mismatch =
      malformed === undefined && hasResults(source, outcome)
        ? findStepMismatch(values, columns.input[row] as number, columns.output[row] as number)
        : undefined;
    const message =
      malformed ?? mismatch ?? builder.recordCompletion(transaction, outcome, end, steps);
    if (message !== undefined) {
      const file = fileOf && { file: fileOf(invocationPositionOf(source)) };
      const hasLists = builder.hasRegisters === false;
      const kind = mismatch !== undefined && { isMismatch: true as const };
      return { line: end === NEVER ? line : lineOf(end), message, hasLists, ...kind, ...file };
    }
    events = Math.max(events, invocationPositionOf(source) + 1, end === NEVER ? 0 : end + 1);
  }
  const history = builder.finish(events, (session) =>
    (sessions.names[session] ?? '').replace(/^process /, ''),
  );
  return {
    ...history,
    ...(read.shape?.hasCompletionsOnly === true && { lacksRealTime: true }),
    ...(fileOf && {
      fileOf: createFileNameLookup(sources.map((source) => fileOf(invocationPositionOf(source)))),
    }),
  };
}

function createFileNameLookup(files: readonly string[]): (transaction: number) => string {
  return (transaction) => files[transaction] ?? '';
}

function invocationPositionOf({ columns, row }: OperationRef): number {
  return columns.invoke[row] as number;
}

function getTransactionOutcome({ columns, row }: OperationRef, all: Columns): number {
  // A transaction whose condition did not hold has changed nothing.
  if (columns !== all || columns.applied[row] === 0) return ABORTED;
  return columns.return[row] === NEVER ? CRASHED : COMMITTED;
}

/** Returns all operations, including failed ones, in invocation order. */
function listOperationsByInvocation(all: Columns): readonly OperationRef[] {
  const sources: OperationRef[] = [];
  for (const columns of all.refused === undefined ? [all] : [all, all.refused]) {
    for (let row = 0; row < columns.size; row++) sources.push({ columns, row });
  }
  return sources.sort((a, b) => invocationPositionOf(a) - invocationPositionOf(b));
}

/** Infers the key type from the first write. Reads cannot show it: a register may hold a list. */
function isRegisterWorkload(
  sources: readonly OperationRef[],
  steps: MicroOpBuffer,
): boolean | undefined {
  for (const { columns, row } of sources) {
    for (const id of [columns.output[row], columns.input[row]]) {
      steps.decode(columns.values, id as number, true);
      for (let i = 0; i < steps.used; i += 4) {
        const verb = steps.numbers[i] as number;
        if (!isRead(verb)) return verb !== MICRO_OP_APPEND_INDEX;
      }
    }
  }
  return undefined;
}

function hasResults({ columns, row }: OperationRef, outcome: number): boolean {
  const output = columns.output[row] as number;
  return outcome === COMMITTED && (columns.values.elements(output)?.length ?? 0) > 0;
}

/** Decodes a transaction's operations into `steps`. Returns an error message if it is malformed. */
function decodeMicroOperations(
  source: OperationRef,
  outcome: number,
  steps: MicroOpBuffer,
  hasRegisters: boolean,
): string | undefined {
  const { columns, row } = source;
  const { values } = columns;
  const output = columns.output[row] as number;
  const isRepeated = hasResults(source, outcome);
  const input = columns.input[row] as number;
  const message = steps.decode(values, isRepeated ? output : input, hasRegisters);
  if (message !== undefined) return message;
  if (outcome === COMMITTED && !isRepeated && input === NULL_VALUE_ID) {
    return 'a committed transaction has no list of operations';
  }
  const name =
    columns.key[row] === NO_KEY_OR_NODE ? undefined : columns.keys[columns.key[row] as number];
  for (let i = 0; i < steps.used; i += 4) {
    if (outcome === COMMITTED && !isRepeated && isRead(steps.numbers[i] as number)) {
      return 'a committed transaction lacks the results of its reads';
    }
    // Events with different keys belong to independent databases, each with its own key space.
    if (name !== undefined) {
      steps.numbers[i + 1] = values.id([name, values.value(steps.numbers[i + 1] as number)]);
    }
  }
  return undefined;
}
