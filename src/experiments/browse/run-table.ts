import { formatDuration } from '../../lib/duration.ts';
import { EXIT, toKnownExitCode } from '../../lib/exit-codes.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import type { VerdictSeverity } from '../../report/browser/chart-data.ts';
import { SEVERITY_SYMBOLS } from '../../report/browser/data.ts';
import { escapedHtml, SafeHtml } from '../../report/html/html.ts';
import { renderLink, renderTable } from '../../report/html/result-page.ts';
import type { ListedRun } from '../../report/index.ts';
import { nameOfResult } from './catalog.ts';
import { classifyRunVerdict, type RunFilter, type RunListPage } from './run-index.ts';
import type { RunRow } from './run-row.ts';
import { formatUtcMinute } from '../../report/html/result-grid.ts';
import type { Markup, TableCell } from '../../report/result-page.ts';

/** Returns the URL of a file in a result directory, relative to the index page. */
export function urlOfResultFile(directory: string, file: string): string {
  return `runs/${nameOfResult(directory).split('/').map(encodeURIComponent).join('/')}/${file}`;
}

/** Renders the runs for a static site. `pageOf` names the file that each run links to. */
export function renderStaticRuns(
  runs: readonly RunRow[],
  pageOf: (run: ListedRun) => string,
): Markup {
  const hrefOf = (run: ListedRun): string => urlOfResultFile(run.directory, pageOf(run));
  return renderRunTable(runs, hrefOf, (run) =>
    renderLink(nameOfResult(run.directory), hrefOf(run)),
  );
}

/** Renders one page of runs with the forms that need a server: the filter and the selection. */
export function renderServedRuns(
  { runs, hasMore, total }: RunListPage,
  filter: RunFilter,
  size: number,
): readonly Markup[] {
  const { from } = filter;
  const hrefOf = (run: ListedRun): string => `/${urlOfResultFile(run.directory, 'report.html')}`;
  const table = renderRunTable(runs, hrefOf, ({ directory }) => {
    const name = nameOfResult(directory);
    const link = (text: string, file: string): SafeHtml =>
      renderLink(text, `/${urlOfResultFile(directory, file)}`);
    return escapedHtml`<input type="checkbox" name="run" value="${name}" aria-label="${name}, side by side with another"> ${link(name, 'report.html')} <span class="fact">${link('files', '')}</span>`;
  });
  const pageLink = (text: string, first: number): SafeHtml => {
    const query = new URLSearchParams({ ...filter, from: String(Math.max(0, first)) });
    return renderLink(text, `/?${query.toString()}#runs`);
  };
  const shown =
    runs.length === 0
      ? 'none'
      : `${from + 1} to ${from + runs.length}, newest first: ${countOutcomes(runs)}`;
  return [
    renderFilterForm(filter),
    escapedHtml`<p class="fact">${total} in total; showing ${shown}. ${from === 0 ? '' : pageLink('newer', from - size)} ${hasMore ? pageLink('older', from + size) : ''}</p>`,
    table &&
      escapedHtml`<form action="/side-by-side">${table}<p><button>Compare two selected runs</button></p></form>`,
  ];
}

/** Returns a text such as `2 failed, 1 passed`. */
function countOutcomes(runs: readonly ListedRun[]): string {
  const byTone = Map.groupBy(runs, ({ exit }) => toneOfExit(toKnownExitCode(exit)));
  const names = [
    ['bad', 'failed'],
    ['doubt', 'inconclusive'],
    ['good', 'passed'],
  ] as const;
  return names
    .flatMap(([tone, name]) => (byTone.has(tone) ? `${byTone.get(tone)?.length} ${name}` : []))
    .join(', ');
}

const VERDICT_OPTIONS = {
  '': 'all verdicts',
  valid: 'valid',
  invalid: 'violation',
  unknown: 'undecided',
  none: 'no verdict',
} as const;

function renderFilterForm({ verdict, text }: RunFilter): SafeHtml {
  const options = Object.entries(VERDICT_OPTIONS).map(
    ([value, label]) =>
      escapedHtml`<option value="${value}"${new SafeHtml(value === verdict ? ' selected' : '')}>${label}</option>`,
  );
  return escapedHtml`<form class="controls filter" action="/#runs">
<select name="verdict" aria-label="verdict">${options}</select>
<input type="search" name="text" value="${text}" aria-label="search" placeholder="headline, target, option, suite or seed">
<button>Filter</button>
</form>`;
}

function renderNumber(value: number | null, format: (value: number) => string): TableCell {
  return typeof value === 'number'
    ? { content: format(value), sortValue: value }
    : { content: '?' };
}

function unbroken(text: Markup): SafeHtml {
  return escapedHtml`<span class="unbroken">${text}</span>`;
}

function renderRunTable(
  runs: readonly RunRow[],
  hrefOf: (run: ListedRun) => string,
  renderName: (run: ListedRun) => SafeHtml,
): SafeHtml | undefined {
  const table = renderTable({
    label: 'List of runs',
    columns: [
      ...['verdict', 'headline', 'options that differ', 'run (UTC)'].map((title) => ({ title })),
      ...['ok/s', 'p99'].map((title) => ({ title, isNumeric: true })),
    ],
    rows: runs.map((run) => {
      const { workload, target, nodes, plantedBug, durationNs, startedAt, headline, options } = run;
      const subject = [
        `${workload ?? '?'} on ${target ?? '?'} × ${nodes ?? '?'}`,
        ...(plantedBug === null ? [] : [`planted bug ${plantedBug}`]),
        ...(durationNs === null ? [] : [formatDuration(durationNs)]),
      ];
      return [
        renderVerdictCell(run),
        escapedHtml`${renderLink(headline, hrefOf(run))} <span class="fact line">${subject.join(', ')}</span>`,
        escapedHtml`${options.map((option) => escapedHtml`<span class="option">${option}</span> `)}`,
        escapedHtml`${typeof startedAt === 'string' ? formatUtcMinute(startedAt) : '?'}<span class="fact line">${renderName(run)}</span>`,
        renderNumber(run.okPerSecond, (value) => value.toFixed(0)),
        renderNumber(run.p99Ns, formatDuration),
      ];
    }),
    isSortable: true,
  });
  return table && escapedHtml`<div class="listing runs">${table}</div>`;
}

/** Each verdict has a symbol and a label, so that it never depends on colour alone. */
function renderVerdictCell(run: ListedRun): TableCell {
  const { exit, meaning } = run;
  const property = run.isolation ?? run.property ?? 'linearizable';
  const verdict = classifyRunVerdict(run);
  if (verdict === 'invalid') {
    if (exit !== EXIT.pass) return markCell('bad', `NOT ${property}`);
    return markCell('doubt', `NOT ${property}`, meaning === 'known' ? meaning : 'documented');
  }
  const ofHistory = { valid: property, unknown: 'undecided', none: 'no verdict' }[verdict];
  if (exit === EXIT.pass) return markCell(verdict === 'valid' ? 'good' : 'doubt', ofHistory);
  // A valid history does not make a failed run good.
  if (exit === null) return markCell('doubt', 'unfinished', ofHistory);
  return markCell(toneOfExit(toKnownExitCode(exit)), meaning, ofHistory);
}

function markCell(tone: VerdictSeverity, label: string, note?: string): TableCell {
  const below = note === undefined ? '' : escapedHtml`<span class="fact line">${note}</span>`;
  return { content: escapedHtml`${unbroken(`${SEVERITY_SYMBOLS[tone]} ${label}`)}${below}`, tone };
}
