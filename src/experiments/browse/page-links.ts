import { escapedHtml } from '../../report/html/html.ts';

/**
 * Matches the link of an element, or the data of a chart. Recorded text cannot match, because its
 * angle brackets and quotation marks are escaped.
 */
const LINK_PATTERN = /(?<=<a) href="([^"]*)"|(?<=<figure[^<>]*) data-chart="([^"]*)"/g;

const CHARACTERS_BY_ENTITY: Readonly<Record<string, string>> = {
  '&amp;': '&',
  '&lt;': '<',
  '&gt;': '>',
  '&quot;': '"',
  '&#39;': "'",
};

function unescapeAttribute(text: string): string {
  return text.replaceAll(/&[#\w]+;/g, (entity) => CHARACTERS_BY_ENTITY[entity] ?? entity);
}

/**
 * Replaces the links of a result page.
 *
 * @param replace - returns the new link, or undefined to leave only the text or the dot
 */
export function replacePageLinks(
  page: string,
  replace: (href: string) => string | undefined,
): string {
  // The policy of the page contains the hash of the script, which must therefore not change.
  const end = page.lastIndexOf('<script>');
  const markup = page.slice(0, end).replaceAll(LINK_PATTERN, (_, href?: string, data?: string) => {
    if (href !== undefined) {
      const link = replace(unescapeAttribute(href));
      return link === undefined ? '' : escapedHtml` href="${link}"`.text;
    }
    const chart = JSON.stringify(JSON.parse(unescapeAttribute(data ?? '')), (key, value: unknown) =>
      key === 'href' ? replace(String(value)) : value,
    );
    return escapedHtml` data-chart="${chart}"`.text;
  });
  return markup + page.slice(end);
}

/** Returns the distinct links of a result page, including those of its charts. */
export function listPageLinks(page: string): readonly string[] {
  const links = new Set<string>();
  replacePageLinks(page, (href) => void links.add(href));
  return [...links];
}
