import type { Chart } from '../../report/browser/chart-data.ts';

const CHARACTERS: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  '#39': "'",
};

/** Returns the charts that a result page embeds, by title. */
export function readCharts(page: string): ReadonlyMap<string, Chart> {
  const charts = page
    .matchAll(/ data-chart="([^"]*)"/g)
    .map(([, json = '']) => JSON.parse(unescapeHtml(json)) as Chart);
  return new Map(charts.map((chart) => [chart.title, chart]));
}

/** Returns the text of each cell of the table with this label, including the header. */
export function readTable(page: string, label: string): string[][] {
  const table = page.split(`aria-label="${label}">`)[1]?.split('</table>')[0] ?? '';
  return Array.from(table.matchAll(/<tr>(.*?)<\/tr>/gs), ([, row = '']) =>
    Array.from(row.matchAll(/<t[hd] [^>]*>(.*?)<\/t[hd]>/gs), ([, cell = '']) =>
      unescapeHtml(cell.replaceAll(/<[^>]*>/g, '')),
    ),
  );
}

function unescapeHtml(text: string): string {
  return text.replaceAll(/&(#?\w+);/g, (_, name: string) => CHARACTERS[name] ?? '');
}
