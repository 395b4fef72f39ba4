import type { Invocation } from '../../contracts/client.ts';

type Json = Invocation['value'];

/**
 * Validates a custom client's transaction result. A client that drops a micro-operation or returns
 * numbers as strings would otherwise make the store look broken.
 *
 * @returns the problem, as the end of an error message, or undefined if the result is valid
 */
export function whyNoTransaction(
  model: string,
  asked: Json,
  answered: unknown,
): string | undefined {
  if (!Array.isArray(asked)) return undefined;
  if (!Array.isArray(answered) || answered.length !== asked.length) {
    return 'must contain all micro-operations of the transaction, with the reads filled in';
  }
  for (const [i, [word, key, written]] of (asked as readonly (readonly Json[])[]).entries()) {
    const part: readonly unknown[] = Array.isArray(answered[i]) ? answered[i] : [];
    const [itsWord, itsKey, value] = part;
    if (itsWord !== word || itsKey !== key || (word !== 'r' && value !== written)) {
      return `changes micro-operation ${i + 1}; only reads may be filled in`;
    }
    if (word !== 'r') continue;
    if (model === 'list-append') {
      if (Array.isArray(value) && value.every(Number.isInteger)) continue;
      return `must read a list of integers in micro-operation ${i + 1}; use [] for an absent key`;
    }
    if (value !== null && !Number.isInteger(value)) {
      return `must read an integer in micro-operation ${i + 1}; use null for an absent key`;
    }
  }
  return undefined;
}
