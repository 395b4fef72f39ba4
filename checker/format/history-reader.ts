import type { HistoryError, HistoryErrorCode, LineOfEvent } from '../history/history-error.ts';
import type { HistoryEvent } from '../history/history.ts';
import type {
  EntryBatchResult,
  ParsedFileRecord,
  EntryReader,
  InputError,
  Position,
} from './entries.ts';
import type { TimeOriginAndUnit } from './timestamps.ts';
import type {
  ParsedEventCallback,
  EntryInterpreter,
  ColumnHistoryWithLines,
} from './interpreter.ts';
import type { HistoryValueShape } from './shape.ts';
import { concatBytes } from './text-encoding.ts';
import type { FieldReport } from './fields/usage.ts';
import type { EntryObserver } from './entry-observer.ts';
import { asObjectOrEmpty } from '../history/json.ts';

/** A consumer of history events, in order. */
export interface EventSink {
  /** Returns an error if the event is inconsistent with the earlier events. */
  add(event: HistoryEvent, lineOf?: LineOfEvent): HistoryError | undefined;
}

/** An error in a history file. */
export interface ReadError extends InputError {
  /** Set if the event is well-formed but inconsistent with the earlier events. */
  readonly code?: HistoryErrorCode;
}

/** The number of characters without an operation after which the reader gives up. */
const CHARACTERS_WITHOUT_ENTRY_MAX = 16 * 1024 * 1024;
/** The number of leading characters from which the meaning of the fields is inferred. */
const INFERENCE_SAMPLE_CHARS = 1 << 15;
/** The minimum number of entries to sample, even if they exceed `INFERENCE_SAMPLE_CHARS`. */
const SAMPLED_ENTRIES_MIN = 8;
const NEWLINE = 10;

/**
 * Parses a history of any format from byte chunks and passes its events to a sink. It records the
 * line of each event, because events and lines need not correspond one to one.
 */
export class HistoryReader {
  /** @internal Must be set before the first chunk. */
  observer: EntryObserver | undefined;
  readonly #entries: EntryReader;
  readonly #interpreter: EntryInterpreter;
  readonly #sink: EventSink;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  readonly #lines = new EventLineNumbers();
  /** The bytes of an incomplete UTF-8 character at the end of the last chunk. */
  #rest: Uint8Array = new Uint8Array(0);
  #line = 1;
  #charactersWithoutEntry = 0;
  #error: ReadError | undefined;
  /** The first entries, buffered until the sample is complete; undefined afterwards. */
  #first: ParsedFileRecord[] | undefined;
  #characters = 0;
  /** The number of entries within the first `INFERENCE_SAMPLE_CHARS` characters. */
  #samples = 0;
  /** The entries that wait for the decision on the shape; undefined afterwards. */
  #probed: ParsedFileRecord[] | undefined;
  readonly #isNativeFormat: boolean;
  #isTorn = false;

  /** @param isOwn - true for Gong's format, in which the last line may be torn */
  constructor(entries: EntryReader, interpreter: EntryInterpreter, sink: EventSink, isOwn = false) {
    this.#isNativeFormat = isOwn;
    if (interpreter.probe !== undefined) this.#probed = [];
    this.#entries = entries;
    this.#interpreter = interpreter;
    this.#sink = sink;
    if (interpreter.learn !== undefined) this.#first = [];
  }

  /** The 1-based line of each event; undefined if every event's line equals its position. */
  get lines(): Int32Array | undefined {
    return this.#lines.toArray();
  }

  /** Like `lines`, but never undefined. */
  get allLines(): Int32Array {
    return this.#lines.toArray() ?? consecutiveIntegers(this.#lines.length);
  }

  /** Whether the reader is between entries and has nothing buffered. */
  get isBetween(): boolean {
    const isHolding = this.#first !== undefined || this.#probed !== undefined;
    return this.#rest.length === 0 && !isHolding && this.#entries.isBetween;
  }

  /** Final after the end of the input. */
  get shape(): HistoryValueShape | undefined {
    return this.#interpreter.shape;
  }

  /** Whether an incomplete last line was dropped. */
  get isTorn(): boolean {
    return this.#isTorn;
  }

  /** Whether a rising `index` shows that the file is one log. */
  get isNumbered(): boolean {
    const { lastIndex = Number.NaN } = this.#interpreter;
    // Gong's format requires each position as the index, so even joined logs may be numbered.
    const isPosition = this.#isNativeFormat && lastIndex < this.#lines.length;
    return Number.isFinite(lastIndex) && !isPosition;
  }

  /** Whether the events of one client have more than one process number. */
  get hasSplitClients(): boolean {
    return this.#interpreter.hasSplitClients ?? false;
  }

  /** The 1-based number of the next line. */
  get line(): number {
    return this.#line;
  }

  /** Counts a line that the fast path parsed. `hasEvent` is whether it produced an event. */
  skipLine(hasEvent: boolean = true): void {
    if (hasEvent) this.#lines.push(this.#line);
    this.#line++;
    this.#entries.skipLine();
  }

  /** Whether any event has a timestamp. */
  get hasTimes(): boolean {
    return this.#interpreter.hasTimes ?? true;
  }

  /** The origin and unit of the timestamps; undefined if they are not comparable across files. */
  get clock(): TimeOriginAndUnit | undefined {
    return this.#interpreter.clock;
  }

  /** The original names of processes that had to be renumbered. */
  get processNames(): ReadonlyMap<number, string> {
    return this.#interpreter.processNames ?? new Map();
  }

  /** Human-readable notes on input that was skipped or ambiguous. */
  get remarks(): readonly string[] {
    const { remarks, ledger } = this.#interpreter;
    return [...this.#entries.remarks, ...remarks, ...ledger.remarks];
  }

  /** How the fields of the file were used. Final after the end of the input. */
  get fields(): FieldReport {
    return this.#interpreter.fields ?? this.#interpreter.ledger.report;
  }

  /** Parses a chunk, which the caller may then reuse. Returns the first error, which is final. */
  push(chunk: Uint8Array): ReadError | undefined {
    const bytes = this.#rest.length === 0 ? chunk : concatBytes(this.#rest, chunk);
    const end = completeUtf8Length(bytes);
    let text: string;
    try {
      text = this.#decoder.decode(bytes.subarray(0, end), { stream: true });
    } catch {
      // An error in an earlier line takes precedence over the encoding error.
      const before = decodeValidLines(bytes);
      return this.#readDecodedText(before) ?? this.#flushBufferedEntries() ?? this.#encodingError();
    }
    this.#rest = new Uint8Array(bytes.subarray(end));
    return this.#readDecodedText(text);
  }

  /** Ends the input. If reading stopped early (`isWhole` false), a partial entry is dropped. */
  end(isWhole: boolean = true): ReadError | undefined {
    const error = this.#flushFinalEntries(isWhole);
    if (error !== undefined) return error;
    this.#interpreter.end(this.#emit);
    return this.#error;
  }

  /** Like `end`, but returns a fully buffered history as columns instead of using the sink. */
  endInColumns(isWhole?: boolean): {
    readonly error?: ReadError | undefined;
    readonly history?: ColumnHistoryWithLines | undefined;
  } {
    const error = this.#flushFinalEntries(isWhole);
    if (error !== undefined) return { error };
    const history = this.#interpreter.columns?.();
    if (history !== undefined) return { history };
    this.#interpreter.end(this.#emit);
    return { error: this.#error };
  }

  #flushFinalEntries(isWhole: boolean = true): ReadError | undefined {
    const last: EntryBatchResult = isWhole ? this.#entries.end() : { entries: [] };
    const error =
      this.#acceptEntries({ entries: last.entries }) ??
      (isWhole ? this.#flushBufferedEntries() : this.#finishSampling()) ??
      (this.#acceptsTornOrJoinedEnd(last)
        ? undefined
        : isWhole && this.#rest.length > 0
          ? this.#encodingError()
          : last.error);
    if (error !== undefined) return error;
    for (const name of this.#entries.ignoredFields) this.#interpreter.ledger.markIgnored(name);
    const message = this.#interpreter.check?.();
    return message === undefined ? undefined : { line: 1, column: 1, message };
  }

  /** Logs of transactions may be torn or joined. Gong's own logs may be torn. */
  #acceptsTornOrJoinedEnd({ flaw }: EntryBatchResult): boolean {
    const isOfTransactions = this.shape?.isTransactional === true && this.#lines.length > 0;
    this.#isTorn = flaw === 'torn' && (isOfTransactions || this.#isNativeFormat);
    return this.#isTorn || (flaw === 'joined' && isOfTransactions);
  }

  /** Splits the text at the sample boundary, so that the sample does not depend on chunk sizes. */
  #readDecodedText(text: string): ReadError | undefined {
    const remaining = INFERENCE_SAMPLE_CHARS - this.#characters;
    if (this.#first === undefined || remaining <= 0 || text.length <= remaining)
      return this.#readChunk(text);
    const isWithinCharacter = /^[\ud800-\udbff]/.test(text.charAt(remaining - 1));
    const end = isWithinCharacter ? remaining + 1 : remaining;
    return this.#readChunk(text.slice(0, end)) ?? this.#readChunk(text.slice(end));
  }

  #readChunk(text: string): ReadError | undefined {
    const read = this.#entries.push(text);
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) this.#line++;
    if (this.#first !== undefined) {
      if (this.#characters < INFERENCE_SAMPLE_CHARS) this.#samples += read.entries.length;
      this.#characters += text.length;
    }
    const error = this.#acceptEntries(read);
    this.#charactersWithoutEntry =
      read.entries.length === 0 ? this.#charactersWithoutEntry + text.length : 0;
    if (error !== undefined || this.#charactersWithoutEntry <= CHARACTERS_WITHOUT_ENTRY_MAX)
      return error;
    const message = `no operation found in ${CHARACTERS_WITHOUT_ENTRY_MAX} characters, expected a history`;
    return { line: this.#line, column: 1, message };
  }

  #encodingError(): ReadError {
    return { line: this.#line, column: 1, message: 'the line is not UTF-8' };
  }

  #acceptEntries({ entries, error }: EntryBatchResult): ReadError | undefined {
    if (this.#first === undefined) {
      const wrong = this.#bufferUntilShapeKnown(entries);
      return wrong ?? (error && (this.#flushBufferedEntries() ?? error));
    }
    for (const entry of entries) this.#first.push(entry);
    if (error !== undefined) return this.#flushBufferedEntries() ?? error;
    const isEnough =
      this.#characters >= INFERENCE_SAMPLE_CHARS && this.#first.length >= SAMPLED_ENTRIES_MIN;
    return isEnough ? this.#finishSampling() : undefined;
  }

  /** Ends sampling and passes the sample to the interpreter. */
  #finishSampling(): ReadError | undefined {
    const first = this.#first;
    if (first === undefined) return undefined;
    this.#first = undefined;
    const isShort = this.#characters < INFERENCE_SAMPLE_CHARS;
    this.#interpreter.learn?.(
      isShort ? first : first.slice(0, Math.max(this.#samples, SAMPLED_ENTRIES_MIN)),
    );
    return this.#bufferUntilShapeKnown(first);
  }

  /** Holds entries back until the shape is decided, and interprets them then. */
  #bufferUntilShapeKnown(entries: readonly ParsedFileRecord[]): ReadError | undefined {
    const probed = this.#probed;
    if (probed === undefined) return this.#interpretEntries(entries);
    const isSettled = entries.some((entry) => this.#interpreter.probe?.(entry));
    for (const entry of entries) probed.push(entry);
    return isSettled ? this.#flushBufferedEntries() : undefined;
  }

  /** Interprets all buffered entries, based on the input so far. */
  #flushBufferedEntries(): ReadError | undefined {
    const error = this.#finishSampling();
    const probed = this.#probed ?? [];
    this.#probed = undefined;
    return error ?? this.#interpretEntries(probed);
  }

  #interpretEntries(entries: readonly ParsedFileRecord[]): ReadError | undefined {
    for (const entry of entries) {
      this.observer?.observe(asObjectOrEmpty(entry.value), entry.line);
      const wrong = this.#interpreter.take(entry, this.#emit);
      if (this.#error !== undefined) return this.#error;
      if (wrong === undefined) continue;
      return { line: entry.line, column: entry.column, message: wrong };
    }
    return undefined;
  }

  readonly #lineOf: LineOfEvent = (position) => this.#lines.at(position);

  readonly #emit: ParsedEventCallback = (event, { line, column }: Position) => {
    if (this.#error !== undefined) return;
    const index = this.#lines.length;
    const error = this.#sink.add({ ...event, index, time: event.time ?? index }, this.#lineOf);
    this.#lines.push(line);
    if (error === undefined) return;
    this.#error = { line, column, message: error.message, code: error.code };
  };
}

/** A growable list of the 1-based line of each event. */
class EventLineNumbers {
  /** Undefined while event i is on line i + 1, as in most files. */
  #lines: Int32Array | undefined;
  length = 0;

  push(line: number): void {
    if (this.#lines === undefined) {
      if (line === this.length + 1) {
        this.length++;
        return;
      }
      this.#lines = consecutiveIntegers(this.length, 2 * this.length + 1024);
    } else if (this.length === this.#lines.length) {
      const larger = new Int32Array(2 * this.length);
      larger.set(this.#lines);
      this.#lines = larger;
    }
    this.#lines[this.length++] = line;
  }

  at(index: number): number {
    return this.#lines === undefined ? index + 1 : (this.#lines[index] ?? 0);
  }

  toArray(): Int32Array | undefined {
    return this.#lines?.slice(0, this.length);
  }
}

/** Returns an array of the given length that starts with 1 to `count`. */
function consecutiveIntegers(count: number, length: number = count): Int32Array {
  const numbers = new Int32Array(length);
  for (let i = 0; i < count; i++) numbers[i] = i + 1;
  return numbers;
}

/** Decodes the lines before the first line with invalid UTF-8. */
function decodeValidLines(bytes: Uint8Array): string {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let text = '';
  let begin = 0;
  for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, begin)) {
    try {
      text += decoder.decode(bytes.subarray(begin, end + 1));
    } catch {
      break;
    }
    begin = end + 1;
  }
  return text;
}

/** Returns the length of `bytes` without an incomplete last UTF-8 character (RFC 3629). */
function completeUtf8Length(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back] as number;
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
    return back < length ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}
