import type { Frame } from '../tcp/connection.ts';

/** What Redis answers (RESP 2). */
export type Reply = string | number | null | RefusedCommand | readonly Reply[];

/** An error that Redis answered: `READONLY You can't write …`. */
export interface RefusedCommand {
  readonly refusal: string;
}

export function isRefusal(reply: Reply): reply is RefusedCommand {
  return typeof reply === 'object' && reply !== null && 'refusal' in reply;
}

type ReadReply = Frame<Reply>;

/**
 * Reads one answer from the beginning of what has arrived.
 *
 * @returns undefined while more has to come
 */
export function readReply(from: Buffer): ReadReply | 'malformed' | undefined {
  const end = from.indexOf('\r\n');
  if (end < 0) return undefined;
  const line = from.toString('utf8', 1, end);
  const bytes = end + 2;
  switch (from.toString('latin1', 0, 1)) {
    case '+':
      return { reply: line, bytes };
    case '-':
      return { reply: { refusal: line }, bytes };
    case ':':
      return /^-?\d+$/.test(line) ? { reply: Number(line), bytes } : 'malformed';
    case '$':
      return readText(from, line, bytes);
    case '*':
      return readList(from, line, bytes);
    default:
      return 'malformed';
  }
}

/** A text stands behind its length; -1 is nothing at all. */
function readText(
  from: Buffer,
  length: string,
  start: number,
): ReadReply | 'malformed' | undefined {
  if (length === '-1') return { reply: null, bytes: start };
  if (!/^\d+$/.test(length)) return 'malformed';
  const end = start + Number(length);
  if (from.length < end + 2) return undefined;
  return { reply: from.toString('utf8', start, end), bytes: end + 2 };
}

/** Nothing here asks for lists within lists. */
function readList(
  from: Buffer,
  length: string,
  start: number,
): ReadReply | 'malformed' | undefined {
  if (!/^\d+$/.test(length)) return 'malformed';
  const reply: Reply[] = [];
  let bytes = start;
  while (reply.length < Number(length)) {
    if (from.toString('latin1', bytes, bytes + 1) === '*') return 'malformed';
    const element = readReply(from.subarray(bytes));
    if (element === undefined || element === 'malformed') return element;
    reply.push(element.reply);
    bytes += element.bytes;
  }
  return { reply, bytes };
}

export function commandText(words: readonly string[]): string {
  const parts = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
  return `*${words.length}\r\n${parts.join('')}`;
}
