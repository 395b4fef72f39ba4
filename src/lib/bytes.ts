/** Thrown if binary input is truncated or contains an invalid value. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

const encoder = new TextEncoder();
/** `ignoreBOM` keeps a leading byte-order mark, so that strings round-trip exactly. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Small arrays are views of shared blocks, because allocating over 64 bytes costs ten times as
 * much.
 */
const POOL_BLOCK_BYTES = 64 * 1024;

/**
 * Appends big-endian numbers, strings and bytes to a growing buffer.
 *
 * A module may share one writer: `takeMessage` transfers ownership of the bytes written so far. Users of a
 * shared writer must call `discardPartialMessage` first, because a failed encoding may have left partial data.
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  /** The start of the current message. Earlier bytes were taken and are never overwritten. */
  #start = 0;
  #end = 0;
  readonly #capacity: number;

  constructor(capacity: number = 256) {
    this.#capacity = capacity;
    this.#bytes = new Uint8Array(capacity);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Creates a writer for many short messages, each of which is removed with `takeMessage`. */
  static shared(): ByteWriter {
    return new ByteWriter(POOL_BLOCK_BYTES);
  }

  get length(): number {
    return this.#end - this.#start;
  }

  /** Discards the bytes written since the last `takeMessage`. */
  discardPartialMessage(): this {
    this.#end = this.#start;
    return this;
  }

  u8(value: number): this {
    const at = this.#reserveBytes(1);
    this.#bytes[at] = value;
    return this;
  }

  u32(value: number): this {
    const at = this.#reserveBytes(4);
    this.#view.setUint32(at, value);
    return this;
  }

  /** Writes a non-negative safe integer in eight bytes. */
  u53(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a u53: ${value}`);
    const at = this.#reserveBytes(8);
    this.#view.setUint32(at, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(at + 4, value >>> 0);
    return this;
  }

  /** Writes bytes with a four-byte length prefix. */
  writeSizedBytes(bytes: Uint8Array): this {
    return this.u32(bytes.length).writeRawBytes(bytes);
  }

  /** Writes a string as UTF-8 with a four-byte length prefix. */
  text(value: string): this {
    if (value.length <= SHORT_STRING_LENGTH_MAX && this.#tryWriteShortAscii(value)) return this;
    return this.writeSizedBytes(encoder.encode(value));
  }

  writeRawBytes(bytes: Uint8Array): this {
    const at = this.#reserveBytes(bytes.length);
    copyBytes(bytes, 0, bytes.length, this.#bytes, at);
    return this;
  }

  /** Overwrites four earlier bytes, for a length or checksum that is known only later. */
  patchU32(at: number, value: number): this {
    this.#view.setUint32(this.#start + at, value);
    return this;
  }

  /** Returns a view of the written bytes, valid until the next write. */
  viewWrittenBytes(): Uint8Array {
    return new Uint8Array(this.#bytes.buffer, this.#start, this.#end - this.#start);
  }

  /** Returns the written bytes and starts a new message. The writer never modifies them again. */
  takeMessage(): Uint8Array {
    const bytes = this.viewWrittenBytes();
    this.#start = this.#end;
    return bytes;
  }

  /** The fast path for ASCII strings. Writes nothing and returns false for other strings. */
  #tryWriteShortAscii(value: string): boolean {
    const { length } = value;
    const at = this.#reserveBytes(4 + length);
    const bytes = this.#bytes;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) {
        this.#end = at;
        return false;
      }
      bytes[at + 4 + i] = code;
    }
    this.#view.setUint32(at, length);
    return true;
  }

  /** Returns the offset. May replace `#view` and `#bytes`, so read those afterwards. */
  #reserveBytes(size: number): number {
    const at = this.#end;
    if (at + size <= this.#bytes.length) {
      this.#end = at + size;
      return at;
    }
    return this.#growBuffer(size);
  }

  #growBuffer(size: number): number {
    const written = this.viewWrittenBytes();
    const needed = written.length + size;
    // Once parts of a block have been taken, start a new block instead of doubling the size.
    const capacity = this.#start > 0 ? this.#capacity : this.#bytes.length * 2;
    this.#bytes = new Uint8Array(Math.max(needed, capacity));
    this.#view = new DataView(this.#bytes.buffer);
    this.#bytes.set(written);
    this.#start = 0;
    this.#end = needed;
    return written.length;
  }
}

/** Reads the output of `ByteWriter` with bounds checks. Every method may throw `DecodeError`. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at: number;

  constructor(bytes: Uint8Array, start: number = 0) {
    this.#bytes = bytes;
    this.#at = start;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    return this.#bytes[this.#consumeBytes(1)] ?? 0;
  }

  u32(): number {
    return u32At(this.#bytes, this.#consumeBytes(4));
  }

  u53(): number {
    const at = this.#consumeBytes(8);
    const high = u32At(this.#bytes, at);
    if (high > 0x1f_ffff) throw new DecodeError('a number exceeds 2^53');
    return high * 0x1_0000_0000 + u32At(this.#bytes, at + 4);
  }

  /** Reads a length-prefixed block as a copy that outlives the buffer. */
  readSizedBytes(): Uint8Array {
    const length = this.u32();
    const at = this.#consumeBytes(length);
    return copyToPool(this.#bytes, at, length);
  }

  /** Reads a length-prefixed block without copying, for data that is decoded immediately. */
  readLengthPrefixedView(): Uint8Array {
    const length = this.u32();
    const at = this.#consumeBytes(length);
    return this.#bytes.subarray(at, at + length);
  }

  text(): string {
    const length = this.u32();
    const at = this.#consumeBytes(length);
    const short =
      length <= SHORT_STRING_LENGTH_MAX ? decodeShortAscii(this.#bytes, at, length) : undefined;
    if (short !== undefined) return short;
    try {
      return decoder.decode(this.#bytes.subarray(at, at + length));
    } catch (cause) {
      throw new DecodeError('a string is not valid UTF-8', { cause });
    }
  }

  /** Throws `DecodeError` if unread bytes remain. */
  expectEnd(): void {
    if (this.remaining > 0) throw new DecodeError(`${this.remaining} trailing bytes`);
  }

  #consumeBytes(size: number): number {
    const at = this.#at;
    const next = at + size;
    if (next > this.#bytes.length) {
      throw new DecodeError(`${next - this.#bytes.length} bytes are missing`);
    }
    this.#at = next;
    return at;
  }
}

/** Reads a big-endian u32. The caller has checked the bounds; `?? 0` is for the compiler. */
function u32At(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] ?? 0) << 24) |
      ((bytes[at + 1] ?? 0) << 16) |
      ((bytes[at + 2] ?? 0) << 8) |
      (bytes[at + 3] ?? 0)) >>>
    0
  );
}

/** Up to this length, a copy loop is faster than a call into the runtime. */
const LOOP_COPY_BYTES_MAX = 48;

function copyBytes(
  from: Uint8Array,
  start: number,
  length: number,
  to: Uint8Array,
  at: number,
): void {
  if (length > LOOP_COPY_BYTES_MAX) {
    to.set(from.subarray(start, start + length), at);
    return;
  }
  for (let i = 0; i < length; i++) to[at + i] = from[start + i] ?? 0;
}

let copies = new Uint8Array(0);
let copiesEnd = 0;

/** Copies bytes. Short copies are disjoint views of a shared block. */
function copyToPool(bytes: Uint8Array, start: number, length: number): Uint8Array {
  // `slice` is avoided because on a Buffer it returns a view.
  if (length > POOL_BLOCK_BYTES / 16) return new Uint8Array(bytes.subarray(start, start + length));
  if (copiesEnd + length > copies.length) {
    copies = new Uint8Array(POOL_BLOCK_BYTES);
    copiesEnd = 0;
  }
  const at = copiesEnd;
  copiesEnd += length;
  copyBytes(bytes, start, length, copies, at);
  return new Uint8Array(copies.buffer, at, length);
}

/** ASCII strings up to this length take the fast path: names, keys and most values. */
const SHORT_STRING_LENGTH_MAX = 64;

/** A hash-indexed cache of recently decoded short strings, because names and keys repeat often. */
const STRING_CACHE: string[] = Array.from({ length: 512 }, () => '');

/** Decodes a short string through the cache. Returns undefined if it is not ASCII. */
function decodeShortAscii(bytes: Uint8Array, at: number, length: number): string | undefined {
  let hash = length;
  for (let i = at; i < at + length; i++) {
    const code = bytes[i] ?? 0;
    if (code > 0x7f) return undefined;
    hash = (Math.imul(hash, 31) + code) | 0;
  }
  const slot = (hash ^ (hash >>> 15)) & (STRING_CACHE.length - 1);
  const recent = STRING_CACHE[slot] ?? '';
  if (equalsAscii(recent, bytes, at, length)) return recent;
  const text =
    length <= CONCAT_DECODE_LENGTH_MAX
      ? decodeAsciiBytes(bytes, at, length)
      : decoder.decode(bytes.subarray(at, at + length));
  STRING_CACHE[slot] = text;
  return text;
}

/** Above this length, V8 stores a concatenated string as a rope, using several times the memory. */
const CONCAT_DECODE_LENGTH_MAX = 12;

function decodeAsciiBytes(bytes: Uint8Array, at: number, length: number): string {
  let text = '';
  for (let i = at; i < at + length; i++) text += String.fromCharCode(bytes[i] ?? 0);
  return text;
}

function equalsAscii(text: string, bytes: Uint8Array, at: number, length: number): boolean {
  if (text.length !== length) return false;
  for (let i = 0; i < length; i++) if (text.charCodeAt(i) !== bytes[at + i]) return false;
  return true;
}
