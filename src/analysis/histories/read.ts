import { dirname } from 'node:path';
import {
  detectFormat,
  FORMATS,
  openColumns,
  toldNil,
  withPlainTexts,
  type ColumnError,
  type ColumnReader,
  type ColumnResult,
  type FormatName,
  type Json,
  type ReadColumns,
  type ReadOptions,
} from '../../../checker/linearizability.ts';
import { isStrict, isStrictJsonl } from '../../../checker/internal.ts';
import { UserError } from '../../lib/user-error.ts';
import { HEAD_BYTES, headOf } from './byte-source.ts';
import { clientFiles, oneClientAlone } from './find-history.ts';
import type { HistoryInput } from './input.ts';
import { openSource, unreadable, type Source } from './source.ts';

/**
 * A history that was read from a file. Its operations are columns in memory that worker threads can
 * share.
 */
export interface ReadHistory extends Omit<ReadColumns, 'torn'> {
  /** True when the last line has no newline, because its writer was interrupted. */
  readonly isTorn: boolean;
  /** False when the signal came before the end of the file. */
  readonly isWhole: boolean;
  /** For merged logs: the file that contains the event at this position. */
  readonly fileOf?: (index: number) => string;
}

/** What an object held before the history began. `unknown` means that it may have held anything. */
export type FirstState =
  { readonly type: 'known'; readonly state: Json } | { readonly type: 'unknown' };

/** What the objects of a history held before it began. */
export interface FirstStates {
  /** For all keys that `byKey` does not name. Absent: those objects were new. */
  readonly all?: FirstState | undefined;
  readonly byKey?: ReadonlyMap<string, FirstState> | undefined;
}

/** How a file is to be read. */
export interface Reading extends ReadOptions {
  /** Absent: recognized by the beginning of the file. */
  readonly format?: FormatName | undefined;
  /** What the objects held before the history began. Only judging uses it; the events stay the same. */
  readonly firstStates?: FirstStates | undefined;
  /** `text`: numbers and booleans count as text, so that 7 and "7" are the same value. */
  readonly values?: 'text' | undefined;
}

export interface ReadHistoryOptions {
  readonly reading?: Reading | undefined;
  /** Present: the bytes come from here, and the path only names them. */
  readonly source?: Source | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Runs the work after the last piece, which does not yield. Default: calls it. */
  readonly guard?: (<T>(work: () => T) => T) | undefined;
  /** Called after each piece. @param position - of `size` bytes, which some sources do not know */
  readonly onRead?:
    ((read: { readonly position: number; readonly size: number | undefined }) => void) | undefined;
}

/** Jepsen's binary files begin with this. */
const JEPSEN = 'JEPSEN';

/**
 * Reads a history in any known format. The file may still be growing, or may have been cut short.
 *
 * @param path - path of a file, compressed or not, or `-` for standard input
 * @throws UserError `GONG-E101` the file cannot be read, `GONG-E102` an entry is no event,
 *   `GONG-E103` the events are no history, `GONG-E108` the format is none that is known
 */
export async function readHistory(
  path: string,
  options: ReadHistoryOptions = {},
): Promise<ReadHistory> {
  const { guard = (work) => work() } = options;
  let isWhole: boolean;
  let result: ColumnResult;
  try {
    await using source = options.source ?? (await openSource(path));
    const { reader, head } = await begin(path, source, options.reading);
    isWhole = await readAll(path, { source, reader, head }, options);
    result = guard(() => reader.finish(isWhole));
  } catch (cause) {
    throw unreadable(path, cause) ?? cause;
  }
  if (!result.ok) throw notHistory(path, result.error);
  const { torn, ...history } = result.history;
  const read = { ...history, isTorn: torn && isWhole, isWhole };
  if (options.reading?.values !== 'text') return read;
  return { ...read, columns: guard(() => withPlainTexts(read.columns)) };
}

/** A history, with the options that give the same operations again. */
export interface RepeatableHistory extends ReadHistory {
  readonly reading: Reading;
}

/**
 * Like `readHistory`. If the strict reader of Gong's format refuses a line, the general reader gets
 * the file: other tools use Gong's fields too, but less strictly. Missing lines stay an error.
 */
export async function readInput(
  input: Pick<HistoryInput, 'path' | 'head' | 'source'>,
  options: Omit<ReadHistoryOptions, 'source'>,
): Promise<RepeatableHistory> {
  const { path, head } = input;
  const read = async (reading: Reading): Promise<RepeatableHistory> => ({
    ...(await readHistory(path, { ...options, reading, source: await input.source() })),
    reading,
  });
  const { reading = {} } = options;
  try {
    return await read(reading);
  } catch (error) {
    if (!(error instanceof NoHistory) || error.problem === 'index-mismatch') throw error;
    const { format, options: chosen } = resolved(path, head, reading);
    if (format !== 'jsonl' || reading.format !== undefined || !isStrict(chosen)) throw error;
    return read({ ...reading, nil: 'absent' }).catch((second: unknown) => {
      throw second instanceof UserError ? error : second;
    });
  }
}

/** Reads the beginning of a file and opens a reader for its format. */
async function begin(
  path: string,
  source: Source,
  reading: Reading = {},
): Promise<{ readonly reader: ColumnReader; readonly head: Uint8Array }> {
  const head = await headOf(source, HEAD_BYTES);
  const { format, options } = resolved(path, textOf(head), reading);
  const bytesExpected = source.isCompressed ? 0 : (source.size ?? 0);
  return { reader: openColumns(format, options, { isShared: true, bytesExpected }), head };
}

/**
 * Finds out how to read a file, from its first bytes and from flags.
 *
 * @throws UserError GONG-E108
 */
export function resolved(
  path: string,
  head: string,
  reading: Reading,
): {
  readonly format: FormatName;
  readonly options: ReadOptions;
  /** Options that apply after reading. */
  readonly afterwards: Pick<Reading, 'firstStates' | 'values'>;
} {
  const { format = formatOf(path, head, reading), nil, firstStates, values, ...more } = reading;
  if (format === 'etcd') requireAllClients(path);
  const toldByGong = toldNil(head);
  const told = nil ?? toldByGong;
  const options = {
    ...more,
    ...(told === undefined ? {} : { nil: told }),
    ...(toldByGong === undefined ? {} : { isAnswerApart: true }),
  };
  const afterwards = { firstStates, values };
  if (format !== 'jsonl') return { format, options, afterwards };
  const { isIndependent, isTransactional, ...others } = options;
  const isStated = isIndependent === true || isTransactional === true;
  const isOwn = !isStated && isStrict(others) && isStrictJsonl(head, options);
  return { format, options: isOwn ? others : { nil: 'absent', ...options }, afterwards };
}

/** What a read of nil means in a file. @throws UserError GONG-E108 */
export function nilOf(path: string, head: string, reading: Reading): Reading['nil'] {
  const { format, options } = resolved(path, head, reading);
  return options.nil ?? FORMATS.get(format)?.nil;
}

/**
 * @throws UserError GONG-E110 for the file of a single client, which cannot be judged without the
 *   others
 */
function requireAllClients(path: string): void {
  const report = dirname(dirname(path));
  if (!/client-\d+[/\\]operations\.json$/.test(path) || clientFiles(report).length < 2) return;
  throw oneClientAlone(path, report);
}

export function textOf(head: Uint8Array): string {
  return new TextDecoder().decode(head.subarray(0, HEAD_BYTES));
}

/** @throws UserError GONG-E108 */
function formatOf(path: string, text: string, { mapping }: Reading): FormatName {
  // A damaged or empty `.jsonl` file is still read as JSONL, which gives a better error.
  const format = detectFormat(text) ?? (/\.jsonl(?:\.\w+)?$/i.test(path) ? 'jsonl' : undefined);
  // Other tests with Porcupine have the fields of etcd's, and a mapping says that this file is one.
  if (format === 'etcd' && mapping !== undefined) return 'json';
  if (format !== undefined && !text.startsWith(JEPSEN)) return format;
  if (text.trim() === '') return 'jsonl';
  const isJepsen = text.startsWith(JEPSEN);
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E108',
    what: isJepsen
      ? `${path} is a binary file of Jepsen's`
      : `${path} is no history in a format that is known`,
    why: isJepsen
      ? 'it holds a whole test, packed as only Jepsen reads it'
      : 'it begins neither with JSON or EDN nor with a line of a log or a table of operations',
    fix: isJepsen
      ? "pass the history.edn beside it; where there is none, make it at Jepsen's REPL: " +
        '(jepsen.store/write-history! (jepsen.store/test "DIRECTORY"))'
      : 'see gong explain-format for those that are known; --format chooses one',
  });
}

/** @returns false when the signal aborted before the end of the file */
async function readAll(
  path: string,
  parts: { readonly source: Source; readonly reader: ColumnReader; readonly head: Uint8Array },
  { signal, onRead }: ReadHistoryOptions,
): Promise<boolean> {
  const { source, reader } = parts;
  let chunk = parts.head;
  while (chunk.length > 0) {
    if (signal?.aborted === true) return false;
    const error = reader.push(chunk);
    if (error !== undefined) throw notHistory(path, error);
    onRead?.({ position: source.position, size: source.size });
    chunk = await source.next();
  }
  return true;
}

/** A line is no event, or an event cannot follow those before it. */
class NoHistory extends UserError {
  problem: ColumnError['code'];
}

export function notHistory(path: string, error: ColumnError): UserError {
  const column = error.column === undefined ? '' : `:${error.column}`;
  const what = `${path}:${error.line}${column}: ${error.message}`;
  if (error.code !== undefined) {
    const fix =
      'correct the history, or the recorder that wrote it; for the logs of several clients: --merge';
    const parts = { kind: 'usage', code: 'GONG-E103', what, why: WHY[error.code], fix } as const;
    return Object.assign(new NoHistory(parts), { problem: error.code });
  }
  return new NoHistory({
    kind: 'usage',
    code: 'GONG-E102',
    what,
    why:
      error.column === undefined
        ? 'a history has one JSON event per line, and only its last line may be torn'
        : 'that is no operation of a history in this format',
    fix: 'correct that line; a history with a line missing would prove nothing',
  });
}

const WHY = {
  'index-mismatch': 'index is the position of the event: lines are missing, repeated or reordered',
  'completion-without-invoke': 'a completion must follow an invocation by the same process',
  'process-busy': 'a process is single-threaded: one operation at a time',
  'process-retired': 'after info the operation may still happen, so its process id is retired',
  'wrong-function': 'a completion repeats the f of its invocation',
  'wrong-key': 'a completion repeats the key of its invocation',
  'nemesis-type': 'events of the nemesis are info always',
} as const;
