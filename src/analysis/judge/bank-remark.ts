import { Cursor, NEVER, type Columns, type Model } from '../../../checker/linearizability.ts';

/**
 * Returns a note with the bank's total balance, which without `--total` is taken from the first
 * read and which only the user can confirm. Undefined for other models, or if no read completed.
 */
export function remarkOnTotal(columns: Columns, { structure }: Model): string | undefined {
  if (structure !== 'bank') return undefined;
  const cursor = new Cursor(columns);
  const read = columns.functions.indexOf('read');
  let first: number | undefined;
  for (let row = 0; row < columns.size; row++) {
    const end = columns.return[row] as number;
    if (columns.f[row] !== read || end === NEVER) continue;
    if (first === undefined || end < (columns.return[first] as number)) first = row;
  }
  if (first === undefined) return undefined;
  const { output, key } = cursor.at(first);
  const balances = typeof output === 'object' && output !== null ? Object.values(output) : [output];
  const sum = balances.reduce<number>(
    (all, each) => all + Number(Array.isArray(each) ? each[1] : each),
    0,
  );
  const where = key === undefined ? '' : ` of ${key.slice(0, 80)}`;
  return (
    `the total balance is taken from the first read${where} (${sum}); pass --total to set the ` + 'expected total'
  );
}
