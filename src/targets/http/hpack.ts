/** Header compression for HTTP/2 (RFC 7541). */

export type HeaderField = readonly [name: string, value: string];

/** Appendix A. */
const STATIC_TABLE: readonly HeaderField[] = (
  ':authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|' +
  ':status=200|:status=204|:status=206|:status=304|:status=400|:status=404|:status=500|' +
  'accept-charset|accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|' +
  'access-control-allow-origin|age|allow|authorization|cache-control|content-disposition|' +
  'content-encoding|content-language|content-length|content-location|content-range|' +
  'content-type|cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|' +
  'if-none-match|if-range|if-unmodified-since|last-modified|link|location|max-forwards|' +
  'proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|server|set-cookie|' +
  'strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate'
)
  .split('|')
  .map((entry) => {
    const [name = '', value = ''] = entry.split('=');
    return [name, value];
  });

/** Appendix B: the length of each byte's Huffman code, as a digit in base 36. */
const CODE_LENGTHS =
  'dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6ca' +
  'd67777777777777777777777878djde6f56565666577666567655677777fbeds' +
  'kmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn' +
  'qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq';

/** The default of SETTINGS_HEADER_TABLE_SIZE. */
const TABLE_BYTES_MAX = 4096;
const ENTRY_OVERHEAD_BYTES = 32;

/** Maps each code, with a 1 bit before it, to its byte. The code is canonical, so the lengths define it. */
const BYTES_BY_CODE = new Map<number, number>();
for (let length = 1, code = 0; length <= 30; length++, code *= 2) {
  const digit = length.toString(36);
  for (let at = CODE_LENGTHS.indexOf(digit); at !== -1; at = CODE_LENGTHS.indexOf(digit, at + 1))
    BYTES_BY_CODE.set(2 ** length + code++, at);
}

/** Encodes the fields as literals. The block uses no dynamic table, so it can be sent repeatedly. */
export function encodeHeaders(fields: readonly HeaderField[]): Buffer {
  // The first byte sets the size of the table to 0, which satisfies any limit of the server.
  const literals = fields.flatMap(([name, value]) => [
    0,
    ...encodeString(name),
    ...encodeString(value),
  ]);
  return Buffer.from([0x20, ...literals]);
}

function encodeString(text: string): readonly number[] {
  const bytes = Buffer.from(text);
  if (bytes.length < 127) return [bytes.length, ...bytes];
  const length = [127];
  let rest = bytes.length - 127;
  for (; rest >= 128; rest >>= 7) length.push(128 | (rest & 127));
  return [...length, rest, ...bytes];
}

/** Decodes the header blocks of one connection. It must receive all of them, in order. */
export class HeaderDecoder {
  /** The newest entry is the first. */
  readonly #table: HeaderField[] = [];
  #tableBytes = 0;
  #capacityBytes = TABLE_BYTES_MAX;
  #block: Buffer = Buffer.alloc(0);
  #at = 0;

  /** @throws if the block is invalid, after which the connection is unusable */
  decode(block: Buffer): readonly HeaderField[] {
    this.#block = block;
    this.#at = 0;
    const fields: HeaderField[] = [];
    while (this.#at < block.length) {
      const first = block.readUInt8(this.#at);
      if (first >= 0x80) fields.push(this.#lookUp(this.#readInteger(7)));
      else if (first >= 0x40) {
        const field = this.#readLiteral(6);
        fields.push(field);
        this.#table.unshift(field);
        this.#tableBytes += sizeOf(field);
        this.#evict();
      } else if (first >= 0x20) {
        this.#capacityBytes = this.#readInteger(5);
        if (this.#capacityBytes > TABLE_BYTES_MAX) throw new Error('the header table is too large');
        this.#evict();
      } else fields.push(this.#readLiteral(4));
    }
    return fields;
  }

  #evict(): void {
    while (this.#tableBytes > this.#capacityBytes)
      this.#tableBytes -= sizeOf(this.#table.pop() ?? ['', '']);
  }

  #lookUp(index: number): HeaderField {
    const field = STATIC_TABLE[index - 1] ?? this.#table[index - 1 - STATIC_TABLE.length];
    if (field === undefined) throw new Error(`the header table has no entry ${index}`);
    return field;
  }

  #readLiteral(prefixBits: number): HeaderField {
    const index = this.#readInteger(prefixBits);
    return [index === 0 ? this.#readString() : this.#lookUp(index)[0], this.#readString()];
  }

  #readInteger(prefixBits: number): number {
    const mask = 2 ** prefixBits - 1;
    let value = this.#block.readUInt8(this.#at++) & mask;
    if (value < mask) return value;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = this.#block.readUInt8(this.#at++);
      value += (byte & 127) * 2 ** shift;
      if (byte < 128) return value;
    }
    throw new Error('an integer in a header is too long');
  }

  /** Returns one character for each byte. */
  #readString(): string {
    const isHuffman = this.#block.readUInt8(this.#at) >= 0x80;
    const length = this.#readInteger(7);
    const bytes = this.#block.subarray(this.#at, (this.#at += length));
    if (bytes.length < length) throw new Error('a header is truncated');
    return isHuffman ? decodeHuffman(bytes) : bytes.toString('latin1');
  }
}

function sizeOf([name, value]: HeaderField): number {
  return name.length + value.length + ENTRY_OVERHEAD_BYTES;
}

function decodeHuffman(bytes: Buffer): string {
  let text = '';
  let code = 1;
  for (const byte of bytes) {
    for (let bit = 7; bit >= 0; bit--) {
      code = 2 * code + ((byte >> bit) & 1);
      const decoded = BYTES_BY_CODE.get(code);
      if (decoded === undefined) continue;
      text += String.fromCharCode(decoded);
      code = 1;
    }
  }
  // The padding is at most seven 1 bits.
  if (code > 255 || (code & (code + 1)) !== 0) throw new Error('invalid Huffman code in a header');
  return text;
}
