import { renderCopyableCommand } from './command-line.ts';
import type { PageData, Table } from './data.ts';
import { createHtmlElement, renderList, createTitledSection } from './dom.ts';

export function renderTables({ tables: all }: PageData): readonly HTMLElement[] {
  return all.map(({ title, note, ...table }, i) =>
    createTitledSection(
      i === 0 ? 'phases' : `table-${i}`,
      title,
      note === undefined ? undefined : createHtmlElement('p', {}, note),
      renderTable(table, title),
    ),
  );
}

/** Returns undefined if staleness was not measured. */
export function renderStaleReads({ staleReads: staleness }: PageData): HTMLElement | undefined {
  if (staleness === null) return undefined;
  const { headline, table, properties, worst, chart } = staleness;
  const figure =
    chart &&
    createHtmlElement(
      'figure',
      { class: 'chart', 'data-chart': JSON.stringify(chart) },
      createHtmlElement(
        'figcaption',
        {},
        createHtmlElement('h3', {}, chart.title),
        createHtmlElement('p', { class: 'fact' }, chart.note),
      ),
    );
  return createTitledSection(
    'stale',
    'Stale reads',
    createHtmlElement('p', { class: 'sentence' }, headline),
    table === null ? undefined : renderTable(table, table.title),
    figure ?? undefined,
    renderList(properties),
    worst.length === 0 ? undefined : createHtmlElement('h3', {}, 'Stalest reads'),
    renderList(worst),
  );
}

/** Renders a table in a scrollable region that is reachable by keyboard. */
export function renderTable(
  { header, rows }: Pick<Table, 'header' | 'rows'>,
  label: string,
): HTMLElement {
  const head = createHtmlElement(
    'tr',
    {},
    ...header.map((cell) => createHtmlElement('th', { scope: 'col' }, cell)),
  );
  const body = rows.map(([name = '', ...cells]) =>
    createHtmlElement(
      'tr',
      {},
      createHtmlElement('th', { scope: 'row' }, name),
      ...cells.map((cell) => createHtmlElement('td', {}, cell)),
    ),
  );
  const table = createHtmlElement(
    'table',
    {},
    createHtmlElement('thead', {}, head),
    createHtmlElement('tbody', {}, ...body),
  );
  return createHtmlElement(
    'div',
    { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': label },
    table,
  );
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
      ? createHtmlElement('p', {}, 'All settings have their default values.')
      : renderTable({ header: ['setting', 'value', 'default'], rows: changed }, 'Changed settings');
  const summary = createHtmlElement('summary', {}, `${unchanged.length} other settings`);
  const otherTable = renderTable(
    { header: ['setting', 'value'], rows: unchanged },
    'Other settings',
  );
  return createTitledSection(
    'settings',
    'Settings',
    changedTable,
    createHtmlElement('details', {}, summary, otherTable),
  );
}

export function renderCommandsAndFileLinks({ commands, files }: PageData): HTMLElement | undefined {
  if (commands.length + files.length === 0) return undefined;
  const list = commands.map(({ about, command }) =>
    createHtmlElement(
      'div',
      { class: 'again' },
      createHtmlElement('p', {}, about),
      renderCopyableCommand(command),
    ),
  );
  const links = files.flatMap((file) => [createHtmlElement('a', { href: file }, file), ' ']);
  const fileList = createHtmlElement('p', {}, 'Files in the run directory: ', ...links);
  return createTitledSection('again', 'Reproduce', ...list, fileList);
}
