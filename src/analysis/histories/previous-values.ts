import type { ReadColumns } from '../../../checker/index.ts';
import { NEVER, type Columns } from '../../../checker/linearizability.ts';
import { OVERWRITE_FUNCTIONS } from '../../../checker/internal.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * A write that returns the value that it replaced equals a successful compare-and-set of that value.
 * Rewrites the completed writes accordingly, in place.
 *
 * @throws UserError GONG-E634 if the file seems to have no results of writes
 */
export function withWritesAsSwaps(
  path: string,
  { columns, fields }: Pick<ReadColumns, 'columns' | 'fields'>,
): Columns {
  const { size, f, input, output, values } = columns;
  const isWrite = columns.functions.map((name) => OVERWRITE_FUNCTIONS.includes(name));
  if (!isWrite.includes(true)) return columns;
  const functions = [...new Set([...columns.functions, 'cas'])];
  const cas = functions.indexOf('cas');
  let [writes, echoes] = [0, 0];
  for (let row = 0; row < size; row++) {
    if (isWrite[f[row] as number] !== true || columns.return[row] === NEVER) continue;
    writes++;
    if (output[row] === input[row]) echoes++;
    const pair = values.id([
      values.value(output[row] as number),
      values.value(input[row] as number),
    ]);
    [f[row], input[row], output[row]] = [cas, pair, pair];
  }
  const hasResults = OVERWRITE_FUNCTIONS.some((name) => fields?.writesWithOutput?.has(name));
  if (writes > 0 && echoes === writes && !hasResults)
    throw usageError({
      code: 'GONG-E634',
      what: `${path} does not record the values that its writes replaced`,
      why: '--write-results previous needs them, but every write has only its own value',
      fix: 'to name their field, pass --mapping FILE with {"fields":{"output":"NAME"}}; or omit --write-results',
    });
  return { ...columns, functions };
}
