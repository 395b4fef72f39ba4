import path from 'node:path';
import { formatDuration } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { ListedRun } from '../json.ts';
import { SafeHtml, escapedHtml } from '../html/html.ts';
import { type RunFilter, type RunListPage, classifyRunVerdict } from './run-index.ts';
import { renderHtmlPage } from '../html/shell.ts';

/** Each verdict has a symbol and a label, so that it never depends on colour alone. */
function verdictLabels(
  property = 'linearizable',
): Record<ReturnType<typeof classifyRunVerdict>, string> {
  return {
    valid: `✓ ${property}`,
    invalid: `✗ NOT ${property}`,
    unknown: '? undecided',
    none: '– no verdict',
  };
}

function renderPage(title: string, body: SafeHtml): string {
  return renderHtmlPage({ title, style: { href: '/style.css' }, body });
}

/** @param hasNightlyReports - true if the results directory contains nightly reports */
export function renderRunListPage(
  found: RunListPage,
  filter: RunFilter,
  { size, hasNightlyReports }: { readonly size: number; readonly hasNightlyReports: boolean },
): string {
  const { runs, hasMore, total } = found;
  const labels = { '': 'all', ...verdictLabels(), valid: '✓ valid', invalid: '✗ violation' };
  const options = Object.entries(labels).map(
    ([value, label]) =>
      escapedHtml`<option value="${value}" ${new SafeHtml(value === filter.verdict ? 'selected' : '')}>
        ${label}
      </option>`,
  );
  const shown =
    runs.length === 0 ? 'none' : `${filter.from + 1} to ${filter.from + runs.length}, newest first`;
  return renderPage(
    'Gong: runs',
    escapedHtml`<h1>Runs</h1>
      <form>
        <label
          >verdict<select name="verdict">
            ${options}
          </select></label
        >
        <label
          >search: workload, target, fault, suite, setting, seed
          <input type="search" name="text" value="${filter.text}" size="40"
        /></label>
        <button>filter</button>
      </form>
      <p>
        ${total} runs in total; showing ${shown}.
        ${hasNightlyReports ? escapedHtml`See also the <a href="/runs/nights/">nightly reports</a>.` : ''}
      </p>
      ${renderThroughputTrend(runs)}
      <form class="runs" action="/side-by-side">
        <table>
          <thead>
            <tr>
              ${RUN_TABLE_COLUMNS.map(({ title, isNumber }) => escapedHtml`<th scope="col" class="${isNumber === true ? 'number' : ''}">${title}</th>`)}
            </tr>
          </thead>
          <tbody>
            ${runs.map(
              (run) =>
                escapedHtml`<tr>
                  ${RUN_TABLE_COLUMNS.map(({ cell }) => cell(run))}
                </tr>`,
            )}
          </tbody>
        </table>
        <button>compare two selected runs</button>
      </form>
      <p>
        ${filter.from === 0 ? '' : paginationLink(filter, filter.from - size, 'newer')}
        ${hasMore ? paginationLink(filter, filter.from + size, 'older') : ''}
      </p>`,
  );
}

function verdictText(run: ListedRun): string {
  return verdictLabels(run.isolation)[classifyRunVerdict(run)];
}

function paginationLink({ verdict, text }: RunFilter, from: number, label: string): SafeHtml {
  const query = new URLSearchParams({ verdict, text, from: String(Math.max(0, from)) });
  return escapedHtml`<a href="/?${query.toString()}">${label}</a>`;
}

interface RunTableColumn {
  readonly title: string;
  readonly isNumber?: true;
  readonly cell: (run: ListedRun) => SafeHtml;
}

const textCell = (text: string | number | null): SafeHtml => escapedHtml`<td>${text ?? '?'}</td>`;
const numberCell = (text: string | null): SafeHtml =>
  escapedHtml`<td class="number">${text ?? '?'}</td>`;
const durationCell = (ns: number | null): SafeHtml =>
  numberCell(ns === null ? null : formatDuration(ns));

const RUN_TABLE_COLUMNS: readonly RunTableColumn[] = [
  {
    title: '',
    cell: (run) =>
      escapedHtml`<td>
        <input
          type="checkbox"
          name="run"
          value="${runNameOf(run)}"
          aria-label="${runNameOf(run)}, side by side with another"
        />
      </td>`,
  },
  {
    title: 'run',
    cell: (run) =>
      escapedHtml`<td class="name">
        <a href="${runUrlOf(run)}report.html">${runNameOf(run)}</a><br />
        <a href="${runUrlOf(run)}">files</a>
        <a href="${runUrlOf(run)}history.jsonl?download">history</a>
      </td>`,
  },
  {
    title: 'verdict',
    cell: (run) => escapedHtml`<td class="${classifyRunVerdict(run)}">${verdictText(run)}</td>`,
  },
  { title: 'exit', cell: ({ exit, meaning }) => textCell(`${exit ?? ''} ${meaning}`.trim()) },
  { title: 'workload', cell: ({ workload }) => textCell(workload) },
  {
    title: 'target',
    cell: ({ target, nodes, plantedBug }) =>
      textCell(`${target ?? '?'} × ${nodes ?? '?'}${plantedBug === null ? '' : `, ${plantedBug}`}`),
  },
  { title: 'faults', cell: ({ nemesis }) => textCell(nemesis) },
  { title: 'set', cell: ({ set }) => textCell(set.join(' ')) },
  {
    title: 'ok/s',
    isNumber: true,
    cell: ({ okPerSecond }) => numberCell(okPerSecond === null ? null : okPerSecond.toFixed(0)),
  },
  { title: 'p99', isNumber: true, cell: ({ p99Ns }) => durationCell(p99Ns) },
  { title: 'duration', isNumber: true, cell: ({ durationNs }) => durationCell(durationNs) },
  { title: 'seed', isNumber: true, cell: ({ seed }) => numberCell(seed) },
];

/** Returns a name such as `nightly/20261221T141223Z-1`. */
function runNameOf({ directory }: ListedRun): string {
  return `${path.basename(path.dirname(directory))}/${path.basename(directory)}`;
}

function runUrlOf(run: ListedRun): string {
  return `/runs/${runNameOf(run).split('/').map(encodeURIComponent).join('/')}/`;
}

const [BAR_WIDTH_PX, BAR_HEIGHT_PX_MAX] = [10, 60];

/** Draws the throughput of the listed runs as a bar chart, oldest first. */
function renderThroughputTrend(runs: readonly ListedRun[]): SafeHtml {
  const known = runs.filter(({ okPerSecond }) => okPerSecond !== null).toReversed();
  if (known.length < 2) return escapedHtml``;
  const most = Math.max(...known.map(({ okPerSecond }) => okPerSecond ?? 0), 1);
  const bars = known.map((run, i) => {
    const height = ((run.okPerSecond ?? 0) / most) * BAR_HEIGHT_PX_MAX;
    const [x, y] = [i * BAR_WIDTH_PX, BAR_HEIGHT_PX_MAX - height];
    const isBad = run.valid === false;
    const mark = isBad
      ? escapedHtml`<text x="${x + 1}" y="${BAR_HEIGHT_PX_MAX + 12}">✗</text>`
      : '';
    return escapedHtml`<a href="${runUrlOf(run)}report.html" class="${isBad ? 'bad' : ''}">
      <title>${runNameOf(run)}: ${run.okPerSecond?.toFixed(0)} ok/s, ${verdictText(run)}</title>
      <rect x="${x}" y="${y}" width="${BAR_WIDTH_PX - 2}" height="${height}" />
      ${mark}
    </a>`;
  });
  return escapedHtml`<figure>
    <svg
      class="trend"
      viewBox="0 0 ${known.length * BAR_WIDTH_PX} ${BAR_HEIGHT_PX_MAX + 14}"
      role="img"
      aria-label="operations per second, the oldest run on the left"
    >
      ${bars}
    </svg>
    <figcaption>
      operations per second, at most ${most.toFixed(0)}; the oldest run on the left, ✗ a violation
    </figcaption>
  </figure>`;
}

/** Renders the file list of a directory. `address` is its URL path, with a trailing slash. */
export function renderFileListPage(
  address: string,
  files: readonly { readonly name: string; readonly bytes: number | undefined }[],
): string {
  const rows = files.map(({ name, bytes }) => {
    const target = `${encodeURIComponent(name)}${bytes === undefined ? '/' : ''}`;
    const size = bytes === undefined ? 'directory' : formatSize(bytes);
    return escapedHtml`<tr>
      <td class="name"><a href="${target}">${name}</a></td>
      <td class="number">${size}</td>
    </tr>`;
  });
  return renderPage(
    `Gong: ${address}`,
    escapedHtml`<h1>${address}</h1>
      <p><a href="/">all runs</a></p>
      <table>
        <tbody>
          ${rows}
        </tbody>
      </table>`,
  );
}
