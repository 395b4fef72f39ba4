import type { Json } from '../history/history.ts';
import { asArrayOrEmpty, sameJson } from '../history/json.ts';
import { lowerBoundByJson } from './elements.ts';
import { formatTruncatedValue } from './register.ts';

/*
 * The state of a multi-register is a list of [key, value] cells, sorted by the keys' canonical JSON
 * so that equal contents give equal states. A key that is not listed is absent (null).
 */

export function readCell(cells: readonly Json[], key: Json): Json {
  const found = cells.find((each) => sameJson(cellKey(each), key));
  return found === undefined ? null : cellValue(found);
}

/** Returns a copy with one cell changed. A null value deletes the cell. */
export function writeCell(cells: readonly Json[], key: Json, value: Json): readonly Json[] {
  const at = lowerBoundByJson(cells.map(cellKey), key);
  const found = cells[at];
  const isThere = found !== undefined && sameJson(cellKey(found), key);
  if (value === null) return isThere ? cells.toSpliced(at, 1) : cells;
  return cells.toSpliced(at, isThere ? 1 : 0, [key, value]);
}

/** Formats cells for display, as in `"a" = 1, "b" = 2`. */
export function describeCells(state: Json): string {
  const texts = asArrayOrEmpty(state).map(
    (each) => `${formatTruncatedValue(cellKey(each))} = ${formatTruncatedValue(cellValue(each))}`,
  );
  return texts.length === 0 ? 'all absent' : texts.join(', ');
}

function cellKey(cell: Json): Json {
  return asArrayOrEmpty(cell)[0] ?? null;
}

function cellValue(cell: Json): Json {
  return asArrayOrEmpty(cell)[1] ?? null;
}
