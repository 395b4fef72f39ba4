import {
  detectDecimalSeparator,
  parseNameCell,
  type DecimalSeparator,
  type DetectedDecimalSeparator,
} from './cells.ts';
import { FieldNameResolver, type FieldName } from '../field-names.ts';
import type { Mapping } from '../mapping.ts';
import { RowSplitter, type CsvCell, type CsvRow } from './rows.ts';

/** The separator and header of a CSV file. */
export interface SeparatorAndHeader {
  readonly separator: string;
  readonly header: CsvRow;
  /** The number of rows above the header that are neither comments nor empty. */
  readonly titles: number;
}

const CELL_SEPARATORS = [',', ';', '\t', '|'];
/** The header must be within this many leading rows and characters. */
const HEADER_SEARCH_ROWS = 60;
const HEADER_SEARCH_CHARS = 1 << 15;
/** Matches the row count that database clients print below a table. */
const ROW_COUNT_FOOTER_PATTERN = /^\s*\(\d+ rows?\)\s*$/;
const SEPARATOR_DIRECTIVE_PATTERN = /^\s*"?sep=(.)"?\s*$/i;

/** Finds the separator and the header: the row with `f` and the most other known fields. */
export function detectTableShape(head: string, mapping?: Mapping): SeparatorAndHeader | undefined {
  let best: (SeparatorAndHeader & { readonly fields: number }) | undefined;
  for (const separator of candidateSeparators(head)) {
    const rows = parseHeadRows(head, separator);
    for (const [i, header] of rows.entries()) {
      const fields = countKnownFields(header, rows.slice(i + 1), new FieldNameResolver(mapping));
      if (fields < 2 || fields <= (best?.fields ?? 0)) continue;
      const titles = rows.slice(0, i).filter((row) => !isSkippedRow(row)).length;
      best = { separator, header, titles, fields };
    }
  }
  return best;
}

/** Finds a table by its structure alone, even if no column is recognized. */
export function detectTableByStructure(head: string): SeparatorAndHeader | undefined {
  for (const separator of candidateSeparators(head)) {
    const [header, second] = parseHeadRows(head, separator).filter((row) => !isSkippedRow(row));
    const width = header?.cells.length ?? 0;
    if (header === undefined || width < 2 || /["{[(]/.test(header.cells[0]?.text ?? '')) continue;
    if (second === undefined || second.cells.length === width)
      return { separator, header, titles: 0 };
  }
  return undefined;
}

/** A quoted first cell may start with `#`. */
export function isComment({ cells: [first] }: Pick<CsvRow, 'cells'>): boolean {
  return first?.isQuoted === false && /^\s*#/.test(first.text);
}

/** Whether a row is empty, a comment, a ruler, a row count or a `sep=` directive. */
export function isSkippedRow({ cells }: CsvRow): boolean {
  const [first] = cells;
  if (isComment({ cells })) return true;
  // `sep=,` is split into two cells.
  const directive = `${first?.text}${cells.length === 2 ? ',' : ''}`;
  if (cells.length <= 2 && SEPARATOR_DIRECTIVE_PATTERN.test(directive)) return true;
  if (cells.length === 1 && ROW_COUNT_FOOTER_PATTERN.test(first?.text ?? '')) return true;
  return cells.every(({ text }) => text.trim() === '') || isHeaderUnderline(cells);
}

/** Detects the decimal separator from the time and value columns. */
export function detectTableDecimal(
  rows: readonly CsvRow[],
  columns: readonly (FieldName | undefined)[],
  separator: string,
): DetectedDecimalSeparator {
  const defaultSign: DecimalSeparator = separator === ',' ? '.' : ',';
  const cellsOf = (names: readonly FieldName[]): readonly string[] =>
    rows.flatMap(({ cells }) =>
      cells.flatMap(({ text }, i) => {
        const name = columns[i];
        return name !== undefined && names.includes(name) ? [text] : [];
      }),
    );
  const found = detectDecimalSeparator(cellsOf(['start', 'end', 'duration', 'time']), defaultSign);
  if ('ambiguous' in found || found.sign !== defaultSign) return found;
  const ofValues = detectDecimalSeparator(cellsOf(['value', 'input', 'output']), defaultSign);
  return 'ambiguous' in ofValues ? found : ofValues;
}

/** Whether a row is the ruler below the header of an ASCII or Markdown table. */
function isHeaderUnderline(cells: readonly CsvCell[]): boolean {
  const declared = cells.filter(({ text }) => text.trim() !== '');
  return declared.every(({ text, isQuoted }) => !isQuoted && /^\s*:?-{2,}[-+]*:?\s*$/.test(text));
}

function candidateSeparators(head: string): readonly string[] {
  const [, declared] = SEPARATOR_DIRECTIVE_PATTERN.exec(head.split('\n', 1)[0] ?? '') ?? [];
  return declared === undefined ? CELL_SEPARATORS : [declared];
}

function parseHeadRows(head: string, separator: string): readonly CsvRow[] {
  const rows: CsvRow[] = [];
  const reader = new RowSplitter(separator);
  const text = head.slice(0, HEADER_SEARCH_CHARS);
  // The full parse reports later errors. The last line may be truncated.
  if (reader.push(text, rows) === undefined && text.length === head.length) reader.end(rows);
  return rows.slice(0, HEADER_SEARCH_ROWS);
}

/** Counts the known fields that a row names; 0 unless one of them is the function. */
function countKnownFields(
  header: CsvRow,
  rows: readonly CsvRow[],
  names: FieldNameResolver,
): number {
  if (isSkippedRow(header) || header.cells.length < 2) return 0;
  const columns = identifyColumns(header, rows, names);
  return columns.includes('f') ? new Set(columns.filter((name) => name !== undefined)).size : 0;
}

/** Returns the canonical field of each column. */
export function identifyColumns(
  header: CsvRow,
  rows: readonly CsvRow[],
  names: FieldNameResolver,
): readonly (FieldName | undefined)[] {
  const isHeader = ({ cells }: CsvRow): boolean =>
    cells.every(({ text }, i) => text === header.cells[i]?.text);
  const data = rows.filter((row) => !isHeader(row) && !isSkippedRow(row));
  const named = header.cells.map(({ text }, i) => ({
    name: columnName(text, i),
    samples: data.map(({ cells }) => parseNameCell(cells[i]?.text ?? '') ?? ''),
  }));
  names.matchColumnsToFields(named);
  return named.map(({ name }) => names.canonicalName(name));
}

/** A column without a heading is named after its position. */
export function columnName(heading: string, index: number): string {
  return heading.trim() || `column ${index + 1}`;
}
