import { createCipheriv, hash } from 'node:crypto';

/** A value ends with this many characters that identify its key. */
const TAG_LENGTH = 5;
/** A shorter value has no tag, because too little of it would be random. */
const TAGGED_BYTES_MIN = 2 * TAG_LENGTH;
/** A multiple of 3, so that the Base64 text has no padding. */
const RANDOM_CHUNK = Buffer.alloc(48 * 1024);
const BASE64URL_DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** Generates the values of a benchmark: seeded random Base64 text that ends with the tag of its key. */
export class ValueGenerator {
  readonly #bytes: number;
  /** A key stream is the fastest seeded source of random bytes. */
  readonly #stream: ReturnType<typeof createCipheriv>;
  #text = '';
  #used = 0;

  constructor(bytes: number, seed: string) {
    this.#bytes = bytes;
    this.#stream = createCipheriv('aes-256-ctr', hash('sha256', seed, 'buffer'), Buffer.alloc(16));
  }

  /** Returns a value that shares no text with an earlier one. */
  nextValue(key: string): string {
    const tag = tagOf(key, this.#bytes);
    const length = this.#bytes - tag.length;
    while (this.#text.length - this.#used < length) {
      const more = this.#stream.update(RANDOM_CHUNK).toString('base64url');
      [this.#text, this.#used] = [this.#text.slice(this.#used) + more, 0];
    }
    this.#used += length;
    return this.#text.slice(this.#used - length, this.#used) + tag;
  }
}

/** Returns the two different values between which a key of the operation `cas` alternates. */
export function deriveValuePair(key: string, bytes: number): readonly [string, string] {
  const tag = tagOf(key, bytes);
  const length = bytes - tag.length - 1;
  const outputLength = 2 * length;
  const text = hash('shake128', key, { outputLength, outputEncoding: 'base64url' });
  return [`a${text.slice(0, length)}${tag}`, `b${text.slice(length, 2 * length)}${tag}`];
}

/** Whether a benchmark with values of this size may have written the value to the key. */
export function isValueOfKey(value: unknown, key: string, bytes: number): boolean {
  if (bytes < TAGGED_BYTES_MIN) return true;
  return typeof value === 'string' && value.length === bytes && value.endsWith(tagOf(key, bytes));
}

/** Encodes 30 bits of the key's FNV-1a hash. */
function tagOf(key: string, bytes: number): string {
  if (bytes < TAGGED_BYTES_MIN) return '';
  let bits = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) bits = Math.imul(bits ^ key.charCodeAt(i), 0x01000193);
  let tag = '';
  for (let i = 0; i < TAG_LENGTH; i++) tag += BASE64URL_DIGITS.charAt((bits >>> (6 * i)) & 63);
  return tag;
}
