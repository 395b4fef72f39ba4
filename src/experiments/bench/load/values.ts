import { createCipheriv, hash } from 'node:crypto';
import { hashKeyNumber } from './keys.ts';

/** A value ends with this many characters that identify its key. */
const TAG_LENGTH = 5;
/** A shorter value has no tag, because too little of it would be random. */
const TAGGED_BYTES_MIN = 2 * TAG_LENGTH;
/** A multiple of 3, so that the Base64 text has no padding. */
const RANDOM_CHUNK = Buffer.alloc(48 * 1024);
const BASE64URL_DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** The smallest and the largest of the equally likely values. */
export type IntegerRange = readonly [min: number, max: number];

export interface ValueSizes {
  /** The size of every value, or the mean of `valueSizes`. */
  readonly valueBytes: number;
  /** Present if the sizes vary. Each range has an equal share of the keys. */
  readonly valueSizes?: readonly IntegerRange[];
}

/** All values of a key have one size, so that reads can be checked and the data set keeps its size. */
export function findValueBytes(key: string, { valueBytes, valueSizes }: ValueSizes): number {
  if (valueSizes === undefined) return valueBytes;
  const bits = hashKeyNumber(hashKey(key));
  const [min, max] = valueSizes[bits % valueSizes.length] ?? [valueBytes, valueBytes];
  return min + (hashKeyNumber(bits) % (max - min + 1));
}

export function findValueBytesMax({ valueBytes, valueSizes = [] }: ValueSizes): number {
  return Math.max(valueBytes, ...valueSizes.flat());
}

/** Generates the values of a benchmark: seeded random Base64 text that ends with the tag of its key. */
export class ValueGenerator {
  readonly #sizes: ValueSizes;
  /** A key stream is the fastest seeded source of random bytes. */
  readonly #stream: ReturnType<typeof createCipheriv>;
  #text = '';
  #used = 0;

  constructor(sizes: ValueSizes, seed: string) {
    this.#sizes = sizes;
    this.#stream = createCipheriv('aes-256-ctr', hash('sha256', seed, 'buffer'), Buffer.alloc(16));
  }

  /** Returns a value that shares no text with an earlier one. */
  nextValue(key: string): string {
    const bytes = findValueBytes(key, this.#sizes);
    const tag = tagOf(key, bytes);
    const length = bytes - tag.length;
    while (this.#text.length - this.#used < length) {
      const more = this.#stream.update(RANDOM_CHUNK).toString('base64url');
      [this.#text, this.#used] = [this.#text.slice(this.#used) + more, 0];
    }
    this.#used += length;
    return this.#text.slice(this.#used - length, this.#used) + tag;
  }
}

/** Returns the two different values between which a key of the operation `cas` alternates. */
export function deriveValuePair(key: string, sizes: ValueSizes): readonly [string, string] {
  const bytes = findValueBytes(key, sizes);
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
  const bits = hashKey(key);
  let tag = '';
  for (let i = 0; i < TAG_LENGTH; i++) tag += BASE64URL_DIGITS.charAt((bits >>> (6 * i)) & 63);
  return tag;
}

function hashKey(key: string): number {
  let bits = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) bits = Math.imul(bits ^ key.charCodeAt(i), 0x01000193);
  return bits;
}
