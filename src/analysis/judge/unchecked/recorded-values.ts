import { type Columns, type Json, NEVER } from '../../../../checker/linearizability.ts';
import {
  DenseIdMap,
  isQuery,
  isReadStep,
  isTxnStepList,
  listWrittenValues,
  NULL_VALUE_ID,
  WRITE_FUNCTIONS,
} from '../../../../checker/internal.ts';
import type { HistoryWithModel } from '../choose-model.ts';
import type { LoadedTransactions } from '../isolation/load.ts';

/** The results of these models are the responses of a protocol. */
const MODELS_WITH_RESPONSES = ['etcd', 'kubernetes', 'echo'];

/** The values of a history, decoded only as far as they are suspect. */
export interface RecordedValues {
  /** The values that operations read or expected, except for most of those that were written. */
  readonly read: readonly Json[];
  /** The results of the other operations. */
  readonly responses: readonly Json[];
  /** Includes the values of failed writes. */
  readonly listWritten: () => readonly Json[];
}

/** Returns no values for a custom model, which gives its results a meaning of its own. */
export function listOperationValues({
  history: { columns },
  model,
}: HistoryWithModel): RecordedValues {
  const [read, responses]: [Json[], Json[]] = [[], []];
  const listWritten = (): readonly Json[] =>
    [columns, columns.refused].flatMap((part) => (part ? listArguments(part) : []));
  if (model.words === undefined || MODELS_WITH_RESPONSES.includes(model.name))
    return { read, responses, listWritten };
  const { size, functions, f, input, output, values } = columns;
  const readsCollection = model.structure === 'set' || model.structure === 'list';
  const written = new Int32Array(size).fill(NULL_VALUE_ID);
  const [ofReads, ofOthers] = [written.slice(), new Set<number>()];
  const casIndex = functions.indexOf('cas');
  const writes = functions.map((name) => WRITE_FUNCTIONS.includes(name));
  const queries = functions.map(isQuery);
  for (let row = 0; row < size; row++) {
    const index = f[row] as number;
    const argument = input[row] as number;
    const result = output[row] as number;
    if (index === casIndex) {
      const pair = values.elements(argument);
      ofReads[row] = pair?.[0] ?? NULL_VALUE_ID;
      written[row] = pair?.[1] ?? NULL_VALUE_ID;
    } else if (writes[index] === true) written[row] = argument;
    if (result === argument || columns.return[row] === NEVER) continue;
    if (queries[index] !== true) ofOthers.add(result);
    else if (!readsCollection) ofReads[row] = result;
  }
  for (const id of findUnwrittenIds(ofReads, written))
    if (id !== NULL_VALUE_ID) read.push(values.value(id));
  for (const id of ofOthers) {
    const result = values.value(id);
    if (!isTxnStepList(result)) responses.push(result);
    else for (const step of result) if (isReadStep(step)) read.push(step[2] ?? null);
  }
  return { read, responses, listWritten };
}

function findUnwrittenIds(read: ArrayLike<number>, written: ArrayLike<number>): Set<number> {
  const [known, unwritten] = [new DenseIdMap([written]), new Set<number>()];
  for (let i = 0; i < written.length; i++) known.getOrAssignNumber(written[i] as number);
  for (let i = 0; i < read.length; i++)
    if (known.get(read[i] as number) < 0) unwritten.add(read[i] as number);
  return unwritten;
}

function listArguments({ size, functions, f, input, values }: Columns): readonly Json[] {
  return Array.from({ length: size }, (_, row) =>
    listWrittenValues(functions[f[row] as number], values.value(input[row] as number)),
  ).flat();
}

/** Returns no values for lists, because the readers reject a read that is no list. */
export function listTransactionValues({ read: { history } }: LoadedTransactions): RecordedValues {
  const { values, appended, versions, hasRegisters = false } = history;
  const written = hasRegisters ? appended : [];
  const ids = hasRegisters ? [...versions].flatMap((one) => one.values) : [];
  const decode = (all: Iterable<number>): readonly Json[] =>
    Array.from(all, (id) => values.value(id));
  const unwritten = findUnwrittenIds(ids, written);
  return { read: decode(unwritten), responses: [], listWritten: () => decode(new Set(written)) };
}
