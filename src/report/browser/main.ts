import { timeCharts } from './charts.ts';
import type { PageData, SideBySide } from './data.ts';
import { h } from './dom.ts';
import { answers, findings, header, isolation } from './overview.ts';
import { sideBySide } from './side-by-side.ts';
import { again, settings, staleReads, tables } from './tables.ts';
import { violations } from './violations.ts';

const text = document.getElementById('data')?.textContent ?? '{}';
const data = JSON.parse(text) as PageData | SideBySide;
document.title = data.title;
document.body.append(...('runs' in data ? sideBySide(data) : oneRun(data)));
// The anchor did not exist yet when the browser tried to scroll to it.
const { hash } = location;
if (/^#[a-z]+(-\d+)?$/.test(hash) && !hash.startsWith('#line-')) {
  document.querySelector(hash)?.scrollIntoView();
}

function oneRun(run: PageData): readonly HTMLElement[] {
  const parts = [
    answers(run),
    isolation(run),
    violations(run),
    findings(run),
    ...timeCharts(run.charts),
    staleReads(run),
    ...tables(run),
    settings(run),
    again(run),
  ].filter((part) => part !== undefined);
  const links = parts.map((part) =>
    h('a', { href: `#${part.id}` }, part.querySelector('h2')?.textContent ?? ''),
  );
  return [
    header(run),
    h('nav', { 'aria-label': 'Sections of this page' }, ...links),
    h('main', {}, ...parts),
  ];
}
