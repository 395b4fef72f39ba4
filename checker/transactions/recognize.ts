/** Matches an append in an operation list, such as `[["append", "x", 1]` or `[[:append :x 1]`. */
const APPEND_PATTERN = /[[\]][\s,]*\[\s*[:"]append"?[\s,]+[^\s,\]]+[\s,]+[^\s,\]]+\s*\]/;

/**
 * Returns true if the input is a history of list-append transactions.
 *
 * @param head - the start of the input, which may be truncated anywhere
 */
export function hasListTransactions(head: string): boolean {
  return /^\s*[{[#;]/.test(head) && /[:"]value/.test(head) && APPEND_PATTERN.test(head);
}

/** Matches the start of an operation list in JSON, EDN or a table cell, or the function `txn`. */
const TRANSACTION_PATTERN = /[[(]\s*[[(]\s*[:"]+(?:r|w|append|read|write)\b|[:"]txn\b/;

/** Guesses whether the input has transactions, only to choose which reader to try first. */
export function mayHaveTransactions(head: string): boolean {
  return TRANSACTION_PATTERN.test(head);
}

/** Returns true if the input spells writes as Elle does, for which a nil read found no value. */
export function usesElleWriteNotation(head: string): boolean {
  return /[[\]()][\s,]*[[(]\s*[:"]+(?:w|append)\b/.test(head);
}
