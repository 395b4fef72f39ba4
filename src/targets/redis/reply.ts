/** A Redis reply (RESP 2). */
export type Reply = string | number | null | ErrorReply | readonly Reply[];

/** An error reply, such as `READONLY You can't write …`. */
export interface ErrorReply {
  readonly refusal: string;
}

export function isErrorReply(reply: Reply): reply is ErrorReply {
  return typeof reply === 'object' && reply !== null && 'refusal' in reply;
}

const [CARRIAGE_RETURN, LINE_FEED, DIGIT_ZERO] = [0x0d, 0x0a, 0x30];
/** Bounds the recursion. The deepest replies, such as that of `XINFO STREAM FULL`, stay below it. */
const ARRAY_DEPTH_MAX = 16;

/** A reply with its encoded length. */
type ParsedReply = { readonly reply: Reply; readonly bytes: number } | 'malformed' | undefined;

/** Parses one reply from the start of the buffer. Returns undefined while it is incomplete. */
export function readReply(from: Buffer, depth = 0): ParsedReply {
  // The line is short, so a loop is faster than the native `indexOf` and `toString`.
  let end = 0;
  while (end < from.length && (from[end] !== CARRIAGE_RETURN || from[end + 1] !== LINE_FEED)) end++;
  if (end === from.length) return undefined;
  const type = String.fromCharCode(from[0] ?? 0);
  const bytes = end + 2;
  if (type === '$') return readBulkString(from, parseLength(from, end), bytes);
  const line = from.toString('utf8', 1, end);
  switch (type) {
    case '+':
      return { reply: line, bytes };
    case '-':
      return { reply: { refusal: line }, bytes };
    case ':':
      return /^-?\d+$/.test(line) ? { reply: Number(line), bytes } : 'malformed';
    case '*':
      return depth < ARRAY_DEPTH_MAX ? readArrayReply(from, line, bytes, depth) : 'malformed';
    default:
      return 'malformed';
  }
}

/** Parses the integer between the type and `end`. Returns NaN for any other text. */
function parseLength(from: Buffer, end: number): number {
  let length = end > 1 ? 0 : NaN;
  for (let i = 1; i < end; i++) {
    const digit = (from[i] ?? 0) - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return from.toString('latin1', 1, end) === '-1' ? -1 : NaN;
    length = 10 * length + digit;
  }
  return length;
}

/** Parses a bulk string. A length of -1 means null. */
function readBulkString(from: Buffer, length: number, start: number): ParsedReply {
  if (length === -1) return { reply: null, bytes: start };
  if (Number.isNaN(length)) return 'malformed';
  const end = start + length;
  if (from.length < end + 2) return undefined;
  return { reply: from.toString('utf8', start, end), bytes: end + 2 };
}

function readArrayReply(from: Buffer, length: string, start: number, depth: number): ParsedReply {
  if (length === '-1') return { reply: null, bytes: start };
  if (!/^\d+$/.test(length)) return 'malformed';
  const reply: Reply[] = [];
  let bytes = start;
  while (reply.length < Number(length)) {
    const element = readReply(from.subarray(bytes), depth + 1);
    if (element === undefined || element === 'malformed') return element;
    reply.push(element.reply);
    bytes += element.bytes;
  }
  return { reply, bytes };
}

export function encodeCommand(args: readonly string[]): string {
  let text = `*${args.length}\r\n`;
  for (const arg of args) text += `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`;
  return text;
}
