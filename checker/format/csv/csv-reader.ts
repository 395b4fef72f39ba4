import type { Json } from '../../history/history.ts';
import {
  NumberSpellingWatcher,
  parseNameCell,
  normalizeNumber,
  parseCellValue,
  type DecimalSeparator,
} from './cells.ts';
import type {
  EntryBatchResult,
  ParsedFileRecord,
  EntryReader,
  InputError,
  DroppedField,
} from '../entries.ts';
import { FieldNameResolver, type FieldName } from '../field-names.ts';
import type { Mapping } from '../mapping.ts';
import { RowSplitter, type CsvCell, type CsvRow } from './rows.ts';
import {
  identifyColumns,
  columnName,
  detectTableShape,
  isComment,
  isSkippedRow,
  detectTableByStructure,
  detectTableDecimal,
  type SeparatorAndHeader,
} from './table-shape.ts';
import { normalizeName } from '../normalize-name.ts';
import { SkipRules } from '../skipped-entries.ts';
import { suggestFieldMapping } from '../entry-fields.ts';

/** The columns that hold JSON values. All others hold names or timestamps. */
export const JSON_VALUED_FIELDS: readonly FieldName[] = [
  'value',
  'input',
  'output',
  'applied',
  'expected',
  'newValue',
];
const TIME_FIELDS: readonly FieldName[] = ['start', 'end', 'duration', 'time', 'intended'];
/** A row that lacks one of these cells is an error. */
const REQUIRED_FIELDS: readonly FieldName[] = [
  'process',
  'type',
  'f',
  'value',
  'start',
  'end',
  'time',
];
/** The number of leading characters used to find the header and infer the columns. */
const HEADER_SAMPLE_CHARS = 1 << 15;

export interface CsvOptions {
  readonly mapping?: Mapping | undefined;
  /** The decimal separator, for files in which it is ambiguous. */
  readonly decimal?: DecimalSeparator | undefined;
}

/** The separators and column meanings of a CSV file. */
export interface TableLayout {
  readonly separator: string;
  /** The canonical field of each column; undefined for an ignored column. */
  readonly columns: readonly (FieldName | undefined)[];
  /** The text of each header cell. */
  readonly headings: readonly string[];
  readonly decimal: DecimalSeparator;
}

/** Reads operations from a CSV file with any separator and a header row. */
export class CsvReader implements EntryReader {
  readonly #options: CsvOptions;
  /** The start of the file, buffered until it is long enough to find the header. */
  #head = '';
  #table: RowConverter | undefined;
  readonly #skip: SkipRules;
  /** The column names, available once the header has been read. */
  names: FieldNameResolver;
  readonly spellings: NumberSpellingWatcher = new NumberSpellingWatcher();

  constructor(options: CsvOptions = {}) {
    this.#options = options;
    this.#skip = new SkipRules(options.mapping);
    this.names = new FieldNameResolver(options.mapping);
  }

  /** Undefined until the header has been read. */
  get layout(): TableLayout | undefined {
    return this.#table?.layout;
  }

  get remarks(): readonly string[] {
    const titles = this.#table?.titles ?? 0;
    const comments = this.#table?.commentedRows ?? 0;
    return [
      titles > 0 && `skipped rows above the header (${titles})`,
      comments > 0 &&
        `rows that start with # were skipped as comments (${comments}); if they are operations, quote their first cell`,
      ...this.#skip.remarks,
      ...this.spellings.remarks,
    ].filter((note) => note !== false);
  }

  get ignoredFields(): readonly string[] {
    const { headings = [], columns = [] } = this.layout ?? {};
    return headings.filter((heading, i) => heading !== '' && columns[i] === undefined);
  }

  get isBetween(): boolean {
    return this.#table?.rows.isBetweenRows ?? false;
  }

  skipLine(): void {
    this.#table?.rows.countParsedLine();
  }

  push(text: string): EntryBatchResult {
    if (this.#table !== undefined) return this.#table.push(text);
    this.#head += text;
    return this.#head.length < HEADER_SAMPLE_CHARS ? { entries: [] } : this.#detectLayoutAndRead();
  }

  end(): EntryBatchResult {
    if (this.#table !== undefined) return this.#table.end();
    const initial = this.#detectLayoutAndRead();
    if (initial.error !== undefined || this.#table === undefined) return initial;
    const last: EntryBatchResult = (this.#table as RowConverter).end();
    return { ...last, entries: [...initial.entries, ...last.entries] };
  }

  #detectLayoutAndRead(): EntryBatchResult {
    const head = this.#head;
    this.#head = '';
    const { mapping, decimal } = this.#options;
    const shape = detectTableShape(head, mapping) ?? detectTableByStructure(head);
    if (shape === undefined) {
      const error = errorAtLine(1, 'no table found, expected a header row with column names');
      return head.trim() === '' ? { entries: [] } : { entries: [], error };
    }
    const rows = new RowSplitter(shape.separator);
    const first: CsvRow[] = [];
    const error = rows.push(head, first);
    const begin = first.findIndex(({ line }) => line === shape.header.line);
    // The header can only be missing here because of an error in an earlier row.
    if (begin < 0) return { entries: [], error: error ?? errorAtLine(1, 'no table found') };
    const data = first.slice(begin + 1);
    const skip = this.#skip;
    const cellsOf = createCellLookup(shape.header, skip.fields);
    if ('message' in cellsOf) return { entries: [], error: cellsOf };
    const kept = data.filter((row) => !skip.matches(cellsOf(row)));
    const layout = inferLayout(shape, kept, this.names, decimal);
    if ('message' in layout) return { entries: [], error: layout };
    this.#table = new RowConverter(shape, layout, rows, this.spellings, (row) =>
      skip.skips(cellsOf(row)),
    );
    return this.#table.toEntries(data, error);
  }
}

/** Returns a function that looks up these fields in a row, or an error if one has no column. */
function createCellLookup(
  header: CsvRow,
  fields: readonly string[],
): ((row: CsvRow) => (field: string) => string | undefined) | InputError {
  const names = header.cells.map(({ text }) => normalizeName(text));
  const indexes = new Map(fields.map((field) => [field, names.indexOf(normalizeName(field))]));
  const missing = fields.find((field) => indexes.get(field) === -1);
  if (missing !== undefined) return headerError(header, `column ${missing} not found`);
  return ({ cells }) =>
    (field) =>
      parseNameCell(cells[indexes.get(field) ?? -1]?.text ?? '');
}

function headerError({ line, cells }: CsvRow, problem: string, hint = ''): InputError {
  const headings = cells.map(({ text }) => text.trim());
  return errorAtLine(line, `${problem}; the columns are ${headings.join(', ')}${hint}`);
}

function inferLayout(
  { header, separator }: SeparatorAndHeader,
  data: readonly CsvRow[],
  names: FieldNameResolver,
  decimal: DecimalSeparator | undefined,
): TableLayout | InputError {
  const columns = identifyColumns(header, data, names);
  const headings = header.cells.map(({ text }) => text.trim());
  const twice = headings.find((name, i) => name !== '' && headings.indexOf(name) !== i);
  if (twice !== undefined) return errorAtLine(header.line, `duplicate column name ${twice}`);
  const { mappingConflict } = names;
  if (mappingConflict !== undefined) return errorAtLine(header.line, mappingConflict);
  const [missing] = names.missingMappedFields;
  if (missing !== undefined || !columns.includes('f')) {
    const problem =
      missing === undefined ? 'no column holds the function (f)' : `column ${missing} not found`;
    const hint = missing === undefined ? suggestFieldMapping('f') : '';
    return headerError(header, problem, hint);
  }
  const found =
    decimal === undefined ? detectTableDecimal(data, columns, separator) : { sign: decimal };
  if ('sign' in found) return { separator, columns, headings, decimal: found.sign };
  const number = found.ambiguous;
  return errorAtLine(
    data.find(({ cells }) => cells.some(({ text }) => text.trim() === number))?.line ?? header.line,
    `${number} may contain a decimal or a thousands separator: pass --decimal point or --decimal comma`,
  );
}

/** Converts CSV rows to entries once the header is known. */
class RowConverter {
  readonly titles: number;
  /** The number of comments that have a cell for each column, and so may be operations. */
  commentedRows = 0;
  readonly layout: TableLayout;
  readonly rows: RowSplitter;
  readonly #header: CsvRow;
  readonly #isSkippedByMapping: (row: CsvRow) => boolean;
  readonly #spellings: NumberSpellingWatcher;
  /** If every header cell is quoted, quotes do not make surrounding spaces significant. */
  readonly #areAllQuoted: boolean;

  constructor(
    { header, titles }: SeparatorAndHeader,
    layout: TableLayout,
    rows: RowSplitter,
    spellings: NumberSpellingWatcher,
    isSkippedByMapping: (row: CsvRow) => boolean,
  ) {
    this.#isSkippedByMapping = isSkippedByMapping;
    this.#spellings = spellings;
    this.titles = titles;
    this.layout = layout;
    this.rows = rows;
    this.#header = header;
    this.#areAllQuoted = header.cells.every(({ isQuoted }) => isQuoted);
  }

  push(text: string): EntryBatchResult {
    const rows: CsvRow[] = [];
    const error = this.rows.push(text, rows);
    return this.toEntries(rows, error);
  }

  end(): EntryBatchResult {
    const rows: CsvRow[] = [];
    const error = this.rows.end(rows);
    return this.toEntries(rows, error);
  }

  /** @param error - an error that follows these rows */
  toEntries(rows: readonly CsvRow[], error: InputError | undefined): EntryBatchResult {
    const entries: ParsedFileRecord[] = [];
    for (const row of rows) {
      if (isComment(row) && row.cells.length === this.layout.columns.length) this.commentedRows++;
      if (isSkippedRow(row) || this.#isHeader(row) || this.#isSkippedByMapping(row)) continue;
      const ignored: DroppedField[] = [];
      const value = this.#rowToEntry(row, ignored);
      if (typeof value === 'string') return { entries, error: errorAtLine(row.line, value) };
      entries.push({ value, ignored, line: row.line, column: 1 });
    }
    return error === undefined ? { entries } : { entries, error };
  }

  /** Concatenated files repeat the header. */
  #isHeader({ cells }: CsvRow): boolean {
    const { cells: names } = this.#header;
    return (
      cells[0]?.text === names[0]?.text &&
      cells.length === names.length &&
      cells.every(({ text }, i) => text === names[i]?.text)
    );
  }

  /** Returns the entry, or an error message. */
  #rowToEntry(row: CsvRow, ignored: DroppedField[]): { readonly [name: string]: Json } | string {
    const { columns, headings } = this.layout;
    const cells =
      row.cells.length > columns.length ? repairExtraCells(row.cells, columns.length) : row.cells;
    if (cells.length !== columns.length && !this.#areRemainingCellsOptional(cells.length)) {
      return `the row has ${row.cells.length} fields, expected ${columns.length} as in the first row`;
    }
    const value: Record<string, Json> = {};
    for (let i = 0; i < cells.length; i++) {
      const name = columns[i];
      if (name === undefined) {
        const text = parseNameCell((cells[i] as CsvCell).text);
        if (text !== undefined) ignored.push([columnName(headings[i] ?? '', i), text]);
        continue;
      }
      const its = this.#parseCellValue(name, cells[i] as CsvCell);
      if (its !== undefined) value[name] = its;
    }
    return value;
  }

  /** Spreadsheets omit empty optional cells at the end. */
  #areRemainingCellsOptional(length: number): boolean {
    return this.layout.columns
      .slice(length)
      .every((name) => name === undefined || !REQUIRED_FIELDS.includes(name));
  }

  #parseCellValue(name: FieldName, { text, isQuoted }: CsvCell): Json | undefined {
    if (TIME_FIELDS.includes(name)) {
      return parseNameCell(text) === undefined
        ? undefined
        : normalizeNumber(text.trim(), this.layout.decimal);
    }
    if (!JSON_VALUED_FIELDS.includes(name)) return parseNameCell(text);
    const isAnswer = name === 'value' || name === 'output';
    if (text === '' && isQuoted && isAnswer) return null;
    const value = parseCellValue(text, this.layout.decimal);
    if (name !== 'applied') this.#spellings.observe(text, value, this.layout.decimal);
    if (isQuoted && typeof value === 'string' && !this.#areAllQuoted) {
      return value === text.trim() ? text : value;
    }
    return value === null && !isAnswer && text.trim() === '' ? undefined : value;
  }
}

/** Tries to repair a row with extra cells: drops empty ones or rejoins an unquoted list. */
function repairExtraCells(cells: readonly CsvCell[], count: number): readonly CsvCell[] {
  if (cells.slice(count).every(({ text }) => text.trim() === '')) return cells.slice(0, count);
  const joined: CsvCell[] = [];
  let depth = 0;
  for (const cell of cells) {
    const last = depth > 0 ? joined.pop() : undefined;
    const text = last === undefined ? cell.text : `${last.text},${cell.text}`;
    joined.push({ text, isQuoted: cell.isQuoted });
    if (!cell.isQuoted) {
      depth +=
        cell.text.replaceAll(/[^[{(]/g, '').length - cell.text.replaceAll(/[^\]})]/g, '').length;
    }
  }
  return joined.length === count ? joined : cells;
}

function errorAtLine(line: number, message: string): InputError {
  return { line, column: 1, message };
}
