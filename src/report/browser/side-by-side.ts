import type { SideBySide } from './data.ts';
import { h, section } from './dom.ts';
import { SEVERITY_SYMBOLS } from './overview.ts';
import { renderTable } from './tables.ts';
import { type ChartedRun, TimeAxis } from './time-axis.ts';

/** Renders several runs on one time axis, with their statistics and differing settings. */
export function sideBySide({ runs, figures, settings }: SideBySide): readonly HTMLElement[] {
  const heads = runs.map(({ name, href, headline, tone, facts }) =>
    h(
      'header',
      { class: tone },
      h(
        'h1',
        {},
        h('span', { class: 'sign', 'aria-hidden': 'true' }, SEVERITY_SYMBOLS[tone]),
        headline,
      ),
      h('p', {}, h('a', { href }, name)),
      ...facts.map((fact) => h('p', { class: 'fact' }, fact)),
    ),
  );
  const charted = runs.flatMap(({ name, charts }): readonly ChartedRun[] =>
    charts === null ? [] : [{ name, charts }],
  );
  const parts = [
    section('figures', 'Statistics', renderTable(figures, figures.title)),
    section(
      'settings',
      'Settings that differ',
      settings.rows.length === 0 ? h('p', {}, 'None.') : renderTable(settings, settings.title),
    ),
    section(
      'time',
      'Over time',
      h('p', { class: 'fact' }, 'Time counts from the first operation of each run.'),
      ...(charted.length === 0 ? [] : [new TimeAxis(charted).element]),
    ),
  ];
  return [h('div', { class: 'heads' }, ...heads), h('main', {}, ...parts)];
}
