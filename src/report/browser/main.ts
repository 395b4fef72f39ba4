import { addCopyButton } from './command-line.ts';
import { makeTableSortable } from './sortable-table.ts';
import { drawEmbeddedChart } from './svg-chart.ts';
import type { ChartData, PageData, SideBySideData } from './data.ts';
import { createHtmlElement, renderList, createTitledSection } from './dom.ts';
import {
  renderFacts,
  renderFindingsSection,
  renderKeyFigures,
  renderVerdictHeader,
  renderVerdictSection,
  renderMessagesSection,
} from './overview.ts';
import { renderDiagnoses, renderLeadingDiagnosis } from './diagnoses.ts';
import { renderSideBySide } from './side-by-side.ts';
import {
  renderCommandsAndFileLinks,
  renderSettings,
  renderStaleReads,
  renderTables,
} from './tables.ts';
import { drawEmbeddedTimeline, renderViolations } from './violations.ts';
import { SyncedTimeCharts } from './time-axis.ts';

const text = document.getElementById('data')?.textContent;
if (text !== undefined) {
  const data = JSON.parse(text) as PageData | SideBySideData;
  document.title = data.title;
  document.body.append(...('runs' in data ? renderSideBySide(data) : renderRunPage(data)));
}
document.querySelectorAll<HTMLElement>('[data-chart]').forEach(drawEmbeddedChart);
document.querySelectorAll<HTMLElement>('[data-timeline]').forEach(drawEmbeddedTimeline);
document.querySelectorAll<HTMLTableElement>('table.sortable').forEach(makeTableSortable);
document.querySelectorAll<HTMLElement>('.command > code').forEach(addCopyButton);
// The anchor did not exist yet when the browser tried to scroll to it.
const { hash } = location;
if (/^#[a-z]+(-\d+)?$/.test(hash) && !hash.startsWith('#line-')) {
  document.querySelector(hash)?.scrollIntoView();
}

/** The evidence of a violation stands directly below the verdict, before the figures of the run. */
function renderRunPage(run: PageData): readonly HTMLElement[] {
  const { explanation, following, diagnoses, violations } = run;
  const circumstances = diagnoses[0]?.circumstances;
  const figures = [renderKeyFigures(run), ...renderFacts(run.facts)];
  const isViolated = diagnoses.length + violations.length > 0;
  const evidence = [renderVerdictSection(run), renderViolations(run), renderDiagnoses(run)].filter(
    (part) => part !== undefined,
  );
  const parts = [
    isViolated && figures.some(Boolean)
      ? createTitledSection('figures', 'Key figures', ...figures)
      : undefined,
    renderMessagesSection(run),
    renderFindingsSection(run),
    ...renderTimeCharts(run.charts),
    renderStaleReads(run),
    ...renderTables(run),
    renderSettings(run),
    renderCommandsAndFileLinks(run),
  ].filter((part) => part !== undefined);
  const links = [...evidence, ...parts].map((part) =>
    createHtmlElement('a', { href: `#${part.id}` }, part.querySelector('h2')?.textContent ?? ''),
  );
  const nav =
    parts.length > 1
      ? createHtmlElement('nav', { 'aria-label': 'Sections of this page' }, ...links)
      : undefined;
  const reloadLink =
    following &&
    createHtmlElement('p', {}, createHtmlElement('a', { href: following.href }, following.text));
  return [
    renderVerdictHeader(
      run,
      renderLeadingDiagnosis(run),
      circumstances && createHtmlElement('p', {}, circumstances),
      createHtmlElement('p', { class: diagnoses.length > 0 ? 'fact' : 'verdict' }, explanation),
      reloadLink,
      ...(isViolated ? [] : figures),
    ),
    createHtmlElement(
      'main',
      {},
      ...(isViolated ? [...evidence, nav] : [nav, ...evidence]),
      ...parts,
    ),
  ];
}

/** Renders the charts of latency, throughput and node roles, and the list of faults. */
function renderTimeCharts(charts: ChartData | null): readonly HTMLElement[] {
  if (charts === null) return [];
  const time = new SyncedTimeCharts([{ charts }]);
  const outages = charts.unavailable.slice(0, 12).map(({ explanation }) => explanation);
  const outageList = renderList(outages, { class: 'unavailable' });
  const parts = [createTitledSection('time', 'Over time', time.element, outageList)];
  if (charts.faults.length > 0) {
    const list = charts.faults.map(({ number, evidence }) =>
      createHtmlElement('li', { id: `fault-${number}`, tabindex: -1 }, evidence),
    );
    parts.push(createTitledSection('faults', 'Faults', createHtmlElement('ul', {}, ...list)));
  }
  return parts;
}
