import type { Json } from '../../history/history.ts';
import type { ReadOptions } from '../formats.ts';
import type { SeededRandom, RecordedHistory } from './recordings.ts';
import {
  eventRows,
  operationRows,
  FormattedTime,
  type LogColumnName,
  type LogFieldValue,
  type LogRow,
} from './log-rows.ts';
import {
  dateTimestamps,
  DATE_STYLES,
  spreadsheetTimestamps,
  durationTimestamps,
  numericTimestamps,
  type DateStyle,
  type TimestampFormat,
} from './timestamp-formats.ts';

/** Imitates how a particular tool or person writes a history file. */
export interface ThirdPartyLogWriter {
  readonly name: string;
  /** The options that are needed to read the file. */
  readonly options?: ReadOptions;
  readonly write: (recording: RecordedHistory, dice: SeededRandom) => string;
}

type ColumnNames = Readonly<Record<LogColumnName, string>>;

const GONG_COLUMN_NAMES: ColumnNames = {
  client: 'process',
  f: 'f',
  key: 'key',
  value: 'value',
  input: 'input',
  output: 'output',
  outcome: 'type',
  applied: 'applied',
  start: 'start',
  end: 'end',
  time: 'time',
};
const SNAKE_CASE_NAMES: ColumnNames = {
  ...GONG_COLUMN_NAMES,
  client: 'client_id',
  f: 'operation',
  outcome: 'status',
  start: 'start_time',
  end: 'end_time',
  time: 'timestamp',
};
const CAMEL_CASE_NAMES: ColumnNames = {
  ...GONG_COLUMN_NAMES,
  client: 'clientId',
  f: 'op',
  input: 'arg',
  output: 'result',
  outcome: 'status',
  start: 'startTime',
  end: 'endTime',
  time: 'timestamp',
};
const GO_COLUMN_NAMES: ColumnNames = {
  ...GONG_COLUMN_NAMES,
  client: 'Client',
  f: 'Op',
  key: 'Key',
  value: 'Value',
  input: 'Input',
  output: 'Output',
  outcome: 'Status',
  applied: 'Applied',
  start: 'Call',
  end: 'Return',
  time: 'Time',
};
const SPREADSHEET_HEADINGS: ColumnNames = {
  ...GO_COLUMN_NAMES,
  client: 'Client ID',
  f: 'Operation',
  outcome: 'Outcome',
  start: 'Start',
  end: 'End',
};

/** The formatting of a CSV file. */
interface CsvDialect {
  /** By default a comma and a line feed. */
  readonly separator?: string;
  readonly end?: string;
  readonly cell: (value: Json) => string;
  readonly isQuoted?: (text: string) => boolean;
  /** Padding after each separator, as in handwritten files. */
  readonly blank?: string;
  readonly isDecimalComma?: boolean;
}

interface LogRowsAndFormat {
  readonly rows: readonly LogRow[];
  readonly names: ColumnNames;
  readonly times: TimestampFormat;
}

function formatCsvTable({ rows, names, times }: LogRowsAndFormat, dialect: CsvDialect): string {
  const columns = [...new Set(rows.flatMap((row) => Object.keys(row) as LogColumnName[]))];
  const { separator = ',', end = '\n', cell, blank = '', isDecimalComma = false } = dialect;
  const isQuoted = dialect.isQuoted ?? ((text) => text.includes(separator) || /["\r\n]/.test(text));
  const quoted = (text: string): string =>
    isQuoted(text) ? `"${text.replaceAll('"', '""')}"` : text;
  const textOf = (field: LogFieldValue): string => {
    if (field === undefined) return '';
    if (!(field instanceof FormattedTime)) return cell(field);
    return field.isNumber && isDecimalComma ? field.text.replace('.', ',') : field.text;
  };
  const lines = [
    columns.map((column) => appendTimeUnit(names[column], column, times)),
    ...rows.map((row) => columns.map((column) => textOf(row[column]))),
  ];
  return lines.map((cells) => cells.map(quoted).join(separator + blank) + end).join('');
}

function appendTimeUnit(name: string, column: LogColumnName, { unit }: TimestampFormat): string {
  if (unit === '' || !['start', 'end', 'time'].includes(column)) return name;
  if (name.includes('_') || /^[a-z]+$/.test(name)) return `${name}_${unit}`;
  const isCamelCase = /^[a-z]/.test(name);
  return isCamelCase ? name + unit.charAt(0).toUpperCase() + unit.slice(1) : `${name} (${unit})`;
}

type SerializedFields = readonly (readonly [name: string, json: string])[];

function formatRowsAsObjects(
  { rows, names, times }: LogRowsAndFormat,
  formatObject: (fields: SerializedFields) => string,
): readonly string[] {
  const toJson = (field: LogFieldValue = null): string => {
    if (!(field instanceof FormattedTime)) return JSON.stringify(field);
    return field.isNumber ? field.text : JSON.stringify(field.text);
  };
  return rows.map((row) =>
    formatObject(
      (Object.keys(row) as LogColumnName[]).map((column) => [
        appendTimeUnit(names[column], column, times),
        toJson(row[column]),
      ]),
    ),
  );
}

const formatSpacedObject = (fields: SerializedFields): string =>
  `{${fields.map(([name, text]) => `${JSON.stringify(name)}: ${text}`).join(', ')}}`;
const formatCompactObject = (fields: SerializedFields): string =>
  `{${fields.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`;
const formatIndentedObject = (fields: SerializedFields): string =>
  `    {\n${fields.map(([name, text]) => `        ${JSON.stringify(name)}: ${text}`).join(',\n')}\n    }`;

/** Returns a writer that draws its timestamps, its rows and its column names, in that order. */
function defineWriter(
  name: string,
  drawTimes: (dice: SeededRandom) => TimestampFormat,
  naming: ColumnNames | readonly ColumnNames[],
  format: (log: LogRowsAndFormat) => string,
): ThirdPartyLogWriter {
  const write: ThirdPartyLogWriter['write'] = (recording, dice) => {
    const times = drawTimes(dice);
    const rows = (dice.nextBoolean(0.6) ? operationRows : eventRows)(recording, times, dice);
    return format({ rows, times, names: 'f' in naming ? naming : dice.pick(naming) });
  };
  return { name, write };
}

/** Writes strings unquoted and all other values as JSON. */
const plainCell = (value: Json): string =>
  value === null ? '' : typeof value === 'string' ? value : JSON.stringify(value);

/** Formats like Excel: ten digits, a capital E and localized booleans. */
function formatExcelCell(value: Json, [yes, no]: readonly [string, string], sign: string): string {
  if (typeof value === 'boolean') return value ? yes : no;
  if (typeof value !== 'number') return plainCell(value);
  const rounded = Number(value.toPrecision(10));
  const isSmall = rounded !== 0 && Math.abs(rounded) < 1e-4;
  const text = isSmall ? formatScientific(rounded).replace('e', 'E') : String(rounded);
  return text.replace('.', sign);
}

/** Python and spreadsheets write at least two exponent digits: 4e-05. */
function formatScientific(value: number): string {
  return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2');
}

/** Formats like Python's `str`, which uses `pythonRepr` inside lists. */
function formatPythonCell(value: Json): string {
  return value === null ? '' : typeof value === 'string' ? value : pythonRepr(value);
}

function pythonRepr(value: Json): string {
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (typeof value === 'number') {
    return value !== 0 && Math.abs(value) < 1e-4 ? formatScientific(value) : String(value);
  }
  if (typeof value === 'string') {
    const inner = JSON.stringify(value).slice(1, -1).replaceAll('\\"', '"');
    return value.includes("'") && !value.includes('"') ? `"${inner}"` : `'${inner}'`;
  }
  return Array.isArray(value) ? `[${value.map(pythonRepr).join(', ')}]` : JSON.stringify(value);
}

/** Formats like pandas, which adds an index column and turns integers with gaps into floats. */
function formatPandasCsv({ rows, names, times }: LogRowsAndFormat): string {
  const isGapped = (['value', 'input', 'output'] as const).filter((column) => {
    const all = rows.map((row) => row[column] ?? null);
    return all.includes(null) && all.every((each) => each === null || typeof each === 'number');
  });
  const floats = rows.map((row) => {
    const its = isGapped.flatMap((column) => {
      const value = row[column];
      return Number.isInteger(value)
        ? [[column, new FormattedTime(`${Number(value)}.0`, true)]]
        : [];
    });
    return { ...row, ...Object.fromEntries(its) } as LogRow;
  });
  const text = formatCsvTable({ rows: floats, names, times }, { cell: formatPythonCell });
  const isRow = /^(?=(?:[^"]*"[^"]*")*[^"]*$)/;
  let index = -1;
  return text
    .split(/(?<=\n)/)
    .reduce<string[]>((lines, line) => {
      // A line break inside quotes does not start a row.
      const last = lines.at(-1);
      if (last !== undefined && !isRow.test(last)) lines[lines.length - 1] = last + line;
      else lines.push(line);
      return lines;
    }, [])
    .map((line) => `${index++ < 0 ? '' : index - 1},${line}`)
    .join('');
}

const edn = (value: Json): string =>
  value === null
    ? 'nil'
    : Array.isArray(value)
      ? `[${value.map(edn).join(' ')}]`
      : JSON.stringify(value);

/** Formats events like Jepsen, with keys as [key value] pairs. */
function toJepsenFields({ events }: RecordedHistory): readonly SerializedFields[] {
  return events.map(({ process, type, f, key, value, applied, time }) => {
    const its = applied === false ? 'fail' : type;
    const fieldsText = key === undefined ? edn(value) : `[${edn(key)} ${edn(value)}]`;
    return [
      ['type', `:${its}`],
      ['f', `:${f}`],
      ['value', fieldsText],
      ['time', String(time)],
      ['process', String(process)],
    ];
  });
}

function formatRCell(value: Json): string {
  if (value === null) return 'NA';
  return typeof value === 'boolean' ? String(value).toUpperCase() : plainCell(value);
}

function formatJsonLines(log: LogRowsAndFormat, formatObject = formatCompactObject): string {
  return `${formatRowsAsObjects(log, formatObject).join('\n')}\n`;
}

/** Draws numbers, or dates with this precision and style. */
function createTimeFormatPicker(
  unit: 'us' | 'ms',
  style: DateStyle,
): (dice: SeededRandom) => TimestampFormat {
  return (dice) => dice.pick([numericTimestamps(dice), dateTimestamps(dice, unit, style)]);
}

const PYTHON_TIME_FORMAT_PICKER = createTimeFormatPicker('us', DATE_STYLES.python);
const PYTHON_COLUMN_NAME_SETS = [GONG_COLUMN_NAMES, SNAKE_CASE_NAMES];
const JS_TIME_FORMAT_PICKER = createTimeFormatPicker('ms', DATE_STYLES.iso);
const SPREADSHEET_COLUMN_NAME_SETS = [GONG_COLUMN_NAMES, SPREADSHEET_HEADINGS];
const ENGLISH_EXCEL_DIALECT: CsvDialect = {
  end: '\r\n',
  cell: (value) => formatExcelCell(value, ['TRUE', 'FALSE'], '.'),
};
const GERMAN_EXCEL_DIALECT: CsvDialect = {
  separator: ';',
  end: '\r\n',
  cell: (value) => formatExcelCell(value, ['WAHR', 'FALSCH'], ','),
  isDecimalComma: true,
};
const R_DIALECT: CsvDialect = {
  cell: formatRCell,
  isQuoted: (text) => text !== 'NA' && !/^(?:-?[\d.e-]+|TRUE|FALSE|)$/.test(text),
};

/** One writer for each common way to produce a history file. */
export const THIRD_PARTY_LOG_WRITERS: readonly ThirdPartyLogWriter[] = [
  {
    name: 'by hand',
    write: (recording, dice) => {
      const times = numericTimestamps(dice, 3);
      const rows = operationRows(recording, times, dice);
      const dialect = { cell: plainCell, blank: dice.pick(['', ' ']) };
      const comment = dice.pick(['', '# second try, three clients\n']);
      const names = dice.pick(SPREADSHEET_COLUMN_NAME_SETS);
      return `${comment}${formatCsvTable({ rows, names, times }, dialect)}\n`;
    },
  },
  defineWriter(
    'Excel, English',
    (dice) =>
      dice.pick([
        numericTimestamps(dice, 3),
        spreadsheetTimestamps(),
        dateTimestamps(dice, 's', DATE_STYLES.excelEnglish),
      ]),
    SPREADSHEET_COLUMN_NAME_SETS,
    (log) => formatCsvTable(log, ENGLISH_EXCEL_DIALECT),
  ),
  defineWriter(
    'Excel, German',
    (dice) =>
      dice.pick([
        numericTimestamps(dice, 3),
        spreadsheetTimestamps(),
        dateTimestamps(dice, 's', DATE_STYLES.excelGerman),
        dateTimestamps(dice, 'ms', DATE_STYLES.excelGermanMillis),
      ]),
    SPREADSHEET_COLUMN_NAME_SETS,
    (log) => formatCsvTable(log, GERMAN_EXCEL_DIALECT),
  ),
  defineWriter(
    'a spreadsheet, as text with tabs',
    (dice) => numericTimestamps(dice, 6),
    SPREADSHEET_HEADINGS,
    (log) => formatCsvTable(log, { ...ENGLISH_EXCEL_DIALECT, separator: '\t' }),
  ),
  defineWriter("Python's csv module", PYTHON_TIME_FORMAT_PICKER, PYTHON_COLUMN_NAME_SETS, (log) =>
    formatCsvTable(log, { end: '\r\n', cell: formatPythonCell }),
  ),
  defineWriter('pandas', PYTHON_TIME_FORMAT_PICKER, PYTHON_COLUMN_NAME_SETS, formatPandasCsv),
  defineWriter(
    "Python's json, one object a line",
    createTimeFormatPicker('us', DATE_STYLES.pythonIso),
    PYTHON_COLUMN_NAME_SETS,
    (log) => formatJsonLines(log, formatSpacedObject),
  ),
  defineWriter(
    "Python's json, indented",
    PYTHON_TIME_FORMAT_PICKER,
    PYTHON_COLUMN_NAME_SETS,
    (log) => `[\n${formatRowsAsObjects(log, formatIndentedObject).join(',\n')}\n]`,
  ),
  defineWriter(
    "Go's encoding/csv",
    (dice) =>
      dice.pick([
        numericTimestamps(dice, 0),
        dateTimestamps(dice, dice.pick(['ns', 'us']), DATE_STYLES.go),
        dateTimestamps(dice, 'ns', DATE_STYLES.rfc3339Nano),
        durationTimestamps(dice),
      ]),
    [GO_COLUMN_NAMES, GONG_COLUMN_NAMES],
    (log) => formatCsvTable(log, { cell: plainCell }),
  ),
  defineWriter(
    "Go's encoding/json",
    (dice) =>
      dice.pick([
        numericTimestamps(dice, 0),
        dateTimestamps(dice, dice.pick(['ns', 'us']), DATE_STYLES.rfc3339Nano),
      ]),
    GO_COLUMN_NAMES,
    formatJsonLines,
  ),
  defineWriter(
    'JavaScript, one object a line',
    JS_TIME_FORMAT_PICKER,
    CAMEL_CASE_NAMES,
    formatJsonLines,
  ),
  defineWriter(
    'JavaScript, one array',
    JS_TIME_FORMAT_PICKER,
    [CAMEL_CASE_NAMES, GONG_COLUMN_NAMES],
    (log) => `[${formatRowsAsObjects(log, formatCompactObject).join(',')}]`,
  ),
  defineWriter(
    'R',
    (dice) => numericTimestamps(dice, 3),
    GONG_COLUMN_NAMES,
    (log) => formatCsvTable(log, R_DIALECT),
  ),
  {
    name: "Jepsen's history.edn",
    options: { nil: 'absent' },
    write: (recording) =>
      toJepsenFields(recording)
        .map((fields) => `{${fields.map(([name, text]) => `:${name} ${text}`).join(', ')}}\n`)
        .join(''),
  },
  {
    name: "Jepsen's history.txt",
    options: { nil: 'absent' },
    write: (recording) =>
      toJepsenFields(recording)
        .map((fields) => {
          const its = new Map(fields);
          const fieldsText = ['process', 'type', 'f', 'value'].map((name) => its.get(name));
          return `${fieldsText.join('\t')}\n`;
        })
        .join(''),
  },
];
