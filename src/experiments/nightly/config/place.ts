/**
 * The line in which a name of a configuration stands, as far as its text tells: a file may also compute what it says.
 *
 * @param at - names from the outside in; numbers count places in lists
 * @returns from 1; undefined when the names do not stand there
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
