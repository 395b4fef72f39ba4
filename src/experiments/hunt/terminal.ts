import type { EndedTrial, HuntObserver, HuntRequest } from './hunt.ts';
import type { HuntFinding, HuntResult, TrialCounts } from './result.ts';
import {
  buildCoverageNotes,
  buildFindingContent,
  buildTestedNotes,
  describeUntestedFaults,
  describeHuntTime,
  describeInjectedFaults,
  describeTrialCounts,
  describeTrialLoad,
} from './text.ts';
import { formatSeconds } from '../run/text.ts';
import { describeWrites } from '../guards/footprint.ts';
import { formatDuration } from '../../lib/duration.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { plural } from '../../lib/text.ts';
import { exitCodeName } from '../../report/index.ts';
import type { Block } from '../../report/result-page.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { formatBlocksAsText } from '../../report/text/result-page.ts';
import { formatForTerminal, type OutputStream } from '../../report/text/terminal.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { hasExcusedViolations } from '../outcome/outcome.ts';
import { excuseLines } from '../outcome/render.ts';
import { type ExperimentControl, sendNote, sendProgress, wrapped } from '../control.ts';
import { listScenarios } from './scenarios/index.ts';
import { listRounds } from './trial-rounds.ts';
import { findScenarioObstacle } from './means.ts';
import { describeOmittedWorkloads, listUndrawnFaults } from './untested.ts';
import { countInjectedFaults } from './coverage.ts';
import { filledStore } from './scenarios/crash-series.ts';
import { readFillMiB } from './trial-settings.ts';
import { LARGE_SHARE_SETTING } from '../../contracts/workload.ts';
import { takesStrings } from '../../targets/large-values/sender.ts';
import { describeRoundTrips } from '../../plan/flags/round-trips.ts';
import { warnOfIrreversibleFaults } from '../../plan/faults/usable-faults.ts';
import { listPlanWarnings } from '../../plan/run-plan.ts';

const PROGRESS_BAR_COLUMNS = 24;
const REDRAW_INTERVAL_MS = 1_000;
const DEFAULT_SCREEN_ROWS = 24;
/** An empty line, the path of the page, the exit code and the shell's prompt follow the summary. */
const FOOTER_ROWS = 4;
const LIST_ITEMS_MAX = 12;

const listDistinct = (names: readonly (string | number)[], separator = ', '): string =>
  [...new Set(names)].join(separator);

export function describeHuntPlan(
  request: Pick<
    HuntRequest,
    'space' | 'seed' | 'budgetNs' | 'jobs' | 'faultsAtOnce' | 'faultDuration'
  >,
): string {
  const { space, seed, budgetNs, jobs } = request;
  const { target, defect } = space.base.system;
  const choices = space.workloads.flat();
  const workloads = choices.map(({ workload }) => workload);
  const fillMiB = readFillMiB(space);
  const omitsLargeValues =
    space.base.system.clusterKind.startsNodes &&
    !takesStrings(target, workloads) &&
    workloads.some(({ settings }) => settings?.includes(LARGE_SHARE_SETTING));
  const kinds = space.clusters.flatMap(({ faults }) =>
    faults.map(({ kind, shape, isRestricted }) => (isRestricted ? `${kind}:${shape}` : kind)),
  );
  const sizes = listDistinct(
    space.clusters.map(({ nodes }) => nodes).toSorted((a, b) => a - b),
    ' or ',
  );
  const scenarios = listScenarios(request.space.base).filter(
    (one) => !findScenarioObstacle(one, request),
  );
  // The user knows which faults `--nemesis` leaves out.
  const omitted = listUndrawnFaults(space).filter(({ isSurvived }) => isSurvived && !space.nemesis);
  const drawable = space.clusters.flatMap(({ faults }) => faults);
  const warnings = [
    ...listPlanWarnings(space.base),
    ...warnOfIrreversibleFaults({ ...space.base.system, ...space.base.faults }, drawable),
  ];
  return [
    `gong hunt  seed ${seed}`,
    ...(defect === undefined ? [] : [`  ${describePlantedBug(defect.name)}`]),
    `  cluster   ${sizes} ${target.name} ${sizes === '1' ? 'node' : 'nodes'}`,
    ...describeRoundTrips(space.base.system),
    `  budget    ${formatDuration(budgetNs)}, ${jobs.min === jobs.max ? '' : `${jobs.min} to `}${plural(jobs.max, 'trial')} at a time`,
    `  workloads ${listDistinct(choices.map(({ workload }) => workload.name))}`,
    `  reads     ${listDistinct(choices.map(({ system }) => system.readMode))}`,
    `  faults    ${kinds.length === 0 ? 'none, so the hunt tests only concurrency' : listDistinct(kinds)}`,
    ...describeWrites(space.base.system, false),
    ...warnings.map((warning) => `  warning   ${warning}`),
    ...describeUntestedFaults(omitted).map((line) => `  omitted   ${line}`),
    ...describeOmittedWorkloads(space).map((line) => `  omitted   workload ${line}`),
    ...(omitsLargeValues
      ? ['  omitted   large values: declare valueBytesMax if the store takes strings']
      : []),
    ...(scenarios.includes(filledStore) && !omitsLargeValues && fillMiB > 0
      ? [`  fill      up to ${fillMiB} MiB in one trial (--set workload.fillMiB)`]
      : []),
    ...(scenarios.length === 0
      ? []
      : [`  scenarios ${listDistinct(scenarios.map(({ name }) => name))}`]),
    ...(choices.some(({ hasDocumentedAnomalies }) => hasDocumentedAnomalies)
      ? ['  note      anomalies that the target documents are not findings']
      : []),
    '',
  ].join('\n');
}

export function describeTrialLine(ended: EndedTrial): string {
  const { number, trial, result, elapsedNs } = ended;
  const injected = countInjectedFaults(result.record?.faults ?? []);
  const faults = describeInjectedFaults([{ faults: injected }]);
  const outcome =
    result.exit === EXIT.pass
      ? `pass${hasExcusedViolations(result) ? ' with excused violations' : ''}`
      : (result.finding ?? `${exitCodeName(result.exit)}: ${result.why ?? ''}`);
  const rounds = listRounds(trial, result.record)
    .filter(({ span }) => span !== undefined)
    .map(({ scenario }) => scenario ?? 'dense');
  const time = formatSeconds(elapsedNs).padStart(6);
  return `${time}  trial ${number}  ${[listDistinct(rounds, ' + '), describeTrialLoad(trial), faults].filter(Boolean).join(', ')}: ${outcome}`;
}

/** Returns the lines that show a finding while the hunt continues. */
export function announceFinding(finding: HuntFinding): readonly string[] {
  const title = `found after ${formatSeconds(finding.foundNs)}: ${finding.name}`;
  const content = buildFindingContent(finding);
  return formatBlocksAsText([{ type: 'finding', tone: 'bad', title, content }])
    .trimEnd()
    .split('\n');
}

/** Sends one line for each trial. On a terminal, the totals stay below these lines. */
export class HuntProgressView implements HuntObserver, Disposable {
  readonly #control: ExperimentControl;
  /** The time limit and the start of the search, and later of the shrinking of a finding. */
  #budgetNs: number;
  #startMs = performance.now();
  #wait: Disposable | undefined;
  readonly #timer: NodeJS.Timeout;
  #totals = 'the first trial is running';

  constructor(control: ExperimentControl, budgetNs: number) {
    this.#control = control;
    this.#budgetNs = budgetNs;
    this.#wait = control.showWait?.('running trials');
    this.#timer = setInterval(() => this.#draw(), REDRAW_INTERVAL_MS).unref();
  }

  trialEnded(ended: EndedTrial, totals: TrialCounts): void {
    this.#totals = describeTrialCounts(totals);
    this.print(describeTrialLine(ended));
  }

  findingEstablished(finding: HuntFinding): void {
    for (const line of announceFinding(finding)) this.print(line);
  }

  shrinkingStarted(name: string, limitNs: number): void {
    this.#startMs = performance.now();
    this.#budgetNs = Math.max(1, limitNs);
    this.#totals = 'shrinking the finding; Ctrl-C ends the hunt and keeps the finding';
    this.#wait?.[Symbol.dispose]();
    this.#wait = this.#control.showWait?.('shrinking the finding');
    this.print(`shrinking for about ${formatSeconds(this.#budgetNs)} at most: ${name}`);
  }

  print(line: string): void {
    sendNote(this.#control, wrapped(`${escapeToOneLine(line)}\n`));
    this.#draw();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#wait?.[Symbol.dispose]();
    sendProgress(this.#control, []);
  }

  #draw(): void {
    const elapsedNs = (performance.now() - this.#startMs) * 1e6;
    const bar = progressBar(Math.min(1, elapsedNs / this.#budgetNs), PROGRESS_BAR_COLUMNS);
    const time = `${Math.round(elapsedNs / 1e9)} of ${formatSeconds(this.#budgetNs)}`;
    sendProgress(this.#control, [`  ${bar}  ${time}`, `  ${this.#totals}`]);
  }
}

/** Without findings, the lists are shortened until the summary fits the screen. The page has them in full. */
export function describeHuntResult(result: HuntResult, stream: OutputStream): string {
  let text = formatSummary(result, stream, Infinity);
  if (stream.isTTY !== true || result.findings.length > 0) return text;
  const rowsMax = (stream.rows || DEFAULT_SCREEN_ROWS) - FOOTER_ROWS;
  for (let items = LIST_ITEMS_MAX; items > 0 && text.trim().split('\n').length > rowsMax; items--)
    text = formatSummary(result, stream, items);
  return text;
}

function formatSummary(result: HuntResult, stream: OutputStream, itemsMax: number): string {
  const { trials, failoverNs, findings, warning, lastProblem, exit } = result;
  const wrap = (blocks: readonly Block[]): string =>
    formatForTerminal(formatBlocksAsText(blocks), stream);
  const failover = failoverNs === null ? '' : `, failover in ${formatDuration(failoverNs)}`;
  const lines = [
    '',
    `${describeTrialCounts(trials)} in ${describeHuntTime(result)}${failover}`,
    buildCoverageNotes(result, itemsMax),
    ...(warning === null
      ? []
      : [warning, '  this is no finding, because the target does not declare the Raft protocol']),
    ...result.reasons
      .filter((reason) => reason.exit === EXIT.infrastructure)
      .map(({ text }) => `error: ${text}`),
    ...excuseLines(result),
    ...result.excused.flatMap(({ directory }) =>
      directory === undefined ? [] : [`  first run: ${directory}`],
    ),
  ];
  if (findings.length > 0) {
    // The command is not wrapped, so that it can be copied.
    const blocks = findings.map((one) => `${wrap(describeFinding(one))}  replay  ${one.command}\n`);
    return wrap(lines) + blocks.join('');
  }
  lines.push(buildTestedNotes(result, itemsMax), '', headlineWithoutFinding(result));
  if (lastProblem !== null && exit !== EXIT.pass) {
    lines.push(`  last problem: ${lastProblem.why}`);
    if (lastProblem.directory !== null) lines.push(`  run: ${lastProblem.directory}`);
  }
  return wrap(lines);
}

function headlineWithoutFinding({ exit, excused, reasons }: HuntResult): string {
  if (exit === EXIT.pass)
    return excused.length > 0 ? 'ONLY EXCUSED VIOLATIONS FOUND' : 'NOTHING FOUND';
  // Only the reason for an outage names a run.
  if (exit === EXIT.provedNothing && reasons[0]?.directory !== undefined)
    return `PROVED NOTHING  ${reasons[0].text}`;
  if (exit === EXIT.provedNothing) return 'PROVED NOTHING  most trials were inconclusive';
  return `HUNT ENDED EARLY  ${exitCodeName(exit)}`;
}

function describeFinding(finding: HuntFinding): readonly Block[] {
  const content = buildFindingContent(finding);
  return ['', { type: 'finding', tone: 'bad', title: `FOUND  ${finding.name}`, content }];
}
