/** Converts between the short values of a history and the large values that a store receives. */
import type { Json } from '../../../checker/index.ts';
import type { Invocation } from '../../contracts/client.ts';
import { makeRandom } from '../../lib/prng.ts';

export const LARGE_VALUE_PREFIX = 'gongLarge';
export const LARGE_VALUE_BYTES: Readonly<Record<'min' | 'max', number>> = {
  min: 65 * 1024,
  max: 80 * 1024,
};
/** No workload builds a string of this length from short values. */
const SHORT_LENGTH_MAX = 500;
/** These characters need no escape in JSON, SQL or a URL. */
const ALPHABET = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const FILLER_OFFSETS = 4096;

export type ShortValue = number | string;

/** A value that is unique within its key, and the text that the store holds in its place. */
export interface LargeValue {
  readonly short: ShortValue;
  readonly text: string;
}

let filler: string | undefined;

/** @param serial - makes the text unique, from its first characters to its last */
export function makeLargeValue(short: ShortValue, serial: number, bytes: number): LargeValue {
  const all = (filler ??= drawFiller());
  const head = `${LARGE_VALUE_PREFIX}${serial}x`;
  const offset = serial % FILLER_OFFSETS;
  return {
    short,
    // A stored text would stay in memory for the rest of the run.
    get text() {
      return head + all.slice(offset, offset + bytes - head.length);
    },
  };
}

/** The filler is random, because a store could compress a repeated character to a few bytes. */
function drawFiller(): string {
  const random = makeRandom('filler');
  const draw = (): string => ALPHABET.charAt(random.integer(0, ALPHABET.length - 1));
  return Array.from({ length: LARGE_VALUE_BYTES.max + FILLER_OFFSETS }, draw).join('');
}

/** Returns a value that the operation writes, if it writes any. */
export function findWrittenValue({ f, value }: Invocation): ShortValue | undefined {
  const parts: readonly Json[] = Array.isArray(value) ? value : [];
  const steps = parts.filter((part): part is readonly Json[] => Array.isArray(part));
  const written =
    f === 'txn' ? steps.find(([kind]) => kind === 'write')?.[2] : f === 'cas' ? parts[1] : value;
  return typeof written === 'number' || typeof written === 'string' ? written : undefined;
}

/** Replaces the short value wherever it occurs, also within a string that appends have built. */
export function expand(value: Json, { short, text }: LargeValue): Json {
  return mapLeaves(value, (leaf) => {
    if (typeof leaf === 'string' && typeof short === 'string') return leaf.replaceAll(short, text);
    return leaf === short ? text : leaf;
  });
}

/**
 * Reverses `expand`. Any other large string becomes a brief description, which no operation has
 * written, so that the checker rejects it.
 *
 * @param large - the large value of the key, if it has one
 */
export function shorten(value: Json, large: LargeValue | undefined): Json {
  return mapLeaves(value, (leaf) => {
    if (typeof leaf !== 'string') return leaf;
    if (leaf === large?.text) return large.short;
    const rest = typeof large?.short === 'string' ? leaf.replaceAll(large.text, large.short) : leaf;
    const isShort = rest.length <= SHORT_LENGTH_MAX && !rest.includes(LARGE_VALUE_PREFIX);
    return isShort ? rest : describeDamage(leaf, large);
  });
}

function describeDamage(found: string, large: LargeValue | undefined): string {
  if (large === undefined) return `large value of another key (${found.length} bytes)`;
  const { short, text } = large;
  const own = found.slice(Math.max(0, found.indexOf(LARGE_VALUE_PREFIX)));
  let at = 0;
  while (at < own.length && own[at] === text[at]) at++;
  const damage = at === own.length && at < text.length ? 'truncated' : 'corrupted';
  return `large value ${String(short).trim()}, ${damage} at byte ${at} of ${text.length}`;
}

function mapLeaves(value: Json, change: (leaf: Json) => Json): Json {
  return Array.isArray(value) ? value.map((one: Json) => mapLeaves(one, change)) : change(value);
}
