import type { Invocation } from '../../contracts/client.ts';

type Json = Invocation['value'];

/**
 * Checks the answer of a target file to a transaction on lists or registers. A client that loses a
 * part, or returns numbers as texts, would otherwise make the store look broken.
 *
 * @returns what is wrong with it, as the end of a sentence; undefined when it fits
 */
export function whyNoTransaction(
  model: string,
  asked: Json,
  answered: unknown,
): string | undefined {
  if (!Array.isArray(asked)) return undefined;
  if (!Array.isArray(answered) || answered.length !== asked.length) {
    return 'must have all parts of the transaction as its value, with the reads filled in';
  }
  for (const [i, [word, key, written]] of (asked as readonly (readonly Json[])[]).entries()) {
    const part: readonly unknown[] = Array.isArray(answered[i]) ? answered[i] : [];
    const [itsWord, itsKey, value] = part;
    if (itsWord !== word || itsKey !== key || (word !== 'r' && value !== written)) {
      return `changes part ${i + 1} of the transaction: only reads are filled in`;
    }
    if (word !== 'r') continue;
    if (model === 'list-append') {
      if (Array.isArray(value) && value.every(Number.isInteger)) continue;
      return `must read a list of integers in part ${i + 1}; [] is for an absent key`;
    }
    if (value !== null && !Number.isInteger(value)) {
      return `must read an integer in part ${i + 1}; null is for an absent key`;
    }
  }
  return undefined;
}
