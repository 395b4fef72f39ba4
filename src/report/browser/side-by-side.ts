import type { SideBySideData } from './data.ts';
import { h, createTitledSection } from './dom.ts';
import { renderHeader } from './overview.ts';
import { renderTable } from './tables.ts';
import { type ChartedRun, SyncedTimeCharts } from './time-axis.ts';

/** Renders several runs on one time axis, with their statistics and differing settings. */
export function renderSideBySide({
  runs,
  figures,
  settings,
}: SideBySideData): readonly HTMLElement[] {
  const heads = runs.map((run) =>
    renderHeader(run, h('p', {}, h('a', { href: run.href }, run.name))),
  );
  const charted = runs.flatMap(({ name, charts }): readonly ChartedRun[] =>
    charts === null ? [] : [{ name, charts }],
  );
  const parts = [
    createTitledSection('figures', 'Statistics', renderTable(figures, figures.title)),
    createTitledSection(
      'settings',
      'Settings that differ',
      settings.rows.length === 0 ? h('p', {}, 'None.') : renderTable(settings, settings.title),
    ),
    createTitledSection(
      'time',
      'Over time',
      h('p', { class: 'fact' }, 'Time counts from the first operation of each run.'),
      ...(charted.length === 0 ? [] : [new SyncedTimeCharts(charted).element]),
    ),
  ];
  return [h('div', { class: 'heads' }, ...heads), h('main', {}, ...parts)];
}
