import { closeSync, openSync, readSync } from 'node:fs';
import { assert } from '../../../lib/assert.ts';
import { epochOfKeyNumber } from '../../../lib/epoch-keys.ts';

const READ_CHUNK_BYTES = 256 * 1024;
/** Lines of an epoch that are further apart than this belong to separate ranges. */
const RANGE_GAP_BYTES_MAX = 256 * 1024;

/** The start of a line of `HistoryRecorder`: the type, the process, and the number of the first key. */
const LINE_START =
  /^\{"index":\d+,"time":[^,]+,"type":"(\w+)","process":(\d+|"nemesis")(?:,"f":"txn","value":\[\["\w+","k(\d+)")?/;

/** A part of the file that starts and ends with a line of one epoch. */
interface FileRange {
  readonly start: number;
  /** The number of the first line, from 1. */
  readonly line: number;
  end: number;
}

export interface EpochLocation {
  readonly ranges: FileRange[];
  /** The size of the lines of the epoch. It grows whenever the epoch gets a line. */
  bytes: number;
}

export interface EpochLines {
  readonly bytes: Uint8Array;
  /** The number in the file of each line of `bytes`. */
  readonly lineNumbers: readonly number[];
  readonly isWhole: boolean;
}

/** Assigns lines to epochs: an invocation by its first key, and a completion by its process. */
class LineClassifier {
  readonly #pending = new Map<string, number>();

  /** Returns `other` for a line that Gong does not write, or whose invocation is not known. */
  classify(line: string): number | 'nemesis' | 'other' {
    const [, type, process, key] = LINE_START.exec(line) ?? [];
    if (process === undefined) return 'other';
    if (process === '"nemesis"') return 'nemesis';
    if (type === 'invoke') {
      if (key === undefined) return 'other';
      const epoch = epochOfKeyNumber(Number(key));
      this.#pending.set(process, epoch);
      return epoch;
    }
    const epoch = this.#pending.get(process);
    this.#pending.delete(process);
    return epoch ?? 'other';
  }
}

/**
 * Records where the lines of each epoch are in a history file, which may still grow. It keeps no
 * transaction, so an epoch is read from the file for each check.
 */
export class EpochIndex {
  readonly #path: string;
  readonly #classifier = new LineClassifier();
  #position = 0;
  #line = 1;
  /** The epochs in the order of their first lines. */
  readonly epochs: Map<number, EpochLocation> = new Map();
  /** Whether the last scan found an incomplete line at the end of the file. */
  isTorn = false;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Indexes the complete lines that were appended since the last scan, and yields between chunks.
   *
   * @returns false if a line belongs to no epoch. The index then ends before that line
   */
  *scan(): Generator<void, boolean> {
    const chunks = readLines(this.#path, this.#position, Infinity);
    try {
      for (;;) {
        const step = chunks.next();
        if (step.done === true) {
          this.isTorn = step.value;
          return true;
        }
        if (!step.value.every((line) => this.#addLine(line))) return false;
        yield;
      }
    } finally {
      chunks.return(false);
    }
  }

  /** Reads the indexed lines of an epoch, or as many of its first lines as fill `bytesMax`. */
  *read(epoch: number, bytesMax: number): Generator<void, EpochLines> {
    const location = this.epochs.get(epoch);
    assert(location !== undefined, `the history has no epoch ${epoch}`);
    const buffer = Buffer.allocUnsafe(Math.floor(Math.min(location.bytes, bytesMax)));
    const classifier = new LineClassifier();
    const lineNumbers: number[] = [];
    let used = 0;
    for (const range of location.ranges) {
      let next = range.line;
      for (const lines of readLines(this.#path, range.start, range.end)) {
        for (const line of lines) {
          const lineNumber = next++;
          if (classifier.classify(line) !== epoch) continue;
          if (used + line.length >= buffer.length)
            return { bytes: buffer.subarray(0, used), lineNumbers, isWhole: false };
          used += buffer.write(line, used, 'latin1');
          used += buffer.write('\n', used, 'latin1');
          lineNumbers.push(lineNumber);
        }
        yield;
      }
    }
    assert(used === location.bytes, `${this.#path} changed while it was checked`);
    return { bytes: buffer, lineNumbers, isWhole: true };
  }

  #addLine(line: string): boolean {
    const epoch = this.#classifier.classify(line);
    if (epoch === 'other') return false;
    const [start, end] = [this.#position, this.#position + line.length + 1];
    if (epoch !== 'nemesis') {
      const location = this.epochs.get(epoch) ?? { ranges: [], bytes: 0 };
      this.epochs.set(epoch, location);
      location.bytes += end - start;
      const last = location.ranges.at(-1);
      if (last !== undefined && start - last.end <= RANGE_GAP_BYTES_MAX) last.end = end;
      else location.ranges.push({ start, end, line: this.#line });
    }
    this.#position = end;
    this.#line++;
    return true;
  }
}

/**
 * Yields batches of complete lines, decoded as Latin-1 so that each character is one byte.
 *
 * @returns whether an incomplete line follows
 */
function* readLines(path: string, start: number, end: number): Generator<string[], boolean> {
  const buffer = Buffer.allocUnsafe(READ_CHUNK_BYTES);
  const file = openSync(path, 'r');
  try {
    let rest = '';
    for (let position = start; ;) {
      const length = readSync(file, buffer, 0, Math.min(buffer.length, end - position), position);
      if (length === 0) return rest !== '';
      position += length;
      const lines = (rest + buffer.toString('latin1', 0, length)).split('\n');
      rest = lines.pop() ?? '';
      yield lines;
    }
  } finally {
    closeSync(file);
  }
}
