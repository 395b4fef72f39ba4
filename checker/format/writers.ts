import type { HistoryEvent, Json } from '../history/history.ts';
import { writeEdn, writeEdnLine, keywordOf } from './edn/edn-writer.ts';
import { nameOfCell, valueOfCell } from './csv/cells.ts';
import { NIL_IS_ABSENT } from './formats.ts';
import { READS, WRITES } from './functions.ts';
import { writeJsonlLine } from './json/jsonl.ts';

/** Writes a history in one format. */
export interface HistoryWriter {
  /** What stands before all events; nothing where there is nothing to say. */
  readonly head: string;
  /** One event, its newline included. */
  write(event: HistoryEvent): string;
  /** What could not be said of the events so far: a sentence each, for people. */
  readonly losses: readonly string[];
  /** False where events lose their times, so that their order is all that is left. Default true. */
  readonly hasTimes?: boolean;
}

/** Formats that can be written. */
export type WritableFormat = 'jsonl' | 'edn' | 'txt' | 'csv';

export const WRITERS: ReadonlyMap<WritableFormat, () => HistoryWriter> = new Map<
  WritableFormat,
  () => HistoryWriter
>([
  ['jsonl', () => ({ head: '', write: writeJsonlLine, losses: [] })],
  ['edn', () => ({ head: `${NIL_IS_ABSENT}\n`, write: writeEdnLine, losses: [] })],
  ['csv', () => ({ head: `${COLUMNS.join(',')}\n`, write: csvRow, losses: [] })],
  ['txt', () => new TxtWriter()],
]);

const COLUMNS = [
  'time',
  'type',
  'process',
  'f',
  'key',
  'value',
  'node',
  'intended',
  'applied',
  'error',
  'servedBy',
  'term',
  'appliedIndex',
] as const satisfies readonly (keyof HistoryEvent)[];

function csvRow(event: HistoryEvent): string {
  const fields = COLUMNS.map((column) => {
    if (column === 'value') return csvValue(event.value);
    const its = event[column];
    if (its === undefined) return '';
    return typeof its === 'string' ? csvText(asRead(its, nameOfCell)) : String(its);
  });
  return `${fields.join(',')}\n`;
}

function csvValue(value: Json): string {
  if (value === null) return '';
  return csvText(typeof value === 'string' ? asRead(value, valueOfCell) : JSON.stringify(value));
}

/**
 * A text that a cell gives back: as JSON where it would be read as something else, or a spreadsheet would take it
 * for a formula.
 */
function asRead(text: string, read: (cell: string) => Json | undefined): string {
  return read(text) === text && !/^[=+\-@\t\r]/.test(text) ? text : JSON.stringify(text);
}

/** Quotes stand around all that is not plain, so that it is read as it is: blanks, and nothing at all. */
function csvText(text: string): string {
  return /^[\w.:/@#-]+$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
}

/** Lines of Jepsen's `history.txt`, which know no keys but those of independent tuples, and no times. */
class TxtWriter implements HistoryWriter {
  readonly head = '';
  readonly hasTimes = false;
  #observations = 0;
  #keys = 0;
  #absent = 0;
  /** The value of the pending invocation of each process. */
  readonly #arguments = new Map<HistoryEvent['process'], Json>();

  get losses(): readonly string[] {
    return [
      ...(this.#keys > 0
        ? ['keys stand in pairs with their values: read it with --independent']
        : []),
      ...(this.#absent > 0
        ? [
            'reads that found no value say nil, which is taken for unknown: read it with --nil absent',
          ]
        : []),
      ...(this.#observations > 0
        ? [
            `${this.#observations} conditions that did not hold count as failed, and are no observations`,
          ]
        : []),
      'times and nodes cannot be said',
    ];
  }

  write({ process, type, f, key, applied, error, ...event }: HistoryEvent): string {
    // In Jepsen's formats, the completion of a write repeats the value of its invocation.
    const isEcho = type === 'ok' && WRITES.includes(f);
    const recorded = type === 'invoke' && READS.includes(f) ? null : event.value;
    const value = isEcho ? (this.#arguments.get(process) ?? recorded) : recorded;
    if (type === 'invoke') this.#arguments.set(process, value);
    else this.#arguments.delete(process);
    if (key !== undefined) this.#keys++;
    if (applied === false) this.#observations++;
    if (type === 'ok' && value === null && (f === 'read' || f === 'get')) this.#absent++;
    const pair = key === undefined ? value : [key, value];
    const fields = [
      typeof process === 'string' ? `:${process}` : String(process),
      `:${applied === false ? 'fail' : type}`,
      keywordOf(f),
      writeEdn(pair),
      ...(error === undefined ? [] : [writeEdn(error)]),
    ];
    return `${fields.join('\t')}\n`;
  }
}
