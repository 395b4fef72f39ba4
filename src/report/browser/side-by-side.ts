import type { SideBySideData } from './data.ts';
import { createHtmlElement, createTitledSection } from './dom.ts';
import { renderFacts, renderVerdictHeader } from './overview.ts';
import { renderTable } from './tables.ts';
import { type ChartedRun, SyncedTimeCharts } from './time-axis.ts';

/** Renders several runs on one time axis, with their statistics and differing settings. */
export function renderSideBySide({
  runs,
  figures,
  settings,
}: SideBySideData): readonly HTMLElement[] {
  const heads = runs.map((run) =>
    renderVerdictHeader(
      run,
      createHtmlElement('p', {}, createHtmlElement('a', { href: run.href }, run.name)),
      ...renderFacts(run.facts),
    ),
  );
  const charted = runs.flatMap(({ name, charts }): readonly ChartedRun[] =>
    charts === null ? [] : [{ name, charts }],
  );
  const parts = [
    createTitledSection('figures', 'Statistics', renderTable(figures, figures.title)),
    createTitledSection(
      'settings',
      'Settings that differ',
      settings.rows.length === 0
        ? createHtmlElement('p', {}, 'None.')
        : renderTable(settings, settings.title),
    ),
    createTitledSection(
      'time',
      'Over time',
      createHtmlElement(
        'p',
        { class: 'fact' },
        'Time counts from the first operation of each run.',
      ),
      ...(charted.length === 0 ? [] : [new SyncedTimeCharts(charted).element]),
    ),
  ];
  return [
    createHtmlElement('div', { class: 'heads' }, ...heads),
    createHtmlElement('main', {}, ...parts),
  ];
}
