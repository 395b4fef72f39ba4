/**
 * Finds the line of a property in the text of a configuration file.
 *
 * @param at - the property path; array indexes are skipped
 * @returns the line, from 1; undefined if the text lacks the names, for example because they are
 *   computed
 */
export function lineOf(text: string, at: readonly PropertyKey[]): number | undefined {
  let from = 0;
  let found: number | undefined;
  for (const name of at) {
    if (typeof name !== 'string') continue;
    const key = new RegExp(`(?<![\\w$-])['"]?${RegExp.escape(name)}['"]?\\s*:`, 'g');
    key.lastIndex = from;
    const match = key.exec(text);
    if (match === null) return undefined;
    found = match.index;
    from = match.index + match[0].length;
  }
  return found === undefined ? undefined : text.slice(0, found).split('\n').length;
}
