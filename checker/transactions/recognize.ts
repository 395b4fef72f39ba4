/** An append within a list of operations, such as `[["append", "x", 1]` or `[[:append :x 1]`. */
const APPEND = /[[\]][\s,]*\[\s*[:"]append"?[\s,]+[^\s,\]]+[\s,]+[^\s,\]]+\s*\]/;

/**
 * Whether a text is a history of transactions that append to lists.
 *
 * @param head - the beginning of the text, which may end anywhere
 */
export function hasListTransactions(head: string): boolean {
  return /^\s*[{[#;]/.test(head) && /[:"]value/.test(head) && APPEND.test(head);
}

/** The start of a list of steps in JSON, in EDN, or in a cell of a table; or the function `txn`. */
const STEPS = /[[(]\s*[[(]\s*[:"]+(?:r|w|append|read|write)\b|[:"]txn\b/;

/** A quick guess whether a text has transactions of any kind. It only chooses which reader goes first. */
export function mayHaveTransactions(head: string): boolean {
  return STEPS.test(head);
}

/** Whether a text has a step that writes, in Elle's spelling. For Elle a read of nil found no value. */
export function hasElleWrites(head: string): boolean {
  return /[[\]()][\s,]*[[(]\s*[:"]+(?:w|append)\b/.test(head);
}
