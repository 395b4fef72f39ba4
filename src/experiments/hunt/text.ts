import { EXIT } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import { describeAuditOmission } from '../../report/text/audit.ts';
import { describeDiagnosisWithCause } from '../../report/text/diagnosis.ts';
import { describeExitCode } from '../../report/text/exit.ts';
import { describeSiteCoverage, describeUnobservedFiles } from '../../report/text/storage.ts';
import { renderLink } from '../../report/html/result-page.ts';
import type { Block, Note } from '../../report/result-page.ts';
import { describeOmittedRequest } from '../../results/omitted-requests.ts';
import { formatSeconds } from '../run/text.ts';
import { MEASUREMENT_RUNS } from './reproduce.ts';
import type { Reproduction } from './shrink.ts';
import {
  type HuntFinding,
  type HuntResult,
  type LoggedTrial,
  LONGER_SEARCH,
  type ScenarioCoverage,
  type TrialCounts,
  type UntestedFault,
} from './result.ts';
import { deposedLeader } from './scenarios/deposed-leader.ts';
import type { Trial, TrialResult } from './trial.ts';

export function describeTrialLoad({ options: { workload, readMode, sessions } }: Trial): string {
  return `${workload}/${readMode}${sessions === true ? '/sessions' : ''}`;
}

/** Returns each workload of a trial with its own result. */
export function listTrialLoads(
  trial: Trial,
  result: TrialResult,
): NonNullable<LoggedTrial['loads']> {
  if (result.workloads.length < 2) return [{ load: describeTrialLoad(trial), exit: result.exit }];
  return result.workloads.map(({ name: workload, exit }) => ({
    load: describeTrialLoad({ ...trial, options: { ...trial.options, workload } }),
    exit,
  }));
}

export function describeHuntOutcome({ findings, exit, excused }: HuntResult): string {
  if (findings.length > 0) return plural(findings.length, 'finding');
  if (exit === EXIT.pass) return excused.length > 0 ? 'only excused violations' : 'nothing found';
  return exit === EXIT.provedNothing ? 'proved nothing' : 'ended early';
}

export function describeTrialCounts({
  passed,
  failed,
  inconclusive,
  interrupted = 0,
}: TrialCounts): string {
  const total = plural(passed + failed + inconclusive + interrupted, 'trial');
  const rest = interrupted === 0 ? '' : `, ${interrupted} interrupted`;
  return `${total} (${passed} passed, ${failed} failed, ${inconclusive} inconclusive${rest})`;
}

export function describeReproduction(reproduction: Reproduction): string {
  const { runs, failed, otherFindings = 0, passesToConfirm } = reproduction;
  const isShort = runs + otherFindings < MEASUREMENT_RUNS;
  const hint =
    (otherFindings > 0
      ? `; not counted: ${plural(otherFindings, 'run')} with another finding`
      : '') + (isShort ? ' (a longer --shrink-budget would measure the rate better)' : '');
  if (runs === 0) return `not measured${hint}`;
  return passesToConfirm === null
    ? `failed 0 of ${runs}, so passing replays would not confirm a fix${hint}`
    : `failed ${failed} of ${runs}; ${passesToConfirm} passes in a row would confirm a fix with 95 % confidence${hint}`;
}

/** Returns `2 × kill, 1 × pause` for the faults that these trials injected. */
export function describeInjectedFaults(trials: readonly Pick<LoggedTrial, 'faults'>[]): string {
  const kinds = new Set(trials.flatMap(({ faults }) => Object.keys(faults)));
  const count = (kind: string) => trials.reduce((sum, { faults }) => sum + (faults[kind] ?? 0), 0);
  return Array.from(kinds, (kind) => `${count(kind)} × ${kind}`).join(', ') || 'no faults';
}

function joinNames(names: readonly string[], itemsMax: number): string {
  const rest = names.length - itemsMax;
  return rest > 1 ? `${names.slice(0, itemsMax).join(', ')} and ${rest} more` : names.join(', ');
}

/** Lists the workloads and faults of the passed trials, after the faults of all trials if those differ. */
export function buildCoverageNotes(
  { trials, trialLog, workloads, faults, effectiveFaults = Infinity }: HuntResult,
  itemsMax: number = Infinity,
): Block {
  const listCounts = (counts: HuntResult['faults']): string =>
    joinNames(
      Object.entries(counts).map(([name, count]) => `${name} ${count}`),
      itemsMax,
    ) || 'none';
  const haveAllPassed = trials.passed > 0 && trials.failed + trials.inconclusive === 0;
  const notes: Note[] = haveAllPassed ? [] : [['all trials', describeInjectedFaults(trialLog)]];
  const injected = Object.values(faults).reduce((sum, count) => sum + count, 0);
  const effective = effectiveFaults < injected ? `; ${effectiveFaults} with evidence` : '';
  if (trials.passed > 0)
    notes.push(
      ['passed workloads', listCounts(workloads)],
      ['passed faults', listCounts(faults) + effective],
    );
  return { type: 'notes', notes, labelWidth: 18 };
}

/** Groups the faults that the same step would enable, such as `disk, loss: pass --cluster docker`. */
export function describeUntestedFaults(
  faults: readonly UntestedFault[],
  itemsMax: number = Infinity,
): readonly string[] {
  return Array.from(
    Map.groupBy(faults, ({ remedy }) => remedy),
    ([remedy, own]) =>
      `${joinNames(
        own.map(({ kind }) => kind),
        itemsMax,
      )}: ${remedy}`,
  );
}

export function explainMissedGoal(coverage: ScenarioCoverage): string {
  const { trials, obstacle, wasInterrupted, isUnobservable } = coverage;
  if (obstacle !== null) return obstacle;
  if (trials > 0 && isUnobservable) return 'tried, but the target does not report snapshots';
  if (wasInterrupted === true) return `interrupted without a result; ${LONGER_SEARCH}`;
  return trials === 0
    ? `not started; ${LONGER_SEARCH}`
    : 'tried, but no passed trial reached the goal';
}

/** Older results have one workload and at most one scenario for each trial. */
export function listLoads({ loads, load, exit }: LoggedTrial): NonNullable<LoggedTrial['loads']> {
  return loads ?? [{ load, exit }];
}

/** Returns nothing if the hunt has a single read mode. */
export function listGoalsByMode({
  reachedByMode = {},
}: ScenarioCoverage): readonly { readonly mode: string; readonly reached: number }[] {
  const all = Object.entries(reachedByMode).map(([mode, reached]) => ({ mode, reached }));
  return all.length > 1 ? all : [];
}

type NoteRows = Readonly<Record<string, readonly string[]>>;

function listGoalRows(scenarios: readonly ScenarioCoverage[], itemsMax: number): NoteRows {
  const reached = scenarios.filter((one) => one.reached > 0);
  const goals = reached.flatMap((one) => {
    const modes = listGoalsByMode(one).map((own) => ({ ...own, label: `${own.mode} reads: ` }));
    const all = modes.length > 0 ? modes : [{ mode: '', label: '', reached: one.reached }];
    return all.map((own) => ({ ...own, name: one.name }));
  });
  const byMode = Map.groupBy(
    goals.filter((one) => one.reached > 0),
    ({ label }) => label,
  );
  const missed = Map.groupBy(
    scenarios.filter((one) => one.reached === 0),
    explainMissedGoal,
  );
  // The read mode decides what a deposed leader answers. The other scenarios concern mostly writes.
  const missedModes = goals.filter((one) => one.reached === 0 && one.name === deposedLeader.name);
  return {
    'goal reached': [
      ...Array.from(
        byMode,
        ([label, own]) =>
          label +
          joinNames(
            own.map((one) => `${one.name} ${one.reached}`),
            itemsMax,
          ),
      ),
      ...(byMode.size === 0 ? ['no scenario'] : []),
    ],
    'goal not reached': [
      ...missedModes.map(({ name, mode }) => `${name} with ${mode} reads: ${LONGER_SEARCH}`),
      ...Array.from(
        missed,
        ([why, own]) =>
          `${joinNames(
            own.map(({ name }) => name),
            itemsMax,
          )}: ${why}`,
      ),
    ],
  };
}

function listDepthRows(result: HuntResult, itemsMax: number): NoteRows {
  const { audits, storage, trials, logLines = {}, omittedRequests = [] } = result;
  const untested = storage?.untested.map((site) => `\`${site}\``) ?? [];
  return {
    audits: audits
      ? [
          `${audits.changedLeader} of ${plural(trials.passed, 'passed trial')} read under other leaders, and ${audits.restarted} after a restart`,
          ...audits.omitted.map(describeAuditOmission),
        ]
      : [],
    storage: storage
      ? [
          describeSiteCoverage(storage),
          ...(untested.length === 0 ? [] : [`not tested: ${joinNames(untested, itemsMax)}`]),
          ...(storage.hasOnlyGrown === true
            ? [
                'no checkpoint or compaction seen: the files only grew; lower their thresholds in huntSettings',
              ]
            : []),
          ...describeUnobservedFiles(storage.unobservedFiles),
        ]
      : [],
    'omitted requests': omittedRequests.map(describeOmittedRequest),
    'log lines': Object.entries(logLines).map(([pattern, count]) => `${count} × /${pattern}/`),
  };
}

/** Lists the audits and the storage sites. */
export function buildDepthNotes(result: HuntResult): Block {
  return toNotes(listDepthRows(result, Infinity), Infinity);
}

/**
 * Lists the scenarios that reached their goal, the audits, and everything that was not tested.
 *
 * @param itemsMax - shortens each list of names, and the statements of each label
 */
export function buildTestedNotes(result: HuntResult, itemsMax: number = Infinity): Block {
  const { scenarios, untestedFaults = [], untestedWorkloads = [] } = result;
  if (scenarios === undefined) return undefined;
  const rows = {
    ...listGoalRows(scenarios, itemsMax),
    ...listDepthRows(result, itemsMax),
    'not tested':
      untestedWorkloads.length === 0 ? [] : [`workloads ${joinNames(untestedWorkloads, itemsMax)}`],
    'faults not tried': describeUntestedFaults(untestedFaults, itemsMax),
  };
  return toNotes(rows, itemsMax);
}

function toNotes(rows: NoteRows, itemsMax: number): Block {
  const shorten = (others: readonly string[]): readonly string[] =>
    others.length < itemsMax
      ? others
      : [...others.slice(0, itemsMax - 1), 'and more: see the page'];
  const notes = Object.entries(rows).flatMap(([label, [first, ...others]]): Note[] =>
    first === undefined ? [] : [[label, first, ...shorten(others)]],
  );
  return { type: 'notes', notes, labelWidth: 18 };
}

/** Returns the duration of a hunt, such as `152 s (9 s of search, 143 s of shrinking)${ending}`. */
export function describeHuntTime(result: HuntResult): string {
  const { searchNs, shrinkNs } = result;
  const ending = result.hasReachedRequestLimit ? ', ended by --request-limit' : '';
  if (shrinkNs === undefined) return `${formatSeconds(searchNs)}${ending}`;
  return `${formatSeconds(searchNs + shrinkNs)} (${formatSeconds(searchNs)} of search, ${formatSeconds(shrinkNs)} of shrinking)`;
}

export function describeHuntExit({ exit, findings }: HuntResult): string {
  return describeExitCode(
    exit,
    findings.some(({ kind }) => kind === 'no-progress'),
  );
}

function describeNeededFaults(finding: HuntFinding): string {
  const { faults, injectedFaults = faults, needsNoFaults } = finding;
  if (needsNoFaults === true) return 'none: the failure needs no faults';
  if (faults === 0) return 'none, apart from those of any audit';
  if (finding.reproduction === null) return `${faults} in the trial`;
  return faults < injectedFaults
    ? `${faults} of the ${injectedFaults} that the trial injected`
    : `${faults}`;
}

/**
 * @param href - the link to the report of the trial
 * @param shrunkHref - the link to the report of the shrunk run
 */
export function buildFindingContent(
  finding: HuntFinding,
  href?: string,
  shrunkHref?: string,
): readonly Block[] {
  const { sentence, diagnosis, trial, foundNs, directory, shrunkDirectory, reproduction } = finding;
  const found = `${trial}, after ${formatSeconds(foundNs)}`;
  const [place, ...operations] = finding.place ?? [];
  const notes: Note[] = [
    ...(place === undefined ? [] : [['place', place, ...operations] as const]),
    ['trial', { content: renderLink(found, href), text: `${found}: ${directory}/report.html` }],
    ['faults', describeNeededFaults(finding)],
  ];
  if (shrunkDirectory !== undefined) {
    const content = renderLink('a failed run of the replay', shrunkHref);
    notes.push(['shrunk', { content, text: `${shrunkDirectory}/report.html` }]);
  }
  if (reproduction !== null) notes.push(['rate', describeReproduction(reproduction)]);
  const diagnosed = diagnosis ? describeDiagnosisWithCause(diagnosis) : [];
  // The diagnosis of an unclassified violation quotes the sentence.
  const isQuoted = diagnosed.some((line) => typeof line === 'string' && line.includes(sentence));
  return [...diagnosed, ...(isQuoted ? [] : [sentence]), { type: 'notes', notes, labelWidth: 8 }];
}
