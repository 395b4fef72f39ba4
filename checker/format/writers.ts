import type { HistoryEvent, Json } from '../history/history.ts';
import { isReadStep, isTxnStepList } from '../steps.ts';
import { writeEdn, writeEdnLine, writeKeyword } from './edn/edn-writer.ts';
import { parseNameCell, parseCellValue } from './csv/cells.ts';
import { NIL_IS_ABSENT_COMMENT } from './formats.ts';
import { READ_FUNCTIONS, WRITE_FUNCTIONS } from './functions.ts';
import { writeJsonlLine } from './json/jsonl.ts';
import { sameJson } from '../history/json.ts';
import { isAcknowledgement } from './event-type-aliases.ts';

/** Serializes the events of a history in one format. */
export interface HistoryWriter {
  /** The text before the first event; may be empty. */
  readonly head: string;
  /** Returns the line for one event, including its newline. */
  write(event: HistoryEvent): string;
  /** Human-readable notes on information that the format could not represent. */
  readonly losses: readonly string[];
  /** False if the format drops timestamps and keeps only the order. Defaults to true. */
  readonly hasTimes?: boolean;
}

/** A format that `WRITERS` can write. */
export type WritableFormat = 'jsonl' | 'edn' | 'txt' | 'csv';

/** Creates a writer for each writable format. Output its `head`, then `write` each event. */
export const WRITERS: ReadonlyMap<WritableFormat, () => HistoryWriter> = new Map<
  WritableFormat,
  () => HistoryWriter
>([
  ['jsonl', () => ({ head: '', write: writeJsonlLine, losses: [] })],
  ['edn', () => ({ head: `${NIL_IS_ABSENT_COMMENT}\n`, write: writeEdnLine, losses: [] })],
  ['csv', () => new CsvWriter()],
  ['txt', () => new TxtWriter()],
]);

const CSV_COLUMN_NAMES = [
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

class CsvWriter implements HistoryWriter {
  readonly head = `${CSV_COLUMN_NAMES.join(',')}\n`;
  #redirects = 0;

  get losses(): readonly string[] {
    if (this.#redirects === 0) return [];
    return [`redirects are not written (${this.#redirects}), so those operations look forwarded`];
  }

  write(event: HistoryEvent): string {
    if (event.isRedirected === true) this.#redirects++;
    return formatCsvRow(event);
  }
}

function formatCsvRow(event: HistoryEvent): string {
  const fields = CSV_COLUMN_NAMES.map((column) => {
    if (column === 'value') return formatCsvValue(event.value);
    const its = event[column];
    if (its === undefined) return '';
    return typeof its === 'string'
      ? quoteCsvText(escapeAmbiguousText(its, parseNameCell))
      : String(its);
  });
  return `${fields.join(',')}\n`;
}

function formatCsvValue(value: Json): string {
  if (value === null) return '';
  return quoteCsvText(
    typeof value === 'string' ? escapeAmbiguousText(value, parseCellValue) : JSON.stringify(value),
  );
}

/** Encodes a string as JSON if it would otherwise be read as another value or as a formula. */
function escapeAmbiguousText(text: string, read: (cell: string) => Json | undefined): string {
  return read(text) === text && !/^[=+\-@\t\r]/.test(text) ? text : JSON.stringify(text);
}

/** Quotes all but simple strings, which preserves spaces and the empty string. */
function quoteCsvText(text: string): string {
  return /^[\w.:/@#-]+$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
}

/** Writes Jepsen's `history.txt`, which has no timestamps, and keys only as independent tuples. */
class TxtWriter implements HistoryWriter {
  readonly head = '';
  readonly hasTimes = false;
  #unappliedOps = 0;
  #writeResults = 0;
  #keys = 0;
  #absent = 0;
  /** The value of the pending invocation of each process. */
  readonly #arguments = new Map<HistoryEvent['process'], Json>();

  get losses(): readonly string[] {
    return [
      this.#keys > 0 && 'keys are written as [key value] pairs: read the file with --independent',
      this.#absent > 0 &&
        'reads of an absent key are written as nil, which defaults to unknown: read the file with --nil absent',
      this.#unappliedOps > 0 &&
        `${this.#unappliedOps} operations whose condition did not hold are written as failed, so their observations are lost`,
      this.#writeResults > 0 && `the results of writes are not written (${this.#writeResults})`,
      'times and nodes are not written',
    ].filter((loss) => loss !== false);
  }

  write({ process, type, f, key, applied, error, ...event }: HistoryEvent): string {
    // In Jepsen's formats, the completion of a write repeats the value of its invocation.
    const isEcho = type === 'ok' && WRITE_FUNCTIONS.includes(f);
    const recorded = type === 'invoke' && READ_FUNCTIONS.includes(f) ? null : event.value;
    const value = isEcho ? (this.#arguments.get(process) ?? recorded) : recorded;
    if (isEcho && recorded !== null && !sameJson(value, recorded) && !isAcknowledgement(recorded))
      this.#writeResults++;
    if (type === 'invoke') this.#arguments.set(process, value);
    else this.#arguments.delete(process);
    if (key !== undefined) this.#keys++;
    if (applied === false) this.#unappliedOps++;
    if (type === 'ok' && readsAbsentKey(f, value)) this.#absent++;
    const pair = key === undefined ? value : [key, value];
    const fields = [
      typeof process === 'string' ? `:${process}` : String(process),
      `:${applied === false ? 'fail' : type}`,
      writeKeyword(f),
      writeEdn(pair),
      ...(error === undefined ? [] : [writeEdn(error)]),
    ];
    return `${fields.join('\t')}\n`;
  }
}

function readsAbsentKey(f: string, result: Json): boolean {
  if (f !== 'txn') return result === null && READ_FUNCTIONS.includes(f);
  return isTxnStepList(result) && result.some((step) => isReadStep(step) && step[2] === null);
}
