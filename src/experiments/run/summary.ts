import { EXIT } from '../../lib/exit-codes.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import {
  explainRunDiagnosis,
  explainVerdict,
  formatRunCommand,
  type RunResults,
} from '../../report/index.ts';
import { formatSingleClientCommand } from '../../report/command-line.ts';
import { readExcuseDecision } from '../../results/excuses.ts';
import { suggestAllowDocumented } from '../../report/text/excuses.ts';
import { describeAnomalies, describeUntestedDurability } from '../../report/text/anomalies.ts';
import {
  fitLines,
  labelLines,
  limitLines,
  type SummaryLine,
  withPriority,
} from '../../report/text/fit-lines.ts';
import { describeMeasurements, describeRunProblems } from '../../report/text/result.ts';
import {
  formatVerdictLines,
  summarizeMeasurements,
  summarizeProblems,
  summarizeViolations,
} from '../../report/text/run-summary.ts';
import {
  countTerminalRows,
  formatForTerminal,
  type OutputStream,
} from '../../report/text/terminal.ts';
import { findDecidingWorkload } from '../../report/deciding-workload.ts';
import {
  formatWorkloadRow,
  formatWorkloadsHeadline,
  type WorkloadResults,
} from '../../report/workloads.ts';
import type { Manifest } from '../../results/manifest.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram } from '../../results/program.ts';
import { describeThresholds, formatThresholdResult } from './threshold-text.ts';
import { type ExperimentControl, sendNote, sendText, wrapped } from '../control.ts';

const FAILED_RUN_ROWS_MAX = 25;
const PASSED_RUN_ROWS_MAX = 12;
const LISTED_THRESHOLDS_MAX = 5;

export interface FinishedRun {
  readonly results: RunResults;
  /** Undefined if the manifest of a stored run cannot be read. */
  readonly identity:
    | Pick<Manifest, 'argv' | 'seed' | 'target' | 'program' | 'plantedBug' | 'rtt'>
    | undefined;
  readonly thresholds: readonly unknown[];
  /** The guarantee that the target documents, if it is weaker than linearizability. */
  readonly promise?: string | undefined;
}

/** The output of a run after its summary. The caller prints `status` on standard error. */
export interface RunEnding {
  /** The path of the page; undefined if none was written. */
  readonly page: string | undefined;
  readonly exit: number | undefined;
  readonly status: string;
  /** The sentence about the keys that stay in a running cluster. */
  readonly keys?: string | undefined;
}

/** Formats everything about a run, for `--verbose` and `run.log`. */
export function describeRunInFull({ results, identity, thresholds, promise }: FinishedRun): string {
  const { verdict, workloads } = results;
  if (workloads !== undefined) {
    const texts = workloads.map(
      (one) =>
        `workload ${one.name}\n${describeRunInFull({ results: one, identity, thresholds })}\n`,
    );
    return texts.join('') + joinLines(tabulateWorkloads(workloads));
  }
  return [
    identity?.plantedBug === undefined ? '' : `${describePlantedBug(identity.plantedBug)}\n`,
    describeMeasurements(results),
    identity === undefined ? '' : `tested  ${formatProgram(identity)}\n`,
    identity?.rtt === undefined ? '' : `rtt     ${identity.rtt}\n`,
    describeThresholds(thresholds, results),
    verdict === undefined ? '' : explainVerdict(verdict),
    verdict === undefined || promise === undefined ? '' : `  ${promise}\n`,
    describeDiagnoses(results),
    describeRunProblems(results),
  ].join('');
}

/** Formats the violations by kind, and every diagnosis; empty without violations. */
export function describeDiagnoses(results: RunResults): string {
  const { outcome } = results;
  const { diagnoses = [] } = outcome ?? {};
  const kinds = describeAnomalies(outcome ?? {}, readExcuseDecision(outcome).isApplied);
  const lines = diagnoses.flatMap((one) => [{ text: '' }, ...explainRunDiagnosis(one, results)]);
  return (
    kinds +
    joinLines([
      ...suggestAllowDocumented(results).map((line) => `  ${line}`),
      ...lines.map(({ text }) => escapeToOneLine(text)),
    ])
  );
}

/**
 * Formats the summary of a run so that it fits on one screen together with the ending: 25 rows for
 * a run that failed or has violations, and 12 rows for any other run.
 */
function formatRunSummary(run: FinishedRun, ending: RunEnding, stream: OutputStream): string {
  const { results, identity } = run;
  const { plantedBug } = identity ?? {};
  const violations = summarizeViolations(results);
  // Violations have no diagnosis if their classification failed, or if the run did not finish.
  if (results.verdict?.valid === false && violations.length === 0)
    return formatForTerminal(describeRunInFull(run), stream);
  const lines = [
    ...withPriority(0, plantedBug === undefined ? [] : [describePlantedBug(plantedBug)]),
    ...withPriority(5, identity === undefined ? [] : labelLines('tested', formatProgram(identity))),
    ...withPriority(5, identity?.rtt === undefined ? [] : labelLines('rtt', identity.rtt)),
    ...withPriority(
      0,
      results.workloads
        ? [
            ...tabulateWorkloads(results.workloads),
            ...labelLines('details', `of ${findDecidingWorkload(results.workloads).name}:`),
          ]
        : [],
    ),
    ...summarizeMeasurements(results),
    ...summarizeThresholds(run),
    ...violations,
    ...summarizeProblems(results),
  ].map((line) => ({ ...line, text: escapeToOneLine(line.text) }));
  const rowsOf = (text: string): number => countTerminalRows(text, stream);
  const last = [...listLinks(run, ending), ending.status, ...formatLastLines(results, ending)];
  const rowsMax = needsReplay(results, ending) ? FAILED_RUN_ROWS_MAX : PASSED_RUN_ROWS_MAX;
  const rowsLeft = last.reduce(
    (rows, text) => rows - rowsOf(text),
    rowsMax + (results.workloads?.length ?? 0),
  );
  return formatForTerminal(joinLines(fitLines(lines, rowsLeft, rowsOf)), stream);
}

export function sendRunSummary(
  control: ExperimentControl,
  run: FinishedRun,
  ending: RunEnding,
  isVerbose: boolean,
): void {
  if (isVerbose) sendText(control, wrapped(describeRunInFull(run)));
  else sendText(control, (stream) => formatRunSummary(run, ending, stream));
}

/** Sends the replay command, the path of the page, the status line and the verdict. */
export function sendRunEnding(
  control: ExperimentControl,
  run: FinishedRun,
  ending: RunEnding,
): void {
  // The command and the path are not wrapped, so that they can be copied.
  sendText(control, joinLines(listLinks(run, ending)));
  sendNote(control, `${ending.status}\n`);
  sendText(control, wrapped(joinLines(formatLastLines(run.results, ending))));
}

function tabulateWorkloads(workloads: readonly WorkloadResults[]): readonly string[] {
  const rows = workloads.map(formatWorkloadRow);
  const pad = (cell: string, column: number): string =>
    cell.padEnd(Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return labelLines('workloads', ...rows.map((row) => row.map(pad).join('  ').trimEnd()));
}

function formatLastLines(results: RunResults, { exit }: RunEnding): readonly string[] {
  const { workloads } = results;
  const [verdict = '', ...reasons] = workloads
    ? [formatWorkloadsHeadline(workloads)]
    : formatVerdictLines(results, exit);
  const untested = new Set((workloads ?? [results]).flatMap(describeUntestedDurability));
  return [verdict, ...Array.from(untested, (line) => `  ${line}`), ...reasons];
}

function needsReplay({ verdict }: RunResults, { exit }: RunEnding): boolean {
  return exit !== EXIT.pass || verdict?.valid === false;
}

function listLinks({ results, identity }: FinishedRun, ending: RunEnding): readonly string[] {
  return [
    ...(identity && needsReplay(results, ending)
      ? labelLines('replay', formatRunCommand(identity))
      : []),
    ...(identity && results.outcome?.diagnoses?.[0]?.isClientSuspected
      ? labelLines('one client', formatSingleClientCommand(identity))
      : []),
    ...(ending.keys === undefined ? [] : labelLines('keys', ending.keys)),
    ...(ending.page === undefined ? [] : labelLines('report', ending.page)),
  ].map(escapeToOneLine);
}

function summarizeThresholds({ results, thresholds }: FinishedRun): readonly SummaryLine[] {
  const all = results.statistics?.thresholds ?? [];
  if (all.length === 0)
    return withPriority(2, describeThresholds(thresholds, results).split('\n').slice(0, -1));
  const format = (isKept: boolean): readonly string[] =>
    all
      .filter(({ kept }) => kept === isKept)
      .flatMap((one) => labelLines('threshold', formatThresholdResult(one)));
  const [broken, passed] = [format(false), format(true)];
  return [
    ...withPriority(
      4,
      passed.length > LISTED_THRESHOLDS_MAX
        ? labelLines('thresholds', `${passed.length} passed`)
        : passed,
    ),
    ...limitLines(broken, LISTED_THRESHOLDS_MAX).map((text, i) => ({
      text,
      priority: Math.min(i, 1),
    })),
  ];
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
