/** The queries of PostgreSQL's protocol, version 3.0 (PostgreSQL's manual, "Message Formats"). */
import type { Duplex } from 'node:stream';
import type { SqlStatement } from '../../contracts/sql-session.ts';
import { QueryStream } from '../sql/query-stream.ts';

/** A message starts with its type and with a length that includes itself, but not the type. */
const HEADER_BYTES = 5;

const typeOf = (letter: string): number => letter.charCodeAt(0);
const [QUERY, PARSE, BIND] = [typeOf('Q'), typeOf('P'), typeOf('B')];
const READY = typeOf('Z');
const ROW_DESCRIPTION = typeOf('T');
const DATA_ROW = typeOf('D');
const COMMAND_COMPLETE = typeOf('C');
const PARSE_COMPLETE = typeOf('1');
const ERROR = typeOf('E');
const COPY_IN = typeOf('G');
const IDLE_STATUS = typeOf('I');
/** BindComplete, NoData, EmptyQueryResponse, the messages of COPY TO, and the asynchronous messages. */
const IGNORED_TYPES: ReadonlySet<number> = new Set(Buffer.from('2nIHdcNSA'));

const SYNC = Buffer.from('S\0\0\0\x04', 'latin1');
/** Describe and Execute for the unnamed portal, as libpq sends them, and Sync. */
const RUN_PORTAL = Buffer.from('D\0\0\0\x06P\0E\0\0\0\x09\0\0\0\0\0S\0\0\0\x04', 'latin1');
const COPY_FAIL = Buffer.from('f\0\0\0\x15Gong has no data\0', 'latin1');

/** An ErrorResponse, with the members that the driver's errors have during the login. */
class PostgresError extends Error {
  readonly severity: string;
  readonly code: string;
  readonly detail: string | undefined;

  constructor(body: string) {
    const fields = new Map(body.split('\0').map((field) => [field[0], field.slice(1)]));
    super(fields.get('M'));
    // Unlike S, the field V is never translated.
    this.severity = fields.get('V') ?? fields.get('S') ?? '';
    this.code = fields.get('C') ?? '';
    this.detail = fields.get('D');
  }
}

export class PostgresQueryStream extends QueryStream {
  /** The name of each statement that the server has prepared, by its text. */
  readonly #prepared = new Map<string, string>();
  #preparing: { readonly text: string; readonly name: string } | undefined;
  #isExtended = false;
  #columns: string[] = [];
  #rows: (string | null)[][] = [];

  constructor(stream: Duplex) {
    super(stream, HEADER_BYTES, 'Connection terminated unexpectedly');
  }

  protected encode({ text, mode, parameters = [] }: SqlStatement): Buffer {
    this.#isExtended = mode !== 'simple';
    this.#preparing = undefined;
    if (mode === 'simple') return encodeQuery(text);
    if (mode === 'extended') return encodeExtended('', text, parameters);
    const known = this.#prepared.get(text);
    if (known !== undefined) return encodeExtended(known, undefined, parameters);
    this.#preparing = { text, name: `gong_${this.#prepared.size}` };
    return encodeExtended(this.#preparing.name, text, parameters);
  }

  protected measure(buffer: Buffer, at: number): number {
    const length = buffer.readInt32BE(at + 1);
    if (length < 4) throw new Error(`a message has the length ${length}`);
    return 1 + length;
  }

  protected handle(buffer: Buffer, start: number, end: number): void {
    const type = buffer[start] ?? 0;
    const body = start + HEADER_BYTES;
    switch (type) {
      case READY:
        this.isInTransaction = buffer[body] !== IDLE_STATUS;
        return this.finish();
      case ROW_DESCRIPTION:
        if (this.results !== undefined) this.#columns = decodeColumns(buffer, body);
        return;
      case DATA_ROW:
        if (this.results !== undefined) this.#rows.push(decodeRow(buffer, body, end));
        return;
      case COMMAND_COMPLETE:
        if (this.results === undefined) return;
        this.results.push({
          columns: this.#columns,
          rows: this.#rows,
          matched: decodeCount(buffer, end),
        });
        return this.#forgetRows();
      case PARSE_COMPLETE:
        if (this.#preparing) this.#prepared.set(this.#preparing.text, this.#preparing.name);
        return;
      case ERROR:
        return this.#handleError(new PostgresError(buffer.toString('utf8', body, end)));
      case COPY_IN:
        // The server has ignored the first Sync.
        return this.write(this.#isExtended ? Buffer.concat([COPY_FAIL, SYNC]) : COPY_FAIL);
      default:
        if (!IGNORED_TYPES.has(type)) throw new Error(`a message has the unknown type ${type}`);
    }
  }

  #handleError(error: PostgresError): void {
    this.#forgetRows();
    // SAFETY: an error between two statements says nothing about the next one.
    if (!this.isAwaitingResponse) return this.close(new Error(error.message));
    this.serverError ??= error;
    if (error.severity === 'FATAL' || error.severity === 'PANIC')
      this.close(new Error(error.message));
  }

  #forgetRows(): void {
    this.#columns = [];
    this.#rows = [];
  }
}

function encodeQuery(text: string): Buffer {
  const buffer = Buffer.allocUnsafe(HEADER_BYTES + Buffer.byteLength(text) + 1);
  writeHeader(buffer, QUERY, 0, writeText(buffer, text, HEADER_BYTES));
  return buffer;
}

/** @param text - undefined if the server has prepared the statement `name` */
function encodeExtended(
  name: string,
  text: string | undefined,
  parameters: readonly (string | null)[],
): Buffer {
  const parseBytes =
    text === undefined ? 0 : HEADER_BYTES + name.length + Buffer.byteLength(text) + 4;
  let bindBytes = HEADER_BYTES + name.length + 8;
  for (const value of parameters) bindBytes += 4 + (value === null ? 0 : Buffer.byteLength(value));
  const buffer = Buffer.allocUnsafe(parseBytes + bindBytes + RUN_PORTAL.length);
  if (text !== undefined) {
    const textEnd = writeText(buffer, text, writeText(buffer, name, HEADER_BYTES));
    // The server infers the types of the parameters.
    writeHeader(buffer, PARSE, 0, buffer.writeUInt16BE(0, textEnd));
  }
  let at = writeText(buffer, name, writeText(buffer, '', parseBytes + HEADER_BYTES));
  // Without format codes, the parameters and the results are text.
  at = buffer.writeUInt16BE(parameters.length, buffer.writeUInt16BE(0, at));
  for (const value of parameters) {
    const bytes = value === null ? 0 : buffer.write(value, at + 4);
    at = buffer.writeInt32BE(value === null ? -1 : bytes, at) + bytes;
  }
  at = buffer.writeUInt16BE(0, at);
  writeHeader(buffer, BIND, parseBytes, at);
  buffer.set(RUN_PORTAL, at);
  return buffer;
}

function writeHeader(buffer: Buffer, type: number, start: number, end: number): void {
  buffer[start] = type;
  buffer.writeInt32BE(end - start - 1, start + 1);
}

/** Returns the position after the terminating zero. */
function writeText(buffer: Buffer, text: string, at: number): number {
  const end = text === '' ? at : at + buffer.write(text, at);
  buffer[end] = 0;
  return end + 1;
}

/** The bytes that follow the name of a column: its origin, its type and its format. */
const COLUMN_DETAIL_BYTES = 18;

function decodeColumns(buffer: Buffer, body: number): string[] {
  const names: string[] = [];
  for (let count = buffer.readUInt16BE(body), at = body + 2; count > 0; count--) {
    let end = at;
    while ((buffer[end] ?? 0) !== 0) end++;
    names.push(buffer.toString('utf8', at, end));
    at = end + 1 + COLUMN_DETAIL_BYTES;
  }
  return names;
}

function decodeRow(buffer: Buffer, body: number, end: number): (string | null)[] {
  const row: (string | null)[] = [];
  let at = body + 2;
  for (let count = buffer.readUInt16BE(body); count > 0; count--) {
    const length = buffer.readInt32BE(at);
    at += 4;
    row.push(length < 0 ? null : buffer.toString('utf8', at, (at += length)));
  }
  if (at !== end) throw new Error('the values of a row do not fill its message');
  return row;
}

/** Reads the number that ends a tag such as `UPDATE 3`; 0 if the tag has none. */
function decodeCount(buffer: Buffer, end: number): number {
  let count = 0;
  for (let at = end - 2, unit = 1; ; at--, unit *= 10) {
    const digit = (buffer[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return count;
    count += digit * unit;
  }
}
