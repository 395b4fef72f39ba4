import type { Json } from '../../history/history.ts';
import { nameOfCell, plainNumber, valueOfCell, type DecimalSign } from './cells.ts';
import type { Entries, Entry, EntryReader, InputError } from '../entries.ts';
import { FieldNames, type FieldName } from '../field-names.ts';
import type { Mapping } from '../mapping.ts';
import { Rows, type Cell, type Row } from './rows.ts';
import {
  columnsOf,
  findTable,
  isComment,
  isPassedOver,
  looksLikeTable,
  signOf,
  type TableShape,
} from './table-shape.ts';

/** The columns that hold JSON values. All others hold names or timestamps. */
const VALUES: readonly FieldName[] = ['value', 'input', 'output', 'applied'];
const INSTANTS: readonly FieldName[] = ['start', 'end', 'time', 'intended'];
/** The number of leading characters used to find the header and infer the columns. */
const HEAD_CHARACTERS = 1 << 15;

export interface CsvOptions {
  readonly mapping?: Mapping | undefined;
  /** The decimal separator, for files in which it is ambiguous. */
  readonly decimal?: DecimalSign | undefined;
}

/** The separators and column meanings of a CSV file. */
export interface TableLayout {
  readonly separator: string;
  /** The canonical field of each column; undefined for an ignored column. */
  readonly columns: readonly (FieldName | undefined)[];
  readonly decimal: DecimalSign;
}

/** Reads operations from a CSV file with any separator and a header row. */
export class CsvReader implements EntryReader {
  readonly #options: CsvOptions;
  /** The start of the file, buffered until it is long enough to find the header. */
  #head = '';
  #table: Table | undefined;
  /** The column names, available once the header has been read. */
  names: FieldNames;

  constructor(options: CsvOptions = {}) {
    this.#options = options;
    this.names = new FieldNames(options.mapping);
  }

  /** Undefined until the header has been read. */
  get layout(): TableLayout | undefined {
    return this.#table?.layout;
  }

  get remarks(): readonly string[] {
    const titles = this.#table?.titles ?? 0;
    const comments = this.#table?.commentedRows ?? 0;
    return [
      ...(titles === 0 ? [] : [`skipped rows above the header (${titles})`]),
      ...(comments === 0
        ? []
        : [
            `rows that start with # were skipped as comments (${comments}); if they are operations, quote their first cell`,
          ]),
    ];
  }

  get isBetween(): boolean {
    return this.#table?.rows.isBetween ?? false;
  }

  skipLine(): void {
    this.#table?.rows.skipLine();
  }

  push(text: string): Entries {
    if (this.#table !== undefined) return this.#table.push(text);
    this.#head += text;
    return this.#head.length < HEAD_CHARACTERS ? { entries: [] } : this.#begin();
  }

  end(): Entries {
    if (this.#table !== undefined) return this.#table.end();
    const begun = this.#begin();
    if (begun.error !== undefined || this.#table === undefined) return begun;
    const last: Entries = (this.#table as Table).end();
    return { ...last, entries: [...begun.entries, ...last.entries] };
  }

  #begin(): Entries {
    const head = this.#head;
    this.#head = '';
    const { mapping, decimal } = this.#options;
    const shape = findTable(head, mapping) ?? looksLikeTable(head);
    if (shape === undefined) {
      if (head.trim() === '') return { entries: [] };
      return {
        entries: [],
        error: at(1, 'no table found, expected a header row with column names'),
      };
    }
    const rows = new Rows(shape.separator);
    const first: Row[] = [];
    const error = rows.push(head, first);
    const begin = first.findIndex(({ line }) => line === shape.header.line);
    // The header can only be missing here because of an error in an earlier row.
    if (begin < 0)
      return { entries: [], error: at(error?.line ?? 1, error?.message ?? 'no table found') };
    const data = first.slice(begin + 1);
    const table = Table.of(shape, rows, data, this.names, decimal);
    if (!(table instanceof Table)) return { entries: [], error: table };
    this.#table = table;
    return table.entriesOf(data, error === undefined ? undefined : at(error.line, error.message));
  }
}

/** Converts CSV rows to entries once the header is known. */
class Table {
  readonly titles: number;
  /** The number of comments that have a cell for each column, and so may be operations. */
  commentedRows = 0;
  readonly layout: TableLayout;
  readonly rows: Rows;
  readonly #header: Row;
  readonly #columns: readonly (FieldName | undefined)[];
  readonly #decimal: DecimalSign;
  /** If every header cell is quoted, quotes do not make surrounding spaces significant. */
  readonly #areAllQuoted: boolean;

  private constructor(
    { header, titles, separator }: TableShape,
    rows: Rows,
    columns: readonly (FieldName | undefined)[],
    decimal: DecimalSign,
  ) {
    this.titles = titles;
    this.layout = { separator, columns, decimal };
    this.rows = rows;
    this.#header = header;
    this.#columns = columns;
    this.#decimal = decimal;
    this.#areAllQuoted = header.cells.every(({ isQuoted }) => isQuoted);
  }

  static of(
    shape: TableShape,
    rows: Rows,
    data: readonly Row[],
    names: FieldNames,
    decimal: DecimalSign | undefined,
  ): Table | InputError {
    const { header, separator } = shape;
    const columns = columnsOf(header, data, names);
    const called = header.cells.map(({ text }) => text.trim());
    const twice = called.find((name, i) => name !== '' && called.indexOf(name) !== i);
    if (twice !== undefined) return at(header.line, `duplicate column name ${twice}`);
    const [missing] = names.missing;
    if (missing !== undefined) {
      return at(header.line, `column ${missing} not found; the columns are ${called.join(', ')}`);
    }
    if (!columns.includes('f')) {
      const message = `no column holds the function (f); the columns are ${called.join(', ')}`;
      return at(header.line, message);
    }
    const found = decimal === undefined ? signOf(data, columns, separator) : { sign: decimal };
    if ('ambiguous' in found) {
      return at(
        lineOf(data, found.ambiguous) ?? header.line,
        `${found.ambiguous} may contain a decimal or a thousands separator: pass --decimal ` +
          'point or --decimal comma',
      );
    }
    return new Table(shape, rows, columns, found.sign);
  }

  push(text: string): Entries {
    const rows: Row[] = [];
    const error = this.rows.push(text, rows);
    return this.entriesOf(rows, error === undefined ? undefined : at(error.line, error.message));
  }

  end(): Entries {
    const rows: Row[] = [];
    const error = this.rows.end(rows);
    return this.entriesOf(rows, error === undefined ? undefined : at(error.line, error.message));
  }

  /** @param error - an error that follows these rows */
  entriesOf(rows: readonly Row[], error: InputError | undefined): Entries {
    const entries: Entry[] = [];
    for (const row of rows) {
      if (isComment(row) && row.cells.length === this.#columns.length) this.commentedRows++;
      if (isPassedOver(row) || this.#isHeader(row)) continue;
      const value = this.#entryOf(row);
      if (typeof value === 'string') return { entries, error: at(row.line, value) };
      entries.push({ value, line: row.line, column: 1 });
    }
    return error === undefined ? { entries } : { entries, error };
  }

  /** Concatenated files repeat the header. */
  #isHeader({ cells }: Row): boolean {
    const { cells: names } = this.#header;
    return (
      cells[0]?.text === names[0]?.text &&
      cells.length === names.length &&
      cells.every(({ text }, i) => text === names[i]?.text)
    );
  }

  /** Returns the entry, or an error message. */
  #entryOf(row: Row): { readonly [name: string]: Json } | string {
    const columns = this.#columns;
    const cells = row.cells.length > columns.length ? fitted(row.cells, columns.length) : row.cells;
    if (cells.length !== columns.length && !this.#canEnd(cells.length)) {
      return `the row has ${row.cells.length} fields, expected ${columns.length} as in the first row`;
    }
    const value: Record<string, Json> = {};
    for (let i = 0; i < cells.length; i++) {
      const name = columns[i];
      if (name === undefined) continue;
      const its = this.#valueOf(name, cells[i] as Cell);
      if (its !== undefined) value[name] = its;
    }
    return value;
  }

  /** Whether a row may end early. Spreadsheets omit empty optional cells at the end. */
  #canEnd(length: number): boolean {
    return this.#columns
      .slice(length)
      .every((name) => name === undefined || !NEEDED.includes(name));
  }

  #valueOf(name: FieldName, { text, isQuoted }: Cell): Json | undefined {
    if (INSTANTS.includes(name)) {
      return nameOfCell(text) === undefined ? undefined : plainNumber(text.trim(), this.#decimal);
    }
    if (!VALUES.includes(name)) return nameOfCell(text);
    const isAnswer = name === 'value' || name === 'output';
    if (text === '' && isQuoted && isAnswer) return null;
    const value = valueOfCell(text, this.#decimal);
    if (isQuoted && typeof value === 'string' && !this.#areAllQuoted) {
      return value === text.trim() ? text : value;
    }
    return value === null && !isAnswer && text.trim() === '' ? undefined : value;
  }
}

const NEEDED: readonly FieldName[] = ['process', 'type', 'f', 'value', 'start', 'end', 'time'];

/** Tries to repair a row with extra cells: drops empty ones or rejoins an unquoted list. */
function fitted(cells: readonly Cell[], count: number): readonly Cell[] {
  if (cells.slice(count).every(({ text }) => text.trim() === '')) return cells.slice(0, count);
  const joined: Cell[] = [];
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

function lineOf(rows: readonly Row[], text: string): number | undefined {
  return rows.find(({ cells }) => cells.some((cell) => cell.text.trim() === text))?.line;
}

function at(line: number, message: string): InputError {
  return { line, column: 1, message };
}
