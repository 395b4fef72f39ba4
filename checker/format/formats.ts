import { BracketedEntryReader } from './bracket-reader.ts';
import type { DecimalSeparator } from './csv/cells.ts';
import { CsvReader } from './csv/csv-reader.ts';
import { parseEdnOperation } from './edn/edn-operation.ts';
import type { EntryReader } from './entries.ts';
import { EtcdOperationConverter } from './etcd/etcd-operations.ts';
import { HistoryReader, type EventSink } from './history-reader.ts';
import {
  createHistoryTxtParser,
  isJsonLog,
  isJepsenLogLine,
  createJepsenLogParser,
} from './edn/jepsen-lines.ts';
import type { EntryInterpreter } from './interpreter.ts';
import { parseJson } from './json/json-value.ts';
import { LineReader } from './line-reader.ts';
import type { Mapping } from './mapping.ts';
import type { OperationParseOptions } from './parse-options.ts';
import { OperationInterpreter } from './operations.ts';
import { parsePlumeLine, PlumeInterpreter } from './plume.ts';
import { detectTableShape, detectTableByStructure } from './csv/table-shape.ts';
import { withoutCommentLines } from './json/comment-lines.ts';
import { withoutSkippedEntries } from './skipped-entries.ts';
import { JsonEntryReader } from './json/wrapper-reader.ts';

/** The name of a supported history file format. */
export type FormatName = 'jsonl' | 'etcd' | 'json' | 'edn' | 'txt' | 'log' | 'plume' | 'csv';

export interface Format {
  /** A one-line description for help output. */
  readonly about: string;
  /** The default meaning of a read of nil: the key was absent, or the result is unknown. */
  readonly nil: 'absent' | 'unknown';
  /** Whether a file that starts with `head` has this format. Tried in the order of `FORMATS`. */
  fits(head: string): boolean;
  entries(mapping: Mapping | undefined): EntryReader;
  /** Creates the interpreter for a format whose entries are not Jepsen-style operations. */
  readonly interpreter?: () => EntryInterpreter;
}

const OPERATION_LINE_PATTERN = /^(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/m;

/** The supported history formats, by name. */
export const FORMATS: ReadonlyMap<FormatName, Format> = new Map<FormatName, Format>([
  [
    'jsonl',
    {
      about: "Gong's format: one JSON event per line, with index, time, type, process, f and value",
      nil: 'absent',
      fits: isNativeFormat,
      entries: (mapping) => new JsonEntryReader(mapping),
    },
  ],
  [
    'etcd',
    {
      about:
        "operations.json of etcd's robustness tests: one client's file, or the whole directory",
      nil: 'absent',
      // Other users of Porcupine have the same outer fields.
      fits: (head) =>
        /^\s*\{\s*"ClientId"\s*:/.test(head) &&
        /"Input"\s*:\s*\{(?!\s*"(?:op|kind|key|value)")/i.test(head),
      entries: () => new BracketedEntryReader(parseJson),
      interpreter: () => new EtcdOperationConverter(),
    },
  ],
  [
    'json',
    {
      about: 'JSON objects with other or missing fields, in an array or concatenated',
      nil: 'absent',
      fits: (head) =>
        /^\s*(?:\[\s*)*\{\s*(?:"|\})/.test(withoutCommentLines(head)) && !isJsonLog(head),
      entries: (mapping) => new JsonEntryReader(mapping),
    },
  ],
  [
    'edn',
    {
      about: "Jepsen's history.edn, histories of Knossos, and the key-value files of Porcupine",
      nil: 'unknown',
      // CSV comments also start with `#`, but a space follows it.
      fits: (head) =>
        /^(?:[\s,]|;[^\n]*(?:\n|$))*(?:#(?:[{_]|[\w./-]+\s*[[({"])|['^]*[[({])/.test(head) &&
        !isJsonLog(head),
      entries: () => new BracketedEntryReader(parseEdnOperation),
    },
  ],
  [
    'txt',
    {
      about: "Jepsen's history.txt",
      nil: 'unknown',
      fits: (head) => /^\s*(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/.test(head),
      entries: () => new LineReader(createHistoryTxtParser()),
    },
  ],
  [
    'log',
    {
      about: "Jepsen's log, as Porcupine reads it",
      nil: 'absent',
      fits: (head) => head.split('\n').some(isJepsenLogLine),
      entries: () => new LineReader(createJepsenLogParser()),
    },
  ],
  [
    'plume',
    {
      about: 'the text of Plume and PolySI: r(KEY,VALUE,SESSION,TRANSACTION) or w(…) on each line',
      nil: 'absent',
      fits: (head) => /^\s*[rw]\(\s*-?\d/.test(head),
      entries: () => new LineReader(parsePlumeLine),
      interpreter: () => new PlumeInterpreter(),
    },
  ],
  [
    'csv',
    {
      about: 'a table with process, type, f, key and value; start and end if a row is an operation',
      nil: 'absent',
      fits: (head) =>
        !OPERATION_LINE_PATTERN.test(head) &&
        (detectTableShape(head) ?? detectTableByStructure(head)) !== undefined,
      entries: (mapping) => new CsvReader({ mapping }),
    },
  ],
]);

/** The source of the event order: the line order of the file, or the timestamps. */
export type EventOrder = 'lines' | 'time';

/** Whether the first line looks like an event in Gong's format. The rest may be corrupt. */
function isNativeFormat(head: string): boolean {
  const [first = ''] = withoutCommentLines(head).trimStart().split('\n', 1);
  // Other formats may have an index too, but lack times or use strings as processes.
  const isForeign =
    /"process"\s*:\s*"(?!nemesis")/.test(first) ||
    (/\}\s*$/.test(first) && !/"time"\s*:/.test(first));
  return /^\s*\{.*"index"\s*:/.test(first) && /"process"\s*:/.test(first) && !isForeign;
}

/** Detects the format of a history from the start of its text; undefined if no format matches. */
export function detectFormat(head: string): FormatName | undefined {
  const text = head.replace(/^\uFEFF/, '');
  for (const [name, format] of FORMATS) if (format.fits(text)) return name;
  return undefined;
}

/** The leading comment that marks an EDN history in which nil means "absent". */
export const NIL_IS_ABSENT_COMMENT = '; a read of nil found no value';

/** Returns the meaning of nil that a file declares in its leading comment, if any. */
export function toldNil(head: string): 'absent' | undefined {
  return head.startsWith(NIL_IS_ABSENT_COMMENT) ? 'absent' : undefined;
}

/** Options that resolve what a file's format leaves ambiguous. */
export interface ReadOptions extends Partial<OperationParseOptions> {
  /** The decimal separator of a CSV file. Detected by default. */
  readonly decimal?: DecimalSeparator;
  /** The order to use if timestamps contradict the line order. Detected by default. */
  readonly order?: EventOrder;
  /**
   * Whether a completion's value is only the response and never replaces the invocation's value.
   * This is the default in all formats except Jepsen's.
   */
  readonly isAnswerApart?: boolean;
}

/**
 * Opens a streaming reader that parses a history in the named format and passes its events to
 * `sink`.
 *
 * @param isShared - allocates any columns in shared memory, for use by other threads
 */
export function openHistory(
  name: FormatName,
  options: ReadOptions,
  sink: EventSink,
  isShared: boolean = false,
): HistoryReader {
  const format = FORMATS.get(name);
  if (format === undefined) throw new RangeError(`unknown history format ${name}`);
  const { mapping } = options;
  const interpreter = format.interpreter?.();
  if (interpreter !== undefined) {
    return new HistoryReader(format.entries(mapping), interpreter, sink);
  }
  if (name === 'csv') return openCsvPipeline(options, sink, isShared).reader;
  const meaning = { nil: format.nil, ...options };
  const fields = name === 'json' ? 'fields' : name === 'jsonl' ? 'own' : 'exact';
  const operations = new OperationInterpreter(meaning, { fields, isShared });
  const entries = withoutSkippedEntries(format.entries(mapping), mapping);
  return new HistoryReader(entries, operations, sink, name === 'jsonl');
}

/** The components of a CSV history reader. */
export interface CsvPipeline {
  readonly reader: HistoryReader;
  readonly table: CsvReader;
  readonly operations: OperationInterpreter;
}

export function openCsvPipeline(
  options: ReadOptions,
  sink: EventSink,
  isShared: boolean,
): CsvPipeline {
  const table = new CsvReader(options);
  const meaning = { nil: 'absent', ...options } as const;
  const operations = new OperationInterpreter(meaning, { fields: () => table.names, isShared });
  return { reader: new HistoryReader(table, operations, sink), table, operations };
}
