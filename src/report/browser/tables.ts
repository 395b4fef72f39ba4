import { renderCopyableCommand } from './command-line.ts';
import type { PageData, Setting, Table } from './data.ts';
import { h, section } from './dom.ts';

export function renderTables({ tables: all }: PageData): readonly HTMLElement[] {
  return all.map(({ title, note, ...table }, i) =>
    section(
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
  const list = (lines: readonly string[]): HTMLElement | undefined =>
    lines.length === 0 ? undefined : h('ul', {}, ...lines.map((line) => h('li', {}, line)));
  return section(
    'stale',
    'Stale reads',
    h('p', { class: 'sentence' }, headline),
    table === null ? undefined : renderTable(table, table.title),
    list(properties),
    worst.length === 0 ? undefined : h('h3', {}, 'Stalest reads'),
    list(worst),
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

export function renderSettings({ settings: all }: PageData): HTMLElement | undefined {
  if (all.length === 0) return undefined;
  const others = all.filter(({ defaultValue }) => defaultValue !== undefined);
  const unchanged = all.filter((setting) => setting.defaultValue === undefined);
  const rows = (some: readonly Setting[]): readonly (readonly string[])[] =>
    some.map(({ name, value, defaultValue: before }) =>
      before === undefined ? [name, value] : [name, value, before],
    );
  return section(
    'settings',
    'Settings',
    others.length === 0
      ? h('p', {}, 'All settings have their default values.')
      : renderTable(
          { header: ['setting', 'value', 'default'], rows: rows(others) },
          'Changed settings',
        ),
    h(
      'details',
      {},
      h('summary', {}, `${unchanged.length} other settings`),
      renderTable({ header: ['setting', 'value'], rows: rows(unchanged) }, 'Other settings'),
    ),
  );
}

export function renderCommands({ commands, files }: PageData): HTMLElement {
  const list = commands.map(({ about, command }) =>
    h('div', { class: 'again' }, h('p', {}, about), renderCopyableCommand(command)),
  );
  const links = files.flatMap((file) => [h('a', { href: file }, file), ' ']);
  return section(
    'again',
    'Reproduce',
    ...list,
    h('p', {}, 'Files in the run directory: ', ...links),
  );
}
