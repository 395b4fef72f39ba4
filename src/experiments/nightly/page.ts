import path from 'node:path';
import { describeDiagnosisWithCause } from '../../report/text/diagnosis.ts';
import { plural } from '../../lib/text.ts';
import { escapedHtml } from '../../report/html/html.ts';
import {
  formatUtcMinute,
  linkToRun,
  renderExitCell,
  renderResultGrid,
} from '../../report/html/result-grid.ts';
import { renderLink, renderResultPage, renderTable } from '../../report/html/result-page.ts';
import type { Block, Markup, ResultPage } from '../../report/result-page.ts';
import { exitCodeName, toneOfExit } from '../../report/text/exit.ts';
import { formatPageAsMarkdown } from '../../report/text/result-page.ts';
import { describeSiteCoverage } from '../../report/text/storage.ts';
import { measureSiteCoverage } from '../../results/storage-coverage.ts';
import { HUNT_PAGE_FILE } from '../hunt/stored.ts';
import { renderCoverage, type RunCoverage } from '../hunt/coverage.ts';
import { outcomeLines } from '../outcome/render.ts';
import { buildBisection, describeAbsence, describeLife, titleFinding } from './finding-text.ts';
import { buildHuntCoverage } from './hunt-coverage.ts';
import { LOG_FILE } from './find-nightly-runs.ts';
import { buildNightlyGrid, linkToNight, listNightsUpTo, type LoggedNight } from './grid.ts';
import { groupRunsByFinding } from './findings.ts';
import { hasTestedStore, NightlyLog } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { readNightlyResult } from './read-shard.ts';
import type { NightlyFinding, NightlyResult } from './result.ts';
import { listSearches } from './searches.ts';
import { evaluateSelfTests } from './self-test-results.ts';
import {
  describeCommit,
  describeFindingCount,
  describeNightlyTotals,
  describePrograms,
  describeReproduction,
  describeSelfTestCrashes,
  describeSelfTests,
} from './text.ts';

const LISTED_PAST_RUNS_MAX = 60;
const SHOWN_RUNS_MAX = 20;
const MARKDOWN_COMBINATIONS_MAX = 200;
const MARKDOWN_PROBLEMS_MAX = 50;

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
  return renderResultPage(buildNightlyPage(result, log, folder));
}

/** Formats a nightly run as Markdown for GitHub's job summary and the terminal. */
export function nightlyMarkdown(result: NightlyResult): string {
  // Markdown shows neither the history nor links.
  return formatPageAsMarkdown(buildNightlyPage(result, { runs: [], marks: [] }, '.'));
}

function buildNightlyPage(
  result: NightlyResult,
  log: Pick<NightlyLog, 'runs' | 'marks'>,
  folder: string,
): ResultPage {
  const {
    suite,
    startedAt,
    exit,
    findings,
    problems,
    reasons,
    absentFindings = [],
    hunts = [],
  } = result;
  const nights = listNightsUpTo(result, log);
  const [current, ...earlier] = nights;
  const searches = listSearches(current.runs);
  const grid = buildNightlyGrid(result, nights, folder);
  const buildFindings = (isRecurring: boolean): readonly Block[] =>
    findings
      .filter(({ state }) => (state === 'recurring') === isRecurring)
      .map((one) => buildFinding(one, folder));
  const listAbsent = (isFixed: boolean): Block => ({
    type: 'list',
    items: absentFindings
      .filter(({ state }) => (state === 'fixed') === isFixed)
      .map(describeAbsence),
    markdownMax: MARKDOWN_PROBLEMS_MAX,
  });
  const failures = reasons.filter((one) => toneOfExit(one.exit) === 'bad');
  const doubts = reasons.filter((one) => !failures.includes(one));
  const untested = [
    ...outcomeLines({ exit, reasons: doubts, excused: [] }),
    ...problems.filter((text) => !doubts.some((one) => one.text === text)),
  ];
  return {
    headline: `${suite}, ${startedAt.slice(0, 10)}: ${describeFindingCount(result)}`,
    tone: toneOfExit(exit),
    summary: [describeNightlyTotals(result), describeCommit(result)].filter(Boolean).join(' '),
    sections: [
      { id: 'notices', title: 'Caveats', content: [{ type: 'list', items: result.notices ?? [] }] },
      { id: 'findings', title: 'New findings', content: buildFindings(false) },
      { id: 'recurring', title: 'Recurring findings', content: buildFindings(true) },
      { id: 'fixed', title: 'Fixed findings', content: [listAbsent(true)] },
      {
        id: 'open',
        title: 'Earlier findings that are absent or excused',
        content: [listAbsent(false)],
      },
      {
        id: 'not-run',
        title: 'Could not test',
        content: [{ type: 'list', items: untested, markdownMax: MARKDOWN_PROBLEMS_MAX }],
      },
      {
        id: 'outcome',
        title: 'Outcome',
        content: [
          { type: 'list', items: outcomeLines({ ...result, reasons: failures }) },
          describeSelfTests(result),
          ...describeSelfTestCrashes(result),
          ...describePrograms(result),
        ],
      },
      { id: 'hunts', title: 'Hunts', content: hunts.flatMap(buildHuntCoverage) },
      { id: 'grid', title: 'Combinations by date', content: [renderResultGrid(grid, 'run')] },
      {
        id: 'coverage',
        title: 'Faults and states covered',
        content: [
          ...describeSites(searches),
          ...renderCoverage(listCoverage(searches), { subject: 'combination', unit: 'run' }),
        ],
      },
      { id: 'runs', title: 'Combinations', content: [buildCombinations(result, searches, folder)] },
      { id: 'earlier', title: 'Earlier nightly runs', content: [renderNights(earlier, folder)] },
    ],
  };
}

function buildFinding(finding: NightlyFinding, folder: string): Block {
  const { name, sentence, diagnosis, again, runs } = finding;
  const links = runs.slice(0, SHOWN_RUNS_MAX).map((run) => ({
    content: renderLink(labelRun(run, runs), linkToRun(folder, run.directory)),
    text: `${labelRun(run, runs)}: ${run.directory ?? 'no directory'}`,
  }));
  const more = runs.length - links.length;
  const place = runs.find((run) => run.finding === name && run.place !== undefined)?.place;
  const content: readonly Block[] = [
    diagnosis && `${name}.`,
    describeLife(finding),
    diagnosis && `${describeDiagnosisWithCause(diagnosis).join('; ')}.`,
    sentence === null
      ? undefined
      : `${finding.state === 'recurring' ? 'This time' : 'First occurrence'}: ${sentence}.`,
    place && `Place: ${place.join('; ')}.`,
    describeReproduction(again),
    again === null ? undefined : { type: 'command', command: again.command },
    ...buildBisection(finding),
    `Seen in ${plural(runs.length, 'run')}:`,
    { type: 'list', items: [...links, ...(more > 0 ? [`and ${more} more`] : [])] },
  ];
  return { type: 'finding', tone: 'bad', title: titleFinding(finding), content };
}

/** The replays of a finding share their seed, as do the trials of a hunt, so they are numbered. */
function labelRun(run: LoggedRun, all: readonly LoggedRun[]): string {
  const { cell, seed, purpose } = run;
  const alike = all.filter(
    (one) => one.cell === cell && one.seed === seed && one.purpose === purpose,
  );
  const number = alike.length > 1 ? ` ${alike.indexOf(run) + 1}` : '';
  if (purpose === 'search') return `${cell}, seed ${seed}${number && `, failure${number}`}`;
  return `${cell}, seed ${seed}, ${purpose === 'control' ? 'self-test' : purpose}${number}`;
}

function describeSites(searches: readonly LoggedRun[]): readonly string[] {
  const filtered = searches.filter(({ storage }) => storage !== undefined);
  return Array.from(
    Map.groupBy(filtered, ({ program }) => program?.target ?? 'store'),
    ([target, runs]) => {
      const coverage = measureSiteCoverage(runs.flatMap(({ storage }) => storage ?? []));
      return `${target}: ${describeSiteCoverage(coverage)}.`;
    },
  );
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

function buildCombinations(
  { cells }: NightlyResult,
  searches: readonly LoggedRun[],
  folder: string,
): Block {
  const byCell = Map.groupBy(searches, ({ cell }) => cell);
  return {
    type: 'table',
    markdownMax: MARKDOWN_COMBINATIONS_MAX,
    label: 'Runs of each combination',
    columns: [
      { title: 'combination' },
      { title: 'runs', isNumeric: true },
      ...['worst exit', 'last run (UTC)'].map((title) => ({ title })),
      { title: 'latest seeds', isHtmlOnly: true },
    ],
    rows: cells.map(({ cell, runs, exit, lastAt }, i) => [
      { content: escapedHtml`<span id="combination-${i + 1}">${cell}</span>`, text: cell },
      String(runs),
      exit === null
        ? 'not run'
        : { ...renderExitCell(exit), text: `${exit} ${exitCodeName(exit)}` },
      {
        content: escapedHtml`<span class="unbroken">${lastAt === null ? 'never' : formatUtcMinute(lastAt)}</span>`,
        text: lastAt?.slice(0, 16) ?? 'never',
      },
      escapedHtml`${(byCell.get(cell) ?? [])
        .slice(-SHOWN_RUNS_MAX)
        .map(
          ({ seed, directory }) =>
            escapedHtml`<span class="unbroken">${renderLink(seed, linkToRun(folder, directory, ['report.html', HUNT_PAGE_FILE]))}</span> `,
        )}`,
    ]),
    isSortable: true,
  };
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
      const searches = listSearches(runs);
      const { controls } = evaluateSelfTests(runs, []);
      const found = groupRunsByFinding(runs).map(({ name }) => name);
      const quiet = runs.some(hasTestedStore)
        ? 'nothing found'
        : ({ content: 'could not test', tone: 'doubt' } as const);
      return [
        renderLink(night, linkToNight(folder, night)),
        String(searches.length),
        found.length === 0 ? quiet : { content: found.join(', '), tone: 'bad' },
        `${controls.found} of ${controls.planted}`,
      ];
    }),
  });
}
