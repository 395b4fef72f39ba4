import type { Chart, VerdictSeverity } from '../browser/chart-data.ts';
import { SEVERITY_SYMBOLS } from '../browser/data.ts';
import { escapedHtml, SafeHtml } from './html.ts';
import { renderHtmlPage } from './shell.ts';

/** A string is escaped. `undefined` renders nothing. */
export type Markup = SafeHtml | string | undefined;

/** A page of any result other than a run. It has the design and the script of `report.html`. */
export interface ResultPage {
  readonly headline: string;
  /** The colour and symbol of the headline. A page without a verdict has none. */
  readonly tone?: VerdictSeverity;
  /** The main statement, directly below the headline. */
  readonly summary?: Markup;
  /** Lines in small print that describe the setup. */
  readonly facts?: readonly Markup[];
  /** A section without content is omitted. */
  readonly sections: readonly PageSection[];
}

export interface PageSection {
  /** Not `data`, which the script of the page takes for the data of a run. */
  readonly id: string;
  readonly title: string;
  readonly content: readonly Markup[];
}

/** Renders a self-contained page with a header, links to its sections, and the sections. */
export async function renderResultPage(page: ResultPage): Promise<string> {
  const { headline, tone, summary, facts = [] } = page;
  const sections = page.sections.filter(({ content }) => content.some((one) => one !== undefined));
  const links = sections.map(({ id, title }) => renderLink(title, `#${id}`));
  const body = escapedHtml`<header class="${tone}">
<h1>${tone && renderSymbol(tone)}${headline}</h1>
${summary === undefined ? '' : escapedHtml`<p class="verdict">${summary}</p>`}
${facts.map((fact) => (fact === undefined ? '' : escapedHtml`<p class="fact">${fact}</p>`))}
</header>
${links.length > 1 ? escapedHtml`<nav aria-label="Sections of this page">${links}</nav>` : ''}
<main>${sections.map(renderSection)}</main>`;
  // The bundle is large, so it is loaded only when a page is rendered.
  const { cachedPageBundle } = await import('./bundle.ts');
  return renderHtmlPage({ title: `${headline}: Gong`, ...(await cachedPageBundle()), body });
}

function renderSection({ id, title, content }: PageSection): SafeHtml {
  const parts = content.map((part) =>
    typeof part === 'string' ? escapedHtml`<p>${part}</p>` : part,
  );
  return escapedHtml`<section id="${id}" aria-labelledby="${id}-title">
<h2 id="${id}-title">${title}</h2>
${parts}
</section>
`;
}

function renderSymbol(tone: VerdictSeverity): SafeHtml {
  return escapedHtml`<span class="sign" aria-hidden="true">${SEVERITY_SYMBOLS[tone]}</span>`;
}

/** Renders a link, or only its text if `href` is undefined. */
export function renderLink(text: Markup, href: string | undefined): SafeHtml {
  return href === undefined ? escapedHtml`${text}` : escapedHtml`<a href="${href}">${text}</a>`;
}

/** Returns undefined if there are no items. */
export function renderList(items: readonly Markup[]): SafeHtml | undefined {
  if (items.length === 0) return undefined;
  return escapedHtml`<ul>${items.map((item) => escapedHtml`<li>${item}</li>`)}</ul>`;
}

/** Renders a command with a copy button. */
export function renderCommand(command: string): SafeHtml {
  return escapedHtml`<div class="command"><code>${command}</code></div>`;
}

export function renderFindingBox(
  tone: VerdictSeverity,
  title: string,
  content: readonly Markup[],
): SafeHtml {
  const parts = content.map((part) =>
    typeof part === 'string' ? escapedHtml`<p>${part}</p>` : part,
  );
  return escapedHtml`<div class="finding ${tone}"><h3>${renderSymbol(tone)}${title}</h3>${parts}</div>`;
}

/** Renders content that stays hidden until the reader expands it. */
export function renderFolded(summary: string, content: readonly Markup[]): SafeHtml {
  return escapedHtml`<details><summary>${summary}</summary>${content}</details>`;
}

/** Renders charts in a grid. Charts without points are omitted; undefined if none remains. */
export function renderCharts(charts: readonly Chart[]): SafeHtml | undefined {
  const figures = charts
    .map((chart) => ({ ...chart, series: chart.series.filter(({ points }) => points.length > 0) }))
    .filter(({ series }) => series.length > 0)
    .map(
      (chart) =>
        escapedHtml`<figure class="${chart.isWide === true ? 'chart wide' : 'chart'}" data-chart="${JSON.stringify(chart)}">
<figcaption><h3>${chart.title}</h3>${chart.note === undefined ? '' : escapedHtml`<p class="fact">${chart.note}</p>`}</figcaption>
</figure>`,
    );
  return figures.length === 0 ? undefined : escapedHtml`<div class="charts">${figures}</div>`;
}

/** Like `renderCharts`, but folds the charts after the first `openCount`. */
export function renderChartsFolded(charts: readonly Chart[], openCount = 4): readonly Markup[] {
  const drawn = charts.filter(({ series }) => series.some(({ points }) => points.length > 0));
  const rest = drawn.slice(openCount);
  if (rest.length < 2) return [renderCharts(drawn)];
  return [
    renderCharts(drawn.slice(0, openCount)),
    renderFolded(`${rest.length} more charts`, [renderCharts(rest)]),
  ];
}

export interface TableColumn {
  readonly title: string;
  /** Numbers are aligned to the right and never wrap. */
  readonly isNumeric?: boolean;
}

export interface TableCell {
  readonly content: Markup;
  readonly tone?: VerdictSeverity | undefined;
  /** The value by which a sortable table orders the cell. The default is its text. */
  readonly sortValue?: number | undefined;
}

export interface ResultTable {
  /** The accessible name, which must be unique on the page. */
  readonly label: string;
  readonly columns: readonly TableColumn[];
  /** The first cell of each row is its header. */
  readonly rows: readonly (readonly (TableCell | Markup)[])[];
  readonly isSortable?: boolean;
}

/** Renders a table in a scrollable region; undefined if there are no rows. */
export function renderTable({
  label,
  columns,
  rows,
  isSortable,
}: ResultTable): SafeHtml | undefined {
  if (rows.length === 0) return undefined;
  const styleOf = (column: number): string => (columns[column]?.isNumeric === true ? '' : 'text');
  const head = columns.map(
    ({ title }, i) => escapedHtml`<th scope="col" class="${styleOf(i)}">${title}</th>`,
  );
  const body = rows.map((row) => {
    const cells = row.map((cell, i) => {
      const isPlain = typeof cell !== 'object' || cell instanceof SafeHtml;
      const { content, tone, sortValue }: TableCell = isPlain ? { content: cell } : cell;
      const sort = sortValue === undefined ? '' : escapedHtml` data-sort="${sortValue}"`;
      const attributes = escapedHtml`class="${styleOf(i)} ${tone}"${sort}`;
      return i === 0
        ? escapedHtml`<th scope="row" ${attributes}>${content}</th>`
        : escapedHtml`<td ${attributes}>${content}</td>`;
    });
    return escapedHtml`<tr>${cells}</tr>\n`;
  });
  return escapedHtml`<div class="scroll" tabindex="0" role="region" aria-label="${label}">
<table class="${isSortable === true ? 'sortable' : ''}"><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table>
</div>`;
}
