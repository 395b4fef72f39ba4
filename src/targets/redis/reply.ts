/** A Redis reply (RESP 2). */
export type Reply = string | number | null | ErrorReply | readonly Reply[];

/** An error reply, such as `READONLY You can't write …`. */
export interface ErrorReply {
  readonly refusal: string;
}

export function isErrorReply(reply: Reply): reply is ErrorReply {
  return typeof reply === 'object' && reply !== null && 'refusal' in reply;
}

/** A reply with its encoded length. */
type ParsedReply = { readonly reply: Reply; readonly bytes: number } | 'malformed' | undefined;

/** Parses one reply from the start of the buffer. Returns undefined while it is incomplete. */
export function readReply(from: Buffer): ParsedReply {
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
      return readBulkString(from, line, bytes);
    case '*':
      return readArrayReply(from, line, bytes);
    default:
      return 'malformed';
  }
}

/** Parses a bulk string. A length of -1 means null. */
function readBulkString(from: Buffer, length: string, start: number): ParsedReply {
  if (length === '-1') return { reply: null, bytes: start };
  if (!/^\d+$/.test(length)) return 'malformed';
  const end = start + Number(length);
  if (from.length < end + 2) return undefined;
  return { reply: from.toString('utf8', start, end), bytes: end + 2 };
}

/** Parses a flat array. No command used here returns nested arrays. */
function readArrayReply(from: Buffer, length: string, start: number): ParsedReply {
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

export function encodeCommand(args: readonly string[]): string {
  const options = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`);
  return `*${args.length}\r\n${options.join('')}`;
}
