import { renderCopyableCommand } from './command-line.ts';
import type { PageData, Table } from './data.ts';
import { h, renderList, createTitledSection } from './dom.ts';

export function renderTables({ tables: all }: PageData): readonly HTMLElement[] {
  return all.map(({ title, note, ...table }, i) =>
    createTitledSection(
      i === 0 ? 'phases' : `table-${i}`,
      title,
      note === undefined ? undefined : h('p', {}, note),
      renderTable(table, title),
    ),
  );
}

/** Returns undefined if staleness was not measured. */
export function renderStaleReads({ staleReads: staleness }: PageData): HTMLElement | undefined {
  if (staleness === null) return undefined;
  const { headline, table, properties, worst } = staleness;
  return createTitledSection(
    'stale',
    'Stale reads',
    h('p', { class: 'sentence' }, headline),
    table === null ? undefined : renderTable(table, table.title),
    renderList(properties),
    worst.length === 0 ? undefined : h('h3', {}, 'Stalest reads'),
    renderList(worst),
  );
}

/** Renders a table in a scrollable region that is reachable by keyboard. */
export function renderTable(
  { header, rows }: Pick<Table, 'header' | 'rows'>,
  label: string,
): HTMLElement {
  const head = h('tr', {}, ...header.map((cell) => h('th', { scope: 'col' }, cell)));
  const body = rows.map(([name = '', ...cells]) =>
    h('tr', {}, h('th', { scope: 'row' }, name), ...cells.map((cell) => h('td', {}, cell))),
  );
  const table = h('table', {}, h('thead', {}, head), h('tbody', {}, ...body));
  return h('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': label }, table);
}

export function renderSettings({ settings }: PageData): HTMLElement | undefined {
  if (settings.length === 0) return undefined;
  const changed = settings.flatMap(({ name, value, defaultValue }) =>
    defaultValue === undefined ? [] : [[name, value, defaultValue]],
  );
  const unchanged = settings.flatMap(({ name, value, defaultValue }) =>
    defaultValue === undefined ? [[name, value]] : [],
  );
  const changedTable =
    changed.length === 0
      ? h('p', {}, 'All settings have their default values.')
      : renderTable({ header: ['setting', 'value', 'default'], rows: changed }, 'Changed settings');
  const summary = h('summary', {}, `${unchanged.length} other settings`);
  const otherTable = renderTable(
    { header: ['setting', 'value'], rows: unchanged },
    'Other settings',
  );
  return createTitledSection(
    'settings',
    'Settings',
    changedTable,
    h('details', {}, summary, otherTable),
  );
}

export function renderCommandsAndFileLinks({ commands, files }: PageData): HTMLElement {
  const list = commands.map(({ about, command }) =>
    h('div', { class: 'again' }, h('p', {}, about), renderCopyableCommand(command)),
  );
  const links = files.flatMap((file) => [h('a', { href: file }, file), ' ']);
  const fileList = h('p', {}, 'Files in the run directory: ', ...links);
  return createTitledSection('again', 'Reproduce', ...list, fileList);
}
