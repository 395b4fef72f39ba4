import { NEVER, type Columns } from '../../../checker/linearizability.ts';
import { OVERWRITE_FUNCTIONS } from '../../../checker/internal.ts';

/**
 * A write that returns the value that it replaced equals a successful compare-and-set of that value.
 * Rewrites the completed writes accordingly, in place.
 */
export function withWritesAsSwaps(columns: Columns): Columns {
  const { size, f, input, output, values } = columns;
  const isWrite = columns.functions.map((name) => OVERWRITE_FUNCTIONS.includes(name));
  if (!isWrite.includes(true)) return columns;
  const functions = [...new Set([...columns.functions, 'cas'])];
  const cas = functions.indexOf('cas');
  for (let row = 0; row < size; row++) {
    if (isWrite[f[row] as number] !== true || columns.return[row] === NEVER) continue;
    const pair = values.id([
      values.value(output[row] as number),
      values.value(input[row] as number),
    ]);
    [f[row], input[row], output[row]] = [cas, pair, pair];
  }
  return { ...columns, functions };
}
