import path from 'node:path';
import { formatDuration } from '../../lib/duration.ts';
import { EXIT, worstExit } from '../../lib/exit-codes.ts';
import { formatSettings } from '../../report/command-line.ts';
import { escapedHtml } from '../../report/html/html.ts';
import {
  formatUtcMinute,
  GRID_COLUMNS_MAX,
  type GridCell,
  linkToExistingFile,
  linkToRun,
  renderExitCell,
  renderResultGrid,
  type ResultGrid,
} from '../../report/html/result-grid.ts';
import { renderLink, renderResultPage, renderTable } from '../../report/html/result-page.ts';
import type { Markup, Block, ResultPage } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { outcomeBlock } from '../outcome/render.ts';
import { formatSeconds } from '../run/text.ts';
import { leadWithFindings, listHuntFigures } from './page-findings.ts';
import { renderCoverage } from './coverage.ts';
import type { HuntFinding, HuntResult, LoggedTrial } from './result.ts';
import {
  HUNT_FILE,
  HUNT_PAGE_FILE,
  readEarlierHunts,
  readHunt,
  type StoredHunt,
} from './stored.ts';
import {
  buildDepthNotes,
  buildFindingContent,
  describeHuntExit,
  describeHuntOutcome,
  describeHuntTime,
  describeInjectedFaults,
  describeTrialCounts,
  listLoads,
} from './text.ts';
import { buildTestedTable } from './tested-table.ts';
import { formatPageAsMarkdown } from '../../report/text/result-page.ts';
import { listSubjectLines } from '../../report/subject-facts.ts';

/** @throws UserError (`usage`, GONG-E294) if `hunt.json` cannot be read */
export async function renderStoredHuntPage(directory: string): Promise<string> {
  const hunt = readHunt(directory);
  const page = buildHuntPage(hunt, readEarlierHunts(hunt, GRID_COLUMNS_MAX - 1));
  const figures = listHuntFigures(hunt.result);
  if (hunt.result.findings.length === 0) return renderResultPage({ ...page, figures });
  return renderResultPage(await leadWithFindings({ ...page, figures }, hunt));
}

export function huntMarkdown(result: HuntResult): string {
  // Markdown shows neither the earlier hunts nor links.
  return formatPageAsMarkdown(buildHuntPage({ directory: '.', result }, []));
}

function buildHuntPage(hunt: StoredHunt, earlier: readonly StoredHunt[]): ResultPage {
  const { directory, result } = hunt;
  const { target, exit, startedAt, failoverNs, findings, trialLog } = result;
  // With one date, the grid would only repeat the list of trials.
  const grid =
    earlier.length === 0 ? undefined : renderResultGrid(buildHuntGrid(hunt, earlier), 'trial');
  const coverage = trialLog.map((trial) => ({
    ...trial,
    subject: listLoads(trial)
      .map(({ load }) => load)
      .join(', '),
  }));
  const failover = failoverNs === null ? '' : `; failover in ${formatDuration(failoverNs)}`;
  return {
    headline: `Hunt in ${target}: ${describeHuntOutcome(result)}`,
    tone: toneOfExit(exit),
    summary: `${describeTrialCounts(result.trials)} in ${describeHuntTime(result)}; exit ${exit}, ${describeHuntExit(result)}.`,
    facts: [
      ...listSubjectLines(result),
      `Started ${formatUtcMinute(startedAt)} UTC${formatSettings(result.set)}${failover}.`,
    ],
    sections: [
      {
        id: 'findings',
        title: 'Findings',
        content: [
          ...findings.map((finding) => buildFinding(finding, directory)),
          outcomeBlock(result),
        ],
      },
      { id: 'problems', title: 'Problems', content: buildProblems(hunt) },
      { id: 'grid', title: 'Combinations by date', content: [grid] },
      {
        id: 'coverage',
        title: 'What was tested',
        content: [
          buildTestedTable(result),
          buildDepthNotes(result),
          ...renderCoverage(coverage, { subject: 'load', unit: 'trial' }),
        ],
      },
      { id: 'trials', title: 'Trials', content: [renderTrials(hunt)] },
    ],
  };
}

function buildFinding(finding: HuntFinding, folder: string): Block {
  const content: readonly Block[] = [
    finding.diagnosis ? `${finding.name}.` : undefined,
    ...buildFindingContent(
      finding,
      linkToRun(folder, finding.directory),
      finding.shrunkDirectory && linkToRun(folder, finding.shrunkDirectory),
    ),
    'This command replays the finding:',
    { type: 'command', command: finding.command },
  ];
  return { type: 'finding', tone: 'bad', title: finding.diagnosis?.title ?? finding.name, content };
}

function buildProblems({ directory, result }: StoredHunt): readonly Block[] {
  const { warning, lastProblem } = result;
  const href = linkToRun(directory, lastProblem?.directory);
  const box = (title: string, content: readonly Block[]): Block => ({
    type: 'finding',
    tone: 'doubt',
    title,
    content,
  });
  return [
    warning === null
      ? undefined
      : box('Protocol warning', [
          warning,
          'The warning is not a finding, because the target does not declare the Raft protocol.',
        ]),
    lastProblem === null
      ? undefined
      : box('Last inconclusive trial', [
          lastProblem.why,
          href && renderLink('Report of the trial', href),
        ]),
  ];
}

/** Most trials are deleted, and have no page. Older results name the runs only in their findings. */
function linkToTrial(folder: string, result: HuntResult, trial: LoggedTrial): string | undefined {
  return linkToRun(
    folder,
    trial.directory ?? result.findings.find((one) => one.trial === trial.number)?.directory,
  );
}

/** Builds the grid of a hunt. A cell links to its failed run, or else to the trials of its hunt. */
export function buildHuntGrid(current: StoredHunt, earlier: readonly StoredHunt[]): ResultGrid {
  const hunts = [current, ...earlier];
  const folder = current.directory;
  const cellOf = (hunt: StoredHunt, load: string): GridCell | undefined => {
    const own = hunt.result.trialLog.flatMap((trial) =>
      listLoads(trial).flatMap((one) => (one.load === load ? { ...trial, ...one } : [])),
    );
    // An interrupted trial has no result, and must not cover those of the others.
    const exit = worstExit(
      own.map((trial) => trial.exit).filter((one) => one !== EXIT.interrupted),
    );
    const worst = own.find((trial) => trial.exit === exit);
    if (worst === undefined) return undefined;
    const files = [HUNT_PAGE_FILE, HUNT_FILE].map((name) => path.join(hunt.directory, name));
    const page = hunt === current ? undefined : linkToExistingFile(folder, files);
    const href = linkToTrial(folder, hunt.result, worst) ?? page ?? `#trial-${worst.number}`;
    return { exit, runs: own.length, href };
  };
  const loads = new Set(
    hunts.flatMap(({ result }) => result.trialLog.flatMap(listLoads).map(({ load }) => load)),
  );
  return {
    dates: hunts.map(({ result }) => result.startedAt),
    rows: [...loads]
      .toSorted()
      .map((name) => ({ name, cells: hunts.map((hunt) => cellOf(hunt, name)) })),
  };
}

function describeScenarios({
  kind,
  scenarios,
  scenario,
  hasReachedGoal = true,
}: LoggedTrial): string {
  const turns = scenarios ?? (scenario === undefined ? [] : [{ name: scenario, hasReachedGoal }]);
  const names = turns.map((one) => one.name + (one.hasReachedGoal ? '' : ' (goal not reached)'));
  return names.join(', ') || (kind ?? 'search');
}

function renderTrials({ directory, result }: StoredHunt): Markup {
  return renderTable({
    label: 'All trials',
    columns: [
      { title: 'trial' },
      { title: 'ended after', isNumeric: true },
      ...['result', 'scenario', 'load', 'injected faults'].map((title) => ({ title })),
      { title: 'new states', isNumeric: true },
    ],
    rows: result.trialLog.map((trial) => {
      const { number, endedNs, exit, newStates } = trial;
      const href = linkToTrial(directory, result, trial);
      return [
        {
          content: escapedHtml`<span id="trial-${number}">${renderLink(String(number), href)}</span>`,
          sortValue: number,
        },
        { content: formatSeconds(endedNs), sortValue: endedNs },
        renderExitCell(exit),
        describeScenarios(trial),
        listLoads(trial)
          .map(({ load }) => load)
          .join(', '),
        describeInjectedFaults([trial]),
        { content: String(newStates), sortValue: newStates },
      ];
    }),
    isSortable: true,
  });
}
