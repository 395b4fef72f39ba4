import { BracketReader } from './bracket-reader.ts';
import type { DecimalSign } from './csv/cells.ts';
import { CsvReader } from './csv/csv-reader.ts';
import { parseEdnOperation } from './edn/edn-operation.ts';
import type { EntryReader } from './entries.ts';
import { EtcdOperations } from './etcd/etcd-operations.ts';
import type { EventOrder } from './event-order.ts';
import { HistoryReader, type EventSink } from './history-reader.ts';
import { historyTxtLines, isJsonLog, isLogged, jepsenLogLines } from './edn/jepsen-lines.ts';
import type { Interpreter } from './interpreter.ts';
import { parseJson } from './json/json-value.ts';
import { LineReader } from './line-reader.ts';
import type { Mapping } from './mapping.ts';
import { Operations, type OperationOptions } from './operations.ts';
import { findTable, looksLikeTable } from './csv/table-shape.ts';

/** What a history may be written in. */
export type FormatName = 'jsonl' | 'etcd' | 'json' | 'edn' | 'txt' | 'log' | 'csv';

export interface Format {
  /** What it is, one line for people. */
  readonly about: string;
  /** What a read of nil has seen, where nobody says otherwise. */
  readonly nil: 'absent' | 'unknown';
  /** Whether a file that begins so has it. Asked in the order of `FORMATS`. */
  fits(head: string): boolean;
  entries(mapping: Mapping | undefined): EntryReader;
  /** Knows what entries mean, where they are not operations as Jepsen has them. */
  readonly interpreter?: () => Interpreter;
}

const OPERATION_LINE = /^(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/m;

/** Every format, by name. */
export const FORMATS: ReadonlyMap<FormatName, Format> = new Map<FormatName, Format>([
  [
    'jsonl',
    {
      about: "Gong's own: one event per line, as JSON with index, time, type, process, f and value",
      nil: 'absent',
      fits: (head) => isOwn(head),
      entries: () => new BracketReader(parseJson),
    },
  ],
  [
    'etcd',
    {
      about: "operations.json of etcd's robustness tests: of one client, or the directory of all",
      nil: 'absent',
      fits: (head) => /^\s*\{\s*"ClientId"\s*:/.test(head),
      entries: () => new BracketReader(parseJson),
      interpreter: () => new EtcdOperations(),
    },
  ],
  [
    'json',
    {
      about: 'objects of JSON with other fields, or without some: an array, or one after the other',
      nil: 'absent',
      fits: (head) => /^\s*(?:\[\s*)*\{\s*(?:"|\})/.test(head) && !isJsonLog(head),
      entries: () => new BracketReader(parseJson),
    },
  ],
  [
    'edn',
    {
      about: "Jepsen's history.edn, histories of Knossos, and the key-value files of Porcupine",
      nil: 'unknown',
      // A comment of a table begins with the same sign, and a blank.
      fits: (head) =>
        /^(?:[\s,]|;[^\n]*(?:\n|$))*(?:#(?:[{_]|[\w./-]+\s*[[({"])|['^]*[[({])/.test(head) &&
        !isJsonLog(head),
      entries: () => new BracketReader(parseEdnOperation),
    },
  ],
  [
    'txt',
    {
      about: "Jepsen's history.txt",
      nil: 'unknown',
      fits: (head) => /^\s*(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/.test(head),
      entries: () => new LineReader(historyTxtLines()),
    },
  ],
  [
    'log',
    {
      about: "Jepsen's log, as Porcupine reads it",
      nil: 'absent',
      fits: (head) => head.split('\n').some(isLogged),
      entries: () => new LineReader(jepsenLogLines()),
    },
  ],
  [
    'csv',
    {
      about: 'a table: process, type, f, key, value, and start and end for operations as a whole',
      nil: 'absent',
      fits: (head) =>
        !OPERATION_LINE.test(head) && (findTable(head) ?? looksLikeTable(head)) !== undefined,
      entries: (mapping) => new CsvReader({ mapping }),
    },
  ],
]);

/** An object with all that an event of ours has, on the first line; the rest may be damaged. */
function isOwn(head: string): boolean {
  const [first = ''] = head.trimStart().split('\n', 1);
  // Others may number their events as well, but have no times, or names for processes.
  const isOfOthers =
    /"process"\s*:\s*"(?!nemesis")/.test(first) ||
    (/\}\s*$/.test(first) && !/"time"\s*:/.test(first));
  return /^\s*\{.*"index"\s*:/.test(first) && /"process"\s*:/.test(first) && !isOfOthers;
}

/** @returns undefined when no format is known that begins so */
export function detectFormat(head: string): FormatName | undefined {
  const text = head.replace(/^\uFEFF/, '');
  for (const [name, format] of FORMATS) if (format.fits(text)) return name;
  return undefined;
}

/** A comment that a history in EDN begins with when its nils say that there was no value. */
export const NIL_IS_ABSENT = '; a read of nil found no value';

/** What a file says of its nils; undefined where it says nothing. */
export function toldNil(head: string): 'absent' | undefined {
  return head.startsWith(NIL_IS_ABSENT) ? 'absent' : undefined;
}

/** How a file is to be read, where its format leaves that open. */
export interface ReadOptions extends Partial<OperationOptions> {
  /** The sign before the fractions of numbers in a table; found by its numbers when absent. */
  readonly decimal?: DecimalSign;
  /** What counts where times contradict the order of lines; found when absent. */
  readonly order?: EventOrder;
  /**
   * Whether the value of a completion is what was answered, and never what was written in place of that which was asked
   * for. By default so in all formats but Jepsen's.
   */
  readonly isAnswerApart?: boolean;
}

/**
 * Reads a history of that format into a sink.
 *
 * @param isShared - whether columns that it makes itself lie in memory that other threads see
 */
export function openHistory(
  name: FormatName,
  options: ReadOptions,
  sink: EventSink,
  isShared: boolean = false,
): HistoryReader {
  const format = FORMATS.get(name);
  if (format === undefined) throw new RangeError(`there is no format ${name}`);
  const { mapping } = options;
  const interpreter = format.interpreter?.();
  if (interpreter !== undefined) {
    return new HistoryReader(format.entries(mapping), interpreter, sink);
  }
  if (name === 'csv') return openTable(options, sink, isShared).reader;
  const meaning = { nil: format.nil, ...options };
  const fields = name === 'json' ? 'fields' : name === 'jsonl' ? 'own' : 'exact';
  const operations = new Operations(meaning, { fields, isShared });
  return new HistoryReader(format.entries(mapping), operations, sink, name === 'jsonl');
}

/** The parts that read a table. */
export interface OpenTable {
  readonly reader: HistoryReader;
  readonly table: CsvReader;
  readonly operations: Operations;
}

export function openTable(
  { mapping, decimal, ...options }: ReadOptions,
  sink: EventSink,
  isShared: boolean,
): OpenTable {
  const table = new CsvReader({ mapping, decimal });
  const meaning = {
    nil: 'absent',
    ...options,
    ...(mapping === undefined ? {} : { mapping }),
  } as const;
  const operations = new Operations(meaning, { fields: () => table.names, isShared });
  return { reader: new HistoryReader(table, operations, sink), table, operations };
}
