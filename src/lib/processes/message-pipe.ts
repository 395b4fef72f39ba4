import type { Readable, Writable } from 'node:stream';
import { LINE_BYTES_MAX, type MessageBody, parseEnvelope } from '../message.ts';

/** A paused or stuck process reads nothing. Beyond this backlog, further lines are refused. */
const BACKLOG_BYTES_MAX = 64 * 1024 ** 2;
const NEWLINE = 0x0a;

export interface MessageReceiver {
  onMessage(envelope: MessageBody, line: string): void;
  /** Called at most once. No message follows. */
  onInvalidLine(problem: string, line: string): void;
}

/** Exchanges JSON lines with a process. An unfinished last line is the result of a crash, and is dropped. */
export class MessagePipe {
  readonly #input: Writable;
  readonly #receiver: MessageReceiver;
  #unsent = '';
  #partial: Buffer[] = [];
  #partialBytes = 0;
  #isBroken = false;

  constructor(input: Writable, output: Readable, receiver: MessageReceiver) {
    this.#input = input;
    this.#receiver = receiver;
    // The process may exit at any time, which its owner observes.
    input.on('error', () => {});
    output.on('error', () => {});
    output.on('data', (chunk: Buffer) => this.#read(chunk));
  }

  /** Returns false if the line will never reach the process. The lines of one tick share a write. */
  send(line: string): boolean {
    if (!this.#input.writable || this.#input.writableLength > BACKLOG_BYTES_MAX) return false;
    if (this.#unsent === '') process.nextTick(() => this.#flush());
    this.#unsent += `${line}\n`;
    return true;
  }

  #flush(): void {
    this.#input.write(this.#unsent);
    this.#unsent = '';
  }

  #read(chunk: Buffer): void {
    if (this.#isBroken) return;
    const end = chunk.lastIndexOf(NEWLINE);
    if (this.#partialBytes + (end < 0 ? chunk.length : chunk.indexOf(NEWLINE)) > LINE_BYTES_MAX) {
      const start = Buffer.concat([...this.#partial, chunk], 1024).toString();
      return this.#reject(`printed a line of more than ${LINE_BYTES_MAX / 1024 ** 2} MiB`, start);
    }
    if (end < 0) {
      this.#partial.push(chunk);
      this.#partialBytes += chunk.length;
      return;
    }
    const text =
      this.#partialBytes === 0
        ? chunk.toString('utf8', 0, end)
        : Buffer.concat([...this.#partial, chunk.subarray(0, end)]).toString();
    this.#partial = [chunk.subarray(end + 1)];
    this.#partialBytes = chunk.length - end - 1;
    for (const untrimmed of text.split('\n')) {
      // This also removes a carriage return and a byte order mark.
      const line = untrimmed.trim();
      if (line === '') continue;
      const envelope = parseEnvelope(line);
      if (envelope === undefined)
        return this.#reject('printed a line that is not a JSON object', line);
      this.#receiver.onMessage(envelope, line);
    }
  }

  #reject(problem: string, line: string): void {
    this.#isBroken = true;
    this.#partial = [];
    this.#receiver.onInvalidLine(problem, line);
  }
}
