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
  readonly separator: string;
  readonly end: string;
  readonly cell: (value: Json) => string;
  readonly isQuoted?: (text: string) => boolean;
  /** Padding after each separator, as in handwritten files. */
  readonly blank?: string;
  readonly isDecimalComma?: boolean;
}

function formatCsvTable(
  rows: readonly LogRow[],
  names: ColumnNames,
  times: TimestampFormat,
  dialect: CsvDialect,
): string {
  const columns = [...new Set(rows.flatMap((row) => Object.keys(row) as LogColumnName[]))];
  const { separator, end, cell, blank = '', isDecimalComma = false } = dialect;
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
  if (name.includes('_')) return `${name}_${unit}`;
  return /^[a-z]+$/.test(name)
    ? `${name}_${unit}`
    : /^[a-z]/.test(name)
      ? `${name}${unit.charAt(0).toUpperCase()}${unit.slice(1)}`
      : `${name} (${unit})`;
}

/** @param one - formats an object from its serialized fields */
function formatRowsAsObjects(
  rows: readonly LogRow[],
  names: ColumnNames,
  times: TimestampFormat,
  one: (fields: readonly (readonly [string, string])[]) => string,
  nothing: string | undefined = 'null',
): readonly string[] {
  return rows.map((row) => {
    const fields = Object.entries(row).flatMap(([column, field]): [string, string][] => {
      const name = appendTimeUnit(names[column as LogColumnName], column as LogColumnName, times);
      if (field === undefined) return nothing === undefined ? [] : [[name, nothing]];
      if (!(field instanceof FormattedTime)) return [[name, JSON.stringify(field)]];
      return [[name, field.isNumber ? field.text : JSON.stringify(field.text)]];
    });
    return one(fields);
  });
}

const formatSpacedObject = (fields: readonly (readonly [string, string])[]): string =>
  `{${fields.map(([name, text]) => `${JSON.stringify(name)}: ${text}`).join(', ')}}`;
const formatCompactObject = (fields: readonly (readonly [string, string])[]): string =>
  `{${fields.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`;

const rowsOf = (
  recording: RecordedHistory,
  times: TimestampFormat,
  dice: SeededRandom,
): readonly LogRow[] =>
  dice.chance(0.6) ? operationRows(recording, times, dice) : eventRows(recording, times, dice);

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
function formatPandasCsv(
  rows: readonly LogRow[],
  names: ColumnNames,
  times: TimestampFormat,
): string {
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
  const text = formatCsvTable(floats, names, times, {
    separator: ',',
    end: '\n',
    cell: formatPythonCell,
  });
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
function jepsenRows({ events }: RecordedHistory): readonly (readonly [string, string])[][] {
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

/** One writer for each common way to produce a history file. */
export const THIRD_PARTY_LOG_WRITERS: readonly ThirdPartyLogWriter[] = [
  {
    name: 'by hand',
    write: (recording, dice) => {
      const times = numericTimestamps(dice, 3);
      const rows = operationRows(recording, times, dice);
      const dialect = { separator: ',', end: '\n', cell: plainCell, blank: dice.pick(['', ' ']) };
      return `${dice.pick(['', '# second try, three clients\n'])}${formatCsvTable(rows, dice.pick([GONG_COLUMN_NAMES, SPREADSHEET_HEADINGS]), times, dialect)}\n`;
    },
  },
  {
    name: 'Excel, English',
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice, 3),
        spreadsheetTimestamps(),
        dateTimestamps(dice, 's', DATE_STYLES.excelEnglish),
      ]);
      return formatCsvTable(
        rowsOf(recording, times, dice),
        dice.pick([GONG_COLUMN_NAMES, SPREADSHEET_HEADINGS]),
        times,
        {
          separator: ',',
          end: '\r\n',
          cell: (value) => formatExcelCell(value, ['TRUE', 'FALSE'], '.'),
        },
      );
    },
  },
  {
    name: 'Excel, German',
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice, 3),
        spreadsheetTimestamps(),
        dateTimestamps(dice, 's', DATE_STYLES.excelGerman),
        dateTimestamps(dice, 'ms', DATE_STYLES.excelGermanMillis),
      ]);
      return formatCsvTable(
        rowsOf(recording, times, dice),
        dice.pick([GONG_COLUMN_NAMES, SPREADSHEET_HEADINGS]),
        times,
        {
          separator: ';',
          end: '\r\n',
          cell: (value) => formatExcelCell(value, ['WAHR', 'FALSCH'], ','),
          isDecimalComma: true,
        },
      );
    },
  },
  {
    name: 'a spreadsheet, as text with tabs',
    write: (recording, dice) => {
      const times = numericTimestamps(dice, 6);
      return formatCsvTable(rowsOf(recording, times, dice), SPREADSHEET_HEADINGS, times, {
        separator: '\t',
        end: '\r\n',
        cell: (value) => formatExcelCell(value, ['TRUE', 'FALSE'], '.'),
      });
    },
  },
  {
    name: "Python's csv module",
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'us', DATE_STYLES.python),
      ]);
      return formatCsvTable(
        rowsOf(recording, times, dice),
        dice.pick([GONG_COLUMN_NAMES, SNAKE_CASE_NAMES]),
        times,
        {
          separator: ',',
          end: '\r\n',
          cell: formatPythonCell,
        },
      );
    },
  },
  {
    name: 'pandas',
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'us', DATE_STYLES.python),
      ]);
      return formatPandasCsv(
        rowsOf(recording, times, dice),
        dice.pick([GONG_COLUMN_NAMES, SNAKE_CASE_NAMES]),
        times,
      );
    },
  },
  {
    name: "Python's json, one object a line",
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'us', DATE_STYLES.pythonIso),
      ]);
      const rows = rowsOf(recording, times, dice);
      return `${formatRowsAsObjects(rows, dice.pick([GONG_COLUMN_NAMES, SNAKE_CASE_NAMES]), times, formatSpacedObject).join('\n')}\n`;
    },
  },
  {
    name: "Python's json, indented",
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'us', DATE_STYLES.python),
      ]);
      const rows = rowsOf(recording, times, dice);
      const one = (fields: readonly (readonly [string, string])[]): string =>
        `    {\n${fields.map(([name, text]) => `        ${JSON.stringify(name)}: ${text}`).join(',\n')}\n    }`;
      return `[\n${formatRowsAsObjects(rows, dice.pick([GONG_COLUMN_NAMES, SNAKE_CASE_NAMES]), times, one).join(',\n')}\n]`;
    },
  },
  {
    name: "Go's encoding/csv",
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice, 0),
        dateTimestamps(dice, dice.pick(['ns', 'us']), DATE_STYLES.go),
        dateTimestamps(dice, 'ns', DATE_STYLES.rfc3339Nano),
        durationTimestamps(dice),
      ]);
      return formatCsvTable(
        rowsOf(recording, times, dice),
        dice.pick([GO_COLUMN_NAMES, GONG_COLUMN_NAMES]),
        times,
        {
          separator: ',',
          end: '\n',
          cell: plainCell,
        },
      );
    },
  },
  {
    name: "Go's encoding/json",
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice, 0),
        dateTimestamps(dice, dice.pick(['ns', 'us']), DATE_STYLES.rfc3339Nano),
      ]);
      const rows = rowsOf(recording, times, dice);
      return `${formatRowsAsObjects(rows, GO_COLUMN_NAMES, times, formatCompactObject).join('\n')}\n`;
    },
  },
  {
    name: 'JavaScript, one object a line',
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'ms', DATE_STYLES.iso),
      ]);
      const rows = rowsOf(recording, times, dice);
      return `${formatRowsAsObjects(rows, CAMEL_CASE_NAMES, times, formatCompactObject, undefined).join('\n')}\n`;
    },
  },
  {
    name: 'JavaScript, one array',
    write: (recording, dice) => {
      const times = dice.pick([
        numericTimestamps(dice),
        dateTimestamps(dice, 'ms', DATE_STYLES.iso),
      ]);
      const rows = rowsOf(recording, times, dice);
      return `[${formatRowsAsObjects(rows, dice.pick([CAMEL_CASE_NAMES, GONG_COLUMN_NAMES]), times, formatCompactObject, undefined).join(',')}]`;
    },
  },
  {
    name: 'R',
    write: (recording, dice) => {
      const times = numericTimestamps(dice, 3);
      return formatCsvTable(rowsOf(recording, times, dice), GONG_COLUMN_NAMES, times, {
        separator: ',',
        end: '\n',
        cell: (value) =>
          value === null
            ? 'NA'
            : typeof value === 'boolean'
              ? String(value).toUpperCase()
              : plainCell(value),
        isQuoted: (text) => text !== 'NA' && !/^(?:-?[\d.e-]+|TRUE|FALSE|)$/.test(text),
      });
    },
  },
  {
    name: "Jepsen's history.edn",
    options: { nil: 'absent' },
    write: (recording) =>
      jepsenRows(recording)
        .map((fields) => `{${fields.map(([name, text]) => `:${name} ${text}`).join(', ')}}\n`)
        .join(''),
  },
  {
    name: "Jepsen's history.txt",
    options: { nil: 'absent' },
    write: (recording) =>
      jepsenRows(recording)
        .map((fields) => {
          const its = new Map(fields);
          const fieldsText = ['process', 'type', 'f', 'value'].map((name) => its.get(name));
          return `${fieldsText.join('\t')}\n`;
        })
        .join(''),
  },
];
