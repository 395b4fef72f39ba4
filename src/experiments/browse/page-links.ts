import type { Chart } from '../../report/browser/chart-data.ts';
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

/** Removes the links of a result page that `isKept` rejects. Their text and their dots remain. */
export function filterPageLinks(page: string, isKept: (href: string) => boolean): string {
  // The policy of the page contains the hash of the script, which must therefore not change.
  const end = page.lastIndexOf('<script>');
  const markup = page
    .slice(0, end)
    .replaceAll(LINK_PATTERN, (match, href?: string, data?: string) => {
      if (href !== undefined) return isKept(unescapeAttribute(href)) ? match : '';
      const chart = JSON.parse(unescapeAttribute(data ?? '')) as Chart;
      const kept = JSON.stringify(chart, (key, value: unknown) =>
        key === 'href' && !isKept(String(value)) ? undefined : value,
      );
      return escapedHtml` data-chart="${kept}"`.text;
    });
  return markup + page.slice(end);
}

/** Returns the distinct links of a result page, including those of its charts. */
export function listPageLinks(page: string): readonly string[] {
  const links = new Set<string>();
  filterPageLinks(page, (href) => links.add(href).size > 0);
  return [...links];
}
