import { assertNever } from '../../lib/assert.ts';
import {
  type Block,
  type Cell,
  type Markup,
  type PageSection,
  type ResultPage,
  type ResultTable,
  toTableCell,
} from '../result-page.ts';
import type { Chart, VerdictSeverity } from '../browser/chart-data.ts';
import { type KeyFigure, SEVERITY_SYMBOLS } from '../browser/data.ts';
import { escapedHtml, SafeHtml } from './html.ts';
import { renderHtmlPage } from './shell.ts';

/** Renders a self-contained page with a header, links to its sections, and the sections. */
export async function renderResultPage(page: ResultPage): Promise<string> {
  const { headline, tone, summary, figures = [], facts = [], lead = [] } = page;
  const sections = page.sections
    .map((section) => ({ ...section, content: section.content.map(renderBlock) }))
    .filter(({ content }) => content.some((one) => one !== undefined));
  const links = sections.map(({ id, title }) => renderLink(title, `#${id}`));
  const body = escapedHtml`<header class="${tone}">
<h1>${tone && renderSymbol(tone)}${headline}</h1>
${summary === undefined ? '' : escapedHtml`<p class="verdict">${summary}</p>`}
${renderKeyFigures(figures)}
${facts.map((fact) => (fact === undefined ? '' : escapedHtml`<p class="fact">${fact}</p>`))}
</header>
<main>${lead.map(renderBlock)}
${links.length > 1 ? escapedHtml`<nav aria-label="Sections of this page">${links}</nav>` : ''}
${sections.map(renderSection)}</main>`;
  // The bundle is large, so it is loaded only when a page is rendered.
  const { cachedPageBundle } = await import('./bundle.ts');
  return renderHtmlPage({ title: `${headline}: Gong`, ...(await cachedPageBundle()), body });
}

/** Renders tiles; undefined if there are none. */
export function renderKeyFigures(figures: readonly KeyFigure[]): SafeHtml | undefined {
  if (figures.length === 0) return undefined;
  const tiles = figures.map(
    ({ label, value, note }) =>
      escapedHtml`<div><dt>${label}</dt><dd><strong>${value}</strong> ${note}</dd></div>`,
  );
  return escapedHtml`<dl class="tiles">${tiles}</dl>`;
}

function renderSection({ id, title, content }: PageSection): SafeHtml {
  return escapedHtml`<section id="${id}" aria-labelledby="${id}-title">
<h2 id="${id}-title">${title}</h2>
${content.map(renderBlock)}
</section>
`;
}

function renderBlock(block: Block): SafeHtml | undefined {
  if (block === undefined || block instanceof SafeHtml) return block;
  if (typeof block === 'string') return escapedHtml`<p>${block}</p>`;
  switch (block.type) {
    case 'table':
      return renderTable(block);
    case 'heading':
      return escapedHtml`<h3>${block.title}</h3>`;
    case 'list':
      return renderList(block.items);
    case 'notes':
      return renderList(
        block.notes.map(
          ([label, ...all]) =>
            escapedHtml`${label}${all.map((one, i) => [i === 0 ? ': ' : '; ', toTableCell(one).content])}`,
        ),
      );
    case 'command':
      return escapedHtml`<div class="command"><code>${[block.command].flat().join('\n')}</code></div>`;
    case 'finding':
      return renderFindingBox(block.tone, block.title, block.content);
    case 'outcome':
      return renderFindingBox(block.tone, block.title, [renderList(block.items)]);
    default:
      return assertNever(block);
  }
}

function renderSymbol(tone: VerdictSeverity): SafeHtml {
  return escapedHtml`<span class="sign" aria-hidden="true">${SEVERITY_SYMBOLS[tone]}</span>`;
}

/** Renders a link, or only its text if `href` is undefined. */
export function renderLink(text: Markup, href: string | undefined): SafeHtml {
  return href === undefined ? escapedHtml`${text}` : escapedHtml`<a href="${href}">${text}</a>`;
}

/** Returns undefined if there are no items. */
export function renderList(items: readonly Cell[]): SafeHtml | undefined {
  if (items.length === 0) return undefined;
  return escapedHtml`<ul>${items.map((item) => escapedHtml`<li>${toTableCell(item).content}</li>`)}</ul>`;
}

export function renderFindingBox(
  tone: VerdictSeverity,
  title: string,
  content: readonly Block[],
): SafeHtml {
  return escapedHtml`<div class="finding ${tone}"><h3>${renderSymbol(tone)}${title}</h3>${content.map(renderBlock)}</div>`;
}

/** Renders content that stays hidden until the reader expands it. */
export function renderFolded(summary: string, content: readonly Block[]): SafeHtml {
  return escapedHtml`<details><summary>${summary}</summary>${content.map(renderBlock)}</details>`;
}

/** A single dot, or lines of one point each, show nothing that a table does not. */
export function hasSeveralPoints({ series }: Chart): boolean {
  const dots = series.flatMap(({ marks, points }) => (marks === 'dots' ? points : []));
  return dots.length > 1 || series.some(({ points }) => points.length > 1);
}

/** Renders the charts that have several points in a grid; undefined if there is none. */
export function renderCharts(charts: readonly Chart[]): SafeHtml | undefined {
  const figures = charts
    .filter(hasSeveralPoints)
    .map((chart) => ({ ...chart, series: chart.series.filter(({ points }) => points.length > 0) }))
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
  const drawn = charts.filter(hasSeveralPoints);
  const rest = drawn.slice(openCount);
  if (rest.length < 2) return [renderCharts(drawn)];
  return [
    renderCharts(drawn.slice(0, openCount)),
    renderFolded(`${rest.length} more charts`, [renderCharts(rest)]),
  ];
}

/** A figure may wrap before its interval and after it. */
const FIGURE_BREAK_PATTERN = / (?=\()|(?<=\),) /;

/** Renders a table in a scrollable region; undefined if there are no rows. */
export function renderTable({
  label,
  columns,
  rows,
  isSortable,
  isStacked,
}: ResultTable): SafeHtml | undefined {
  if (rows.length === 0) return undefined;
  const styleOf = (column: number): string => (columns[column]?.isNumeric === true ? '' : 'text');
  const head = columns.map(
    ({ title }, i) => escapedHtml`<th scope="col" class="${styleOf(i)}">${title}</th>`,
  );
  const body = rows.map((row) => {
    const cells = row.map((cell, i) => {
      const { content, tone, sortValue } = toTableCell(cell);
      const sort = sortValue === undefined ? '' : escapedHtml` data-sort="${sortValue}"`;
      const parts =
        styleOf(i) === '' && typeof content === 'string' ? content.split(FIGURE_BREAK_PATTERN) : [];
      const attributes = escapedHtml`class="${parts.length > 1 ? 'wraps' : styleOf(i)} ${tone}"${sort}`;
      const shown =
        parts.length > 1
          ? parts.map((part, at) => escapedHtml`${at === 0 ? '' : ' '}<span>${part}</span>`)
          : content;
      const column = isStacked === true ? escapedHtml` data-column="${columns[i]?.title}"` : '';
      return i === 0
        ? escapedHtml`<th scope="row" ${attributes}>${content}</th>`
        : escapedHtml`<td ${attributes}${column}>${shown}</td>`;
    });
    return escapedHtml`<tr>${cells}</tr>\n`;
  });
  return escapedHtml`<div class="scroll" tabindex="0" role="region" aria-label="${label}">
<table class="${isSortable === true ? 'sortable' : ''}"><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table>
</div>`;
}
