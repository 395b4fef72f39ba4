import { allocateSameSizeBuffer } from './by-key.ts';
import type { Json } from './history.ts';
import { isArray } from './json.ts';
import type { Columns } from './table.ts';
import { NULL_VALUE_ID } from './values.ts';

/** Converts every number and boolean in a value to a string: `7` becomes `"7"`. */
export function plainTexts(value: Json): Json {
  if (value === null || typeof value === 'string') return value;
  if (typeof value !== 'object') return String(value);
  if (isArray(value)) return value.map(plainTexts);
  return Object.fromEntries(Object.entries(value).map(([name, its]) => [name, plainTexts(its)]));
}

/** Converts all values to strings, for stores that accept a number but return a string. */
export function withPlainTexts(columns: Columns): Columns {
  const { values } = columns;
  const known = new Map<number, number>();
  const idOf = (id: number): number => {
    const its = known.get(id) ?? values.id(plainTexts(values.value(id)));
    known.set(id, its);
    return its;
  };
  const texts = (ids: Int32Array): Int32Array => {
    const all = new Int32Array(allocateSameSizeBuffer(ids));
    for (let row = 0; row < ids.length; row++) {
      const id = ids[row] as number;
      all[row] = id === NULL_VALUE_ID ? NULL_VALUE_ID : idOf(id);
    }
    return all;
  };
  const both = ({ input, output }: Columns): Pick<Columns, 'input' | 'output'> => ({
    input: texts(input),
    output: texts(output),
  });
  const { refused } = columns;
  return {
    ...columns,
    ...both(columns),
    ...(refused === undefined ? {} : { refused: { ...refused, ...both(refused) } }),
  };
}
