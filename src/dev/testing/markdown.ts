/**
 * Replaces what stands between the comments `<!-- name -->` and `<!-- /name -->` of a page.
 *
 * @throws when the page has no such block
 */
export function replaceBlock(page: string, name: string, inside: string): string {
  const pattern = new RegExp(`(<!-- ${name} -->\n)[^]*?(<!-- /${name} -->)`);
  if (!pattern.test(page)) throw new Error(`the page has no block <!-- ${name} -->`);
  return page.replace(pattern, (_, begin: string, end: string) => `${begin}\n${inside}\n\n${end}`);
}

/**
 * A table whose columns are not aligned: with long cells, blanks would be most of the page. Prettier is told
 * to leave it so.
 *
 * @param rows - the first one is the head
 */
export function table([head = [], ...rows]: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  const lines = [head, head.map(() => '---'), ...rows].map(line);
  return ['<!-- prettier-ignore -->', ...lines].join('\n');
}
