/** `messages.jsonl`: the messages of Maelstrom nodes, in the order of their delivery. */
import { existsSync, renameSync } from 'node:fs';
import type { MessageFate, RoutedMessage } from '../contracts/messages.ts';
import { parseEnvelope } from '../lib/message.ts';
import { readCompleteLines } from './complete-lines.ts';
import { LineWriter } from './line-writer.ts';

const SEGMENT_BYTES_MAX = 16 * 1024 ** 2;
/** A longer message, such as a whole log or snapshot, is stored as the start of its text. */
const MESSAGE_CHARS_MAX = 2048;

export interface LoggedMessage {
  /** Nanoseconds since the run began. */
  readonly sent: number;
  readonly ended: number;
  readonly from: string;
  readonly to: string;
  readonly fate: MessageFate;
  readonly message?: { readonly body?: unknown };
  readonly truncated?: string;
}

export function olderSegmentOf(file: string): string {
  return file.replace(/\.jsonl$/, '.1.jsonl');
}

/** Keeps the latest messages in two segments. After a violation, it keeps the earlier ones instead. */
export class MessageLog implements Disposable {
  readonly #file: string;
  readonly #hasViolation: () => boolean;
  readonly #segmentBytesMax: number;
  #writer: LineWriter | undefined;
  #bytes = 0;
  #hasOlderSegment = false;

  constructor(
    file: string,
    hasViolation: () => boolean,
    segmentBytesMax: number = SEGMENT_BYTES_MAX,
  ) {
    this.#file = file;
    this.#hasViolation = hasViolation;
    this.#segmentBytesMax = segmentBytesMax;
    this.#writer = new LineWriter(file);
  }

  /** A failed write ends the log. The verdict does not depend on it. */
  append({ sentNs, endedNs, from, to, fate, line }: RoutedMessage): void {
    if (this.#writer === undefined) return;
    const content =
      line.length > MESSAGE_CHARS_MAX
        ? `"truncated":${JSON.stringify(line.slice(0, MESSAGE_CHARS_MAX / 4))}`
        : `"message":${line}`;
    const entry = `{"sent":${sentNs},"ended":${endedNs},"from":"${from}","to":"${to}","fate":"${fate}",${content}}`;
    const bytes = Buffer.byteLength(entry) + 1;
    try {
      if (this.#bytes + bytes > this.#segmentBytesMax) this.#rotate();
      this.#bytes += bytes;
      this.#writer?.append(entry);
    } catch {
      this[Symbol.dispose]();
    }
  }

  [Symbol.dispose](): void {
    try {
      this.#writer?.close();
    } catch {
      // The history reports a full disk.
    }
    this.#writer = undefined;
  }

  #rotate(): void {
    this[Symbol.dispose]();
    if (this.#hasOlderSegment && this.#hasViolation()) return;
    renameSync(this.#file, olderSegmentOf(this.#file));
    this.#hasOlderSegment = true;
    this.#bytes = 0;
    this.#writer = new LineWriter(this.#file);
  }
}

export async function* readMessageLog(file: string): AsyncGenerator<LoggedMessage> {
  for (const segment of [olderSegmentOf(file), file].filter(existsSync)) {
    for await (const line of readCompleteLines(segment)) {
      const entry = parseEnvelope(line);
      if (typeof entry?.['sent'] === 'number') yield entry as unknown as LoggedMessage;
    }
  }
}
