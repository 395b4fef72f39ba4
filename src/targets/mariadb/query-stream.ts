/**
 * COM_QUERY of MySQL's protocol 4.1, for a session without the capabilities DEPRECATE_EOF,
 * QUERY_ATTRIBUTES, LOCAL_FILES and COMPRESS.
 */
import type { Duplex } from 'node:stream';
import type { SqlStatement } from '../../contracts/sql-session.ts';
import { QueryStream } from '../sql/query-stream.ts';

/** A packet starts with the length of its payload in three bytes, and with a sequence number. */
const HEADER_BYTES = 4;
/** A payload of this length continues in the next packet. */
const PAYLOAD_BYTES_MAX = 0xff_ff_ff;

const COM_QUERY = 3;
const [OK, NULL_VALUE, EOF, ERROR] = [0, 0xfb, 0xfe, 0xff];
/** A longer payload that starts like EOF is a row. */
const EOF_BYTES_MAX = 8;
const [IN_TRANSACTION_STATUS, MORE_RESULTS_STATUS] = [1, 8];
/** The catalog, the schema, the alias and the name of the table precede the name of a column. */
const FIELDS_BEFORE_NAME = 4;

/** An ERR packet, with the member that the driver's errors have during the login. */
class MysqlError extends Error {
  readonly errno: number;

  constructor(payload: Buffer) {
    // `#` introduces the five characters of a SQLSTATE.
    super(payload.toString('utf8', payload[3] === 0x23 ? 9 : 3));
    this.errno = payload.readUInt16LE(1);
  }
}

export class MysqlQueryStream extends QueryStream {
  /** The text of the current or last statement. */
  lastText = '';
  #expected: 'result' | 'columns' | 'rows' = 'result';
  #sequence = 0;
  #fragments: Buffer[] = [];
  #columns: string[] = [];
  #rows: (string | null)[][] = [];
  /** The position of the next field in the current payload. */
  #at = 0;

  constructor(stream: Duplex) {
    super(stream, HEADER_BYTES, 'Connection lost: The server closed the connection.');
  }

  protected encode({ text, mode }: SqlStatement): Buffer {
    if (mode !== 'simple') throw new Error(`MySQL's protocol has no query mode ${mode}`);
    this.lastText = text;
    const length = 1 + Buffer.byteLength(text);
    const packet = Buffer.allocUnsafe(HEADER_BYTES + length);
    packet[HEADER_BYTES] = COM_QUERY;
    packet.write(text, HEADER_BYTES + 1);
    this.#expected = 'result';
    this.#sequence = 1 + Math.floor(length / PAYLOAD_BYTES_MAX);
    if (length >= PAYLOAD_BYTES_MAX) return splitPayload(packet.subarray(HEADER_BYTES));
    packet.writeUInt32LE(length);
    return packet;
  }

  protected measure(buffer: Buffer, at: number): number {
    return HEADER_BYTES + (buffer.readUInt32LE(at) & PAYLOAD_BYTES_MAX);
  }

  protected handle(buffer: Buffer, start: number, end: number): void {
    const body = start + HEADER_BYTES;
    // SAFETY: a server that ends a session sends an error out of sequence, which is no response.
    if (!this.isAwaitingResponse || buffer[start + 3] !== this.#sequence++ % 256) {
      if (buffer[body] !== ERROR) throw new Error('a packet is out of sequence');
      const { errno, message } = new MysqlError(buffer.subarray(body, end));
      return this.close(new Error(`${errno} ${message}`));
    }
    const isContinued = end - body === PAYLOAD_BYTES_MAX;
    if (!isContinued && this.#fragments.length === 0) return this.#handlePayload(buffer, body, end);
    this.#fragments.push(buffer.subarray(body, end));
    if (isContinued) return;
    const payload = Buffer.concat(this.#fragments.splice(0));
    this.#handlePayload(payload, 0, payload.length);
  }

  #handlePayload(buffer: Buffer, start: number, end: number): void {
    const first = buffer[start];
    this.#at = start;
    if (first === ERROR) {
      this.serverError = new MysqlError(buffer.subarray(start, end));
      this.isInTransaction = true;
      return this.finish();
    }
    if (this.#expected === 'result') return this.#beginResult(buffer, first);
    if (first === EOF && end - start <= EOF_BYTES_MAX) {
      if (this.#expected === 'rows') return this.#endResult(buffer.readUInt16LE(start + 3), 0);
      this.#expected = 'rows';
    } else if (this.results === undefined) return;
    else if (this.#expected === 'rows') this.#rows.push(this.#readRow(buffer, end));
    else this.#columns.push(this.#readColumnName(buffer));
  }

  #beginResult(buffer: Buffer, first: number | undefined): void {
    if (first === NULL_VALUE) throw new Error('the server requests a local file');
    if (this.results !== undefined) [this.#columns, this.#rows] = [[], []];
    this.#expected = 'columns';
    if (first !== OK) return;
    this.#at++;
    const matched = this.#readLength(buffer);
    // The last generated id precedes the status.
    this.#readLength(buffer);
    this.#endResult(buffer.readUInt16LE(this.#at), matched);
  }

  #endResult(status: number, matched: number): void {
    this.results?.push({ columns: this.#columns, rows: this.#rows, matched });
    this.isInTransaction = (status & IN_TRANSACTION_STATUS) !== 0;
    this.#expected = 'result';
    if ((status & MORE_RESULTS_STATUS) === 0) this.finish();
  }

  #readColumnName(buffer: Buffer): string {
    for (let field = 0; field < FIELDS_BEFORE_NAME; field++) {
      const length = this.#readLength(buffer);
      this.#at += length;
    }
    return this.#readText(buffer) ?? '';
  }

  #readRow(buffer: Buffer, end: number): (string | null)[] {
    const row = this.#columns.map(() => this.#readText(buffer));
    if (this.#at !== end) throw new Error('the values of a row do not fill its packet');
    return row;
  }

  #readText(buffer: Buffer): string | null {
    if (buffer[this.#at] === NULL_VALUE) {
      this.#at++;
      return null;
    }
    const length = this.#readLength(buffer);
    return buffer.toString('utf8', this.#at, (this.#at += length));
  }

  /** Reads a length-encoded integer. */
  #readLength(buffer: Buffer): number {
    const first = buffer.readUInt8(this.#at++);
    if (first < NULL_VALUE) return first;
    const bytes = first === 0xfc ? 2 : first === 0xfd ? 3 : 8;
    const value = buffer.readUIntLE(this.#at, Math.min(bytes, 6));
    this.#at += bytes;
    return value;
  }
}

/** The last packet is shorter than the maximum, and may be empty. */
function splitPayload(payload: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0, sequence = 0; at <= payload.length; at += PAYLOAD_BYTES_MAX, sequence++) {
    const part = payload.subarray(at, at + PAYLOAD_BYTES_MAX);
    const header = Buffer.from([0, 0, 0, sequence]);
    header.writeUIntLE(part.length, 0, 3);
    parts.push(header, part);
  }
  return Buffer.concat(parts);
}
