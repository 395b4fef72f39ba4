import { createHtmlElement } from './dom.ts';

/** Turns each column header into a button that sorts the rows, by `data-sort` or else by text. */
export function makeTableSortable(table: HTMLTableElement): void {
  const headers = [...(table.tHead?.rows[0]?.cells ?? [])];
  const [body] = table.tBodies;
  for (const [column, header] of headers.entries()) {
    const button = createHtmlElement('button', { type: 'button' }, ...header.childNodes);
    header.append(button);
    button.addEventListener('click', () => {
      const sign = header.ariaSort === 'ascending' ? -1 : 1;
      for (const other of headers) other.ariaSort = null;
      header.ariaSort = sign > 0 ? 'ascending' : 'descending';
      body?.append(
        ...[...body.rows].toSorted((a, b) => compareCells(a.cells[column], b.cells[column], sign)),
      );
    });
  }
}

/** Cells without a number come after those with one, in both directions. */
function compareCells(
  a: HTMLElement | undefined,
  b: HTMLElement | undefined,
  sign: number,
): number {
  const [first, second] = [a?.dataset['sort'], b?.dataset['sort']];
  if (first !== undefined && second !== undefined) return sign * (Number(first) - Number(second));
  if (first !== second) return first === undefined ? 1 : -1;
  return sign * (a?.textContent ?? '').localeCompare(b?.textContent ?? '', 'en', { numeric: true });
}
