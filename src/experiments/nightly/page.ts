import path from 'node:path';
import { plural } from '../../lib/text.ts';
import type { NightlyLog, LoggedRun } from './log.ts';
import { exitCodeName } from '../../report/index.ts';
import { escapedHtml, type SafeHtml } from '../../report/html/html.ts';
import { renderHtmlPage } from '../../report/html/shell.ts';
import { STYLE_SHEET } from '../../report/html/style.ts';
import { outcomeHtml } from '../outcome/render.ts';
import { evaluateSelfTests } from './self-test-results.ts';
import type { NightlyFinding, NightlyResult } from './result.ts';
import { describeSelfTestCrashes, describeSelfTests, describePrograms } from './text.ts';

const LISTED_PAST_RUNS_MAX = 60;
const SHOWN_RUNS_MAX = 20;

/** Renders the findings and the trend of a nightly run. Links are relative to `folder`. */
export function nightlyPage(result: NightlyResult, log: NightlyLog, folder: string): string {
  const { suite, startedAt, exit, findings, cells, problems } = result;
  const title = `${suite}, ${startedAt.slice(0, 10)}`;
  const body = escapedHtml`
    <h1>
      ${title}: ${findings.length === 0 ? 'nothing found' : plural(findings.length, 'finding')}
    </h1>
    <p>Exit ${exit}, ${exitCodeName(exit)}. ${describeSelfTests(result)}</p>
    ${outcomeHtml(result)} ${findings.map((finding) => renderFinding(finding, folder))}
    ${renderList('Crashes in self-test runs', describeSelfTestCrashes(result))}
    ${renderList('Not run', problems)} ${renderList('Systems tested', describePrograms(result))}
    <h2>Earlier nightly runs</h2>
    ${renderPastRuns(log, result)}
    <h2>Combinations</h2>
    <table>
      <tr>
        <th>combination</th>
        <th class="number">runs</th>
        <th>worst exit</th>
        <th>last run</th>
      </tr>
      ${cells.map(
        ({ cell, runs, exit: last, why, lastAt }) =>
          escapedHtml`<tr>
            <td>${cell}</td>
            <td class="number">${runs}</td>
            <td>${last === null ? '' : `${last} ${exitCodeName(last)}`} ${why}</td>
            <td>${lastAt?.slice(0, 16) ?? 'never'}</td>
          </tr>`,
      )}
    </table>
  `;
  return renderHtmlPage({ title: `${title}: ${exitCodeName(exit)}`, style: STYLE_SHEET, body });
}

function renderFinding({ name, sentence, again, runs }: NightlyFinding, folder: string): SafeHtml {
  return escapedHtml`<h2 class="invalid">${name}</h2>
    <p>${sentence}</p>
    ${
      again === null
        ? ''
        : escapedHtml`<p>
            Reproduced in ${again.failed} of ${again.runs} runs ${again.how}:
            <code>${again.command}</code>
          </p>`
    }
    <ul>
      ${runs.slice(0, SHOWN_RUNS_MAX).map((run) => escapedHtml`<li>${renderRunLink(run, folder)}</li>`)}
    </ul>`;
}

function renderRunLink({ cell, seed, seeds, directory }: LoggedRun, folder: string): SafeHtml {
  const label = `${cell}, seed ${seed}`;
  if (directory === undefined) return escapedHtml`${label}`;
  const address = path
    .relative(folder, path.join(directory, seeds === undefined ? 'report.html' : 'trace.txt'))
    .split(path.sep)
    .map(encodeURIComponent)
    .join('/');
  return escapedHtml`<a href="${address}">${label}</a>`;
}

function renderList(title: string, lines: readonly string[]): SafeHtml {
  if (lines.length === 0) return escapedHtml``;
  return escapedHtml`<h2>${title}</h2>
    <ul>
      ${lines.map((line) => escapedHtml`<li>${line}</li>`)}
    </ul>`;
}

function renderPastRuns(
  { runs, marks }: NightlyLog,
  { suite, night: current }: NightlyResult,
): SafeHtml {
  const others = marks.filter((mark) => mark.suite === suite && mark.night !== current);
  const nights = [...new Set(others.map(({ night }) => night))];
  const byNight = Map.groupBy(runs, ({ night }) => night);
  const rows = nights
    .slice(-LISTED_PAST_RUNS_MAX)
    .toReversed()
    .map((night) => {
      const own = byNight.get(night) ?? [];
      const searches = own.filter(({ purpose }) => purpose === 'search');
      const { controls } = evaluateSelfTests(own, []);
      const found = new Set(searches.flatMap(({ finding }) => finding ?? []));
      return escapedHtml`<tr>
        <td>${night}</td>
        <td class="number">${searches.length}</td>
        <td class="${found.size > 0 ? 'invalid' : ''}">
          ${found.size === 0 ? 'nothing found' : [...found].join(', ')}
        </td>
        <td class="number">${controls.found} of ${controls.planted}</td>
      </tr>`;
    });
  return escapedHtml`<table>
    <tr>
      <th>nightly run</th>
      <th class="number">runs</th>
      <th>findings</th>
      <th class="number">planted bugs detected</th>
    </tr>
    ${rows}
  </table>`;
}
