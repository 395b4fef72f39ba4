import path from 'node:path';
import { plural } from '../../lib/text.ts';
import { escapedHtml, type SafeHtml } from '../../report/html/html.ts';
import {
  formatUtcMinute,
  linkToRun,
  renderExitCell,
  renderResultGrid,
} from '../../report/html/result-grid.ts';
import {
  type Markup,
  renderCommand,
  renderFindingBox,
  renderLink,
  renderList,
  renderResultPage,
  renderTable,
} from '../../report/html/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { renderCoverage, type RunCoverage } from '../hunt/coverage.ts';
import { renderOutcomeBox } from '../outcome/render.ts';
import { LOG_FILE } from './find-nightly-runs.ts';
import { buildNightlyGrid, linkToNight, listNightsUpTo, type LoggedNight } from './grid.ts';
import { type LoggedRun, NightlyLog } from './log.ts';
import { readNightlyResult } from './read-shard.ts';
import type { NightlyFinding, NightlyResult } from './result.ts';
import { evaluateSelfTests } from './self-test-results.ts';
import {
  describeFindingCount,
  describeNightlyTotals,
  describePrograms,
  describeReproduction,
  describeSelfTestCrashes,
  describeSelfTests,
} from './text.ts';

const LISTED_PAST_RUNS_MAX = 60;
const SHOWN_RUNS_MAX = 20;

/** @throws UserError (`usage`, GONG-E294) if `night.json` cannot be read */
export async function renderStoredNightlyPage(
  folder: string,
  log: NightlyLog = new NightlyLog(path.join(folder, '..', LOG_FILE)),
): Promise<string> {
  return renderNightlyPage(readNightlyResult(folder, log.runs), log, folder);
}

/** Renders the findings, history and coverage of a nightly run. Links are relative to `folder`. */
export function renderNightlyPage(
  result: NightlyResult,
  log: Pick<NightlyLog, 'runs' | 'marks'>,
  folder: string,
): Promise<string> {
  const { suite, startedAt, exit, findings, problems } = result;
  const nights = listNightsUpTo(result, log);
  const [current, ...earlier] = nights;
  const searches = current.runs.filter(({ purpose }) => purpose === 'search');
  const grid = buildNightlyGrid(result, nights, folder);
  return renderResultPage({
    headline: `${suite}, ${startedAt.slice(0, 10)}: ${describeFindingCount(result)}`,
    tone: toneOfExit(exit),
    summary: describeNightlyTotals(result),
    facts: [describeSelfTests(result), ...describePrograms(result)],
    sections: [
      {
        id: 'findings',
        title: 'Findings',
        content: findings.map((finding) => renderFinding(finding, folder)),
      },
      {
        id: 'outcome',
        title: 'Outcome',
        content: [renderOutcomeBox(result), renderList(describeSelfTestCrashes(result))],
      },
      { id: 'not-run', title: 'Not run', content: [renderList(problems)] },
      { id: 'grid', title: 'Combinations by date', content: [renderResultGrid(grid, 'run')] },
      {
        id: 'coverage',
        title: 'Faults and states covered',
        content: renderCoverage(listCoverage(searches), { subject: 'combination', unit: 'run' }),
      },
      { id: 'runs', title: 'Runs', content: [renderCombinations(result, searches, folder)] },
      { id: 'earlier', title: 'Earlier nightly runs', content: [renderNights(earlier, folder)] },
    ],
  });
}

function renderFinding({ name, sentence, again, runs }: NightlyFinding, folder: string): SafeHtml {
  const links = runs
    .slice(0, SHOWN_RUNS_MAX)
    .map(({ cell, seed, directory }) =>
      renderLink(`${cell}, seed ${seed}`, linkToRun(folder, directory)),
    );
  const more = runs.length - links.length;
  return renderFindingBox('bad', name, [
    sentence ?? undefined,
    describeReproduction(again),
    again === null ? undefined : renderCommand(again.command),
    `Seen in ${plural(runs.length, 'run')}:`,
    renderList([...links, ...(more > 0 ? [`and ${more} more`] : [])]),
  ]);
}

/** Simulated runs and the runs of earlier versions record no coverage. */
function listCoverage(searches: readonly LoggedRun[]): readonly RunCoverage[] {
  const seen = new Set<string>();
  return searches.flatMap(({ cell, faults, states = [], program }) => {
    if (faults === undefined) return [];
    const before = seen.size;
    for (const state of states) seen.add(`${program?.target} ${state}`);
    return [{ subject: cell, faults, newStates: seen.size - before }];
  });
}

function renderCombinations(
  { cells }: NightlyResult,
  searches: readonly LoggedRun[],
  folder: string,
): Markup {
  const byCell = Map.groupBy(searches, ({ cell }) => cell);
  return renderTable({
    label: 'Runs of each combination',
    columns: [
      { title: 'combination' },
      { title: 'runs', isNumeric: true },
      ...['worst result', 'last run (UTC)', 'latest seeds'].map((title) => ({ title })),
    ],
    rows: cells.map(({ cell, runs, exit, lastAt }, i) => [
      escapedHtml`<span id="combination-${i + 1}">${cell}</span>`,
      String(runs),
      exit === null ? 'not run' : renderExitCell(exit),
      escapedHtml`<span class="unbroken">${lastAt === null ? 'never' : formatUtcMinute(lastAt)}</span>`,
      escapedHtml`${(byCell.get(cell) ?? [])
        .slice(-SHOWN_RUNS_MAX)
        .map(
          ({ seed, directory }) =>
            escapedHtml`<span class="unbroken">${renderLink(seed, linkToRun(folder, directory))}</span> `,
        )}`,
    ]),
    isSortable: true,
  });
}

function renderNights(nights: readonly LoggedNight[], folder: string): Markup {
  return renderTable({
    label: 'Results of earlier nightly runs',
    columns: [
      { title: 'nightly run' },
      { title: 'runs', isNumeric: true },
      { title: 'findings' },
      { title: 'planted bugs detected', isNumeric: true },
    ],
    rows: nights.slice(0, LISTED_PAST_RUNS_MAX).map(({ night, runs }) => {
      const searches = runs.filter(({ purpose }) => purpose === 'search');
      const { controls } = evaluateSelfTests(runs, []);
      const found = [...new Set(searches.flatMap(({ finding }) => finding ?? []))];
      return [
        renderLink(night, linkToNight(folder, night)),
        String(searches.length),
        found.length === 0 ? 'nothing found' : { content: found.join(', '), tone: 'bad' },
        `${controls.found} of ${controls.planted}`,
      ];
    }),
  });
}
