import { dirname } from 'node:path';
import {
  detectFormat,
  FORMATS,
  openColumns,
  toldNil,
  withPlainTexts,
  type ColumnError,
  type ColumnResult,
  type FormatName,
  type Json,
  type ReadColumns,
  type ReadOptions,
} from '../../../checker/linearizability.ts';
import {
  canUseStrictReader,
  type EntryObserver,
  isStrictJsonl,
} from '../../../checker/internal.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  type ByteSource,
  decodeLeadingBytes,
  FORMAT_SNIFF_BYTES,
  readLeadingBytes,
  toReadError,
} from './byte-source.ts';
import { singleEtcdClientFileError } from './location.ts';
import { listEtcdClientFiles } from './find-history.ts';
import type { RewindableHistoryInput } from './input.ts';
import { openHistorySource } from './source.ts';
import { rejectFieldConflict } from './field-conflict.ts';
import { withWritesAsSwaps } from './previous-values.ts';

/** A history read from a file, stored in columns that worker threads can share. */
export interface LoadedHistory extends Omit<ReadColumns, 'torn'> {
  /** True when the last line has no newline, because its writer was interrupted. */
  readonly isTorn: boolean;
  /** False if reading was aborted before the end of the file. */
  readonly isWhole: boolean;
  /** For merged logs, returns the file that contains the event at an index. */
  readonly fileOf?: (index: number) => string;
}

/** The initial state of an object. `unknown` allows any state. */
export type InitialState =
  | { readonly type: 'known'; readonly state: Json }
  | { readonly type: 'unknown' };

export interface InitialStates {
  /** The state of every key not in `byKey`. By default those objects start empty. */
  readonly all?: InitialState | undefined;
  readonly byKey?: ReadonlyMap<string, InitialState> | undefined;
}

export interface HistoryReadSettings extends ReadOptions {
  /** By default the format is detected from the start of the file. */
  readonly format?: FormatName | undefined;
  /** The initial states of the objects. They affect only checking, not the events that are read. */
  readonly firstStates?: InitialStates | undefined;
  /** With `text`, numbers and booleans are compared as strings, so 7 equals "7". */
  readonly values?: 'text' | undefined;
  /** Makes a stream of events reject a time beside a duration unless `timeIs` gives its meaning. */
  readonly mustStateTime?: true;
}

export interface ReadHistoryOptions {
  readonly reading?: HistoryReadSettings | undefined;
  /** If set, the bytes come from this source and the path is used only in messages. */
  readonly source?: ByteSource | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Wraps the synchronous work after the last chunk, for example to make it interruptible. */
  readonly guard?: (<T>(work: () => T) => T | Promise<T>) | undefined;
  /** Called whenever the reading of a file starts. */
  readonly createObserver?: ((path: string, format: FormatName) => EntryObserver) | undefined;
  /** Called after each chunk with the bytes read so far and the total size, if known. */
  readonly onRead?:
    | ((read: { readonly position: number; readonly size: number | undefined }) => void)
    | undefined;
}

/** The magic string at the start of Jepsen's binary `test.jepsen` files. */
const JEPSEN_FILE_MAGIC = 'JEPSEN';

/**
 * Reads a history in any supported format. The file may be compressed, growing or truncated.
 *
 * @param path - a file path, or `-` for standard input
 * @throws UserError GONG-E101 (unreadable file), GONG-E102 (invalid event), GONG-E103 (events do
 *   not form a history) or GONG-E108 (unknown format)
 */
export async function readHistory(
  path: string,
  options: ReadHistoryOptions = {},
): Promise<LoadedHistory> {
  const { reading = {}, signal, onRead, guard = (work) => work() } = options;
  let isWhole: boolean;
  let result: ColumnResult;
  try {
    await using source = options.source ?? (await openHistorySource(path));
    let chunk = await readLeadingBytes(source, FORMAT_SNIFF_BYTES);
    const { format, options: chosen } = resolveReadOptions(
      path,
      decodeLeadingBytes(chunk),
      reading,
    );
    const bytesExpected = source.isCompressed ? 0 : (source.size ?? 0);
    const observer = options.createObserver?.(path, format);
    const reader = openColumns(format, chosen, { isShared: true, bytesExpected, observer });
    for (; chunk.length > 0; chunk = await source.next()) {
      if (signal?.aborted === true) break;
      const error = reader.push(chunk);
      if (error !== undefined) throw malformedHistoryError(path, error);
      onRead?.({ position: source.position, size: source.size });
    }
    isWhole = chunk.length === 0;
    result = await guard(() => reader.finish(isWhole));
  } catch (cause) {
    throw toReadError(path, cause) ?? cause;
  }
  if (!result.ok) throw malformedHistoryError(path, result.error);
  const { torn, ...history } = result.history;
  rejectFieldConflict(path, history.fields);
  const columns =
    reading.writeResults === 'previous' ? withWritesAsSwaps(path, history) : history.columns;
  const read = { ...history, columns, isTorn: torn && isWhole, isWhole };
  if (reading.values !== 'text') return read;
  return { ...read, columns: await guard(() => withPlainTexts(read.columns)) };
}

/** A history with the read options that reproduce the same operations. */
export interface HistoryWithReadSettings extends LoadedHistory {
  readonly reading: HistoryReadSettings;
}

/**
 * Like `readHistory`, but falls back to the general reader if the strict reader of Gong's format
 * rejects a line, because other tools use Gong's fields less strictly. Missing lines remain an
 * error.
 */
export async function readHistoryWithFallback(
  input: Pick<RewindableHistoryInput, 'path' | 'head' | 'source'>,
  options: Omit<ReadHistoryOptions, 'source'>,
): Promise<HistoryWithReadSettings> {
  const { path, head } = input;
  const read = async (reading: HistoryReadSettings): Promise<HistoryWithReadSettings> => ({
    ...(await readHistory(path, { ...options, reading, source: await input.source() })),
    reading,
  });
  const { reading = {} } = options;
  try {
    return await read(reading);
  } catch (error) {
    if (!(error instanceof MalformedHistoryError) || error.problem === 'index-mismatch')
      throw error;
    const { format, options: chosen } = resolveReadOptions(path, head, reading);
    if (format !== 'jsonl' || reading.format !== undefined || !canUseStrictReader(chosen))
      throw error;
    return read({ ...reading, nil: 'absent' }).catch((second: unknown) => {
      throw second instanceof UserError && second.code !== 'GONG-E630' ? error : second;
    });
  }
}

/**
 * Determines the format and read options from a file's first bytes and the flags.
 *
 * @throws UserError GONG-E108 if the format is unknown
 */
export function resolveReadOptions(
  path: string,
  head: string,
  reading: HistoryReadSettings,
): { readonly format: FormatName; readonly options: ReadOptions } {
  // Initial states and `values` apply only after reading.
  const {
    format: givenFormat,
    nil,
    firstStates,
    values: _values,
    mustStateTime: _,
    ...more
  } = reading;
  const format = givenFormat ?? resolveFormat(path, head, reading);
  if (format === 'etcd') rejectSingleEtcdClientFile(path);
  if (format === 'plume' && firstStates !== undefined) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E392',
      what: `--initial does not apply to ${path}`,
      why: 'in the text of Plume and PolySI, every key starts with 0',
      fix: 'omit --initial',
    });
  }
  const declaredNil = toldNil(head);
  const nilMeaning = nil ?? declaredNil;
  const options = {
    ...more,
    ...(nilMeaning === undefined ? {} : { nil: nilMeaning }),
    ...(declaredNil === undefined ? {} : { isAnswerApart: true }),
  };
  if (format !== 'jsonl') return { format, options };
  const { isIndependent, isTransactional, ...others } = options;
  const isStated = isIndependent === true || isTransactional === true;
  const isNative = !isStated && canUseStrictReader(others) && isStrictJsonl(head, options);
  return { format, options: isNative ? others : { nil: 'absent', ...options } };
}

/** Returns the meaning of a nil read in the file. Throws GONG-E108 if the format is unknown. */
export function resolveNilMeaning(
  path: string,
  head: string,
  reading: HistoryReadSettings,
): HistoryReadSettings['nil'] {
  const { format, options } = resolveReadOptions(path, head, reading);
  return options.nil ?? FORMATS.get(format)?.nil;
}

/** Throws GONG-E110 for one client's file of an etcd report, which cannot be checked alone. */
function rejectSingleEtcdClientFile(path: string): void {
  const report = dirname(dirname(path));
  if (!/client-\d+[/\\]operations\.json$/.test(path) || listEtcdClientFiles(report).length < 2)
    return;
  throw singleEtcdClientFileError(path, report);
}

function resolveFormat(path: string, text: string, { mapping }: HistoryReadSettings): FormatName {
  // A damaged or empty `.jsonl` file is still read as JSONL, which gives a better error.
  const format = detectFormat(text) ?? (/\.jsonl(?:\.\w+)?$/i.test(path) ? 'jsonl' : undefined);
  // Other Porcupine-based tests use etcd's field names; a field mapping marks such a file.
  if (format === 'etcd' && mapping !== undefined) return 'json';
  const isJepsen = text.startsWith(JEPSEN_FILE_MAGIC);
  if (format !== undefined && !isJepsen) return format;
  if (text.trim() === '') return 'jsonl';
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E108',
    what: isJepsen
      ? `${path} is a binary Jepsen file`
      : `${path} is not in a supported history format`,
    why: isJepsen
      ? 'the file stores an entire test in a format that only Jepsen can read'
      : 'the file does not start with JSON, EDN, a log line or a table of operations',
    fix: isJepsen
      ? "pass the history.edn in the same directory; if there is none, create it in Jepsen's " +
        'REPL: (jepsen.store/write-history! (jepsen.store/test "DIRECTORY"))'
      : 'run gong explain-format to list the supported formats, and select one with --format',
  });
}

/** A line is not a valid event, or an event is inconsistent with the preceding events. */
class MalformedHistoryError extends UserError {
  problem: ColumnError['code'];
}

export function malformedHistoryError(path: string, error: Omit<ColumnError, 'type'>): UserError {
  const column = error.column === undefined ? '' : `:${error.column}`;
  const what = `${path}:${error.line}${column}: ${error.message}`;
  if (error.code !== undefined) {
    const why = PAIRING_ERROR_REASONS[error.code];
    const fix =
      'correct the history or the recorder that wrote it; for the logs of several clients, pass --merge';
    const parts = { kind: 'usage', code: 'GONG-E103', what, why, fix } as const;
    return Object.assign(new MalformedHistoryError(parts), { problem: error.code });
  }
  return new MalformedHistoryError({
    kind: 'usage',
    code: 'GONG-E102',
    what,
    why:
      error.column === undefined
        ? 'a history has one JSON event per line, and only its last line may be incomplete'
        : 'the entry is not a valid operation in this history format',
    fix: 'correct the line; Gong does not skip it, because an incomplete history proves nothing',
  });
}

const PAIRING_ERROR_REASONS = {
  'index-mismatch':
    'index must equal the position of the event, so lines are missing, repeated or reordered',
  'completion-without-invoke': 'a completion must follow an invocation by the same process',
  'process-busy': 'a process may have only one pending operation at a time',
  'process-retired':
    'after an info event the operation may still take effect, so its process id must not be reused',
  'wrong-function': 'a completion must have the same f as its invocation',
  'wrong-key': 'a completion must have the same key as its invocation',
  'nemesis-type': 'nemesis events must have the type info',
} as const;
