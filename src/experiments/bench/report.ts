import { existsSync } from 'node:fs';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { explainVerdict, type RunResults } from '../../report/index.ts';
import { describeRunProblems } from '../../report/text/result.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { ClusterEventLogWriter } from '../../results/cluster-log.ts';
import type { FootprintRecord } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { errorReason, makeInfraFailureReason } from '../outcome/outcome.ts';
import { describeRemainingKeys } from '../guards/footprint.ts';
import { sendErrors } from '../run/publish.ts';
import { saveReports } from '../run/save.ts';
import { describeDiagnoses } from '../run/summary.ts';
import type { BenchJson } from './document.ts';
import { removeBenchResults, saveBenchResults } from './files.ts';
import { renderBenchPage } from './page.ts';
import { describeBenchResults } from './text.ts';
import { type BenchEvidence, decideBenchResult } from './outcome.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendText,
  sendResult,
  wrapped,
  nestControl,
} from '../control.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { describeDocumentedResults } from './documented.ts';
import { describeEntries } from './own-entries.ts';
import { NO_CONSISTENCY_CLAIM } from '../../report/bench.ts';
import { describeDataSet } from './data-set.ts';

export interface BenchReport extends BenchEvidence {
  readonly paths: RunPaths;
  readonly flags: { readonly json?: boolean };
  readonly control: ExperimentControl;
  /** The lines below the verdict. */
  readonly notes: readonly string[];
  /** The data that each repetition has written to a running cluster. */
  readonly footprints?: readonly (FootprintRecord | undefined)[];
  /** Nanoseconds since the run began. */
  readonly time: number;
}

/** Decides the exit code, and sends and saves the results, even if they are incomplete. */
export async function reportBench(report: BenchReport): Promise<ExperimentResult<BenchJson>> {
  const { paths, flags, control } = report;
  const json = decideBenchResult(report);
  const facts = addBenchFacts(report.facts, json);
  if (flags.json === true) sendNote(control, wrapped(describeRunProblems(facts)));
  else sendText(control, wrapped(describeBench(json, facts, report)));
  const late = await saveBench(report, json, true);
  sendErrors(late, report);
  const final = late.length === 0 ? json : decideBenchResult(report, late.map(errorReason));
  const { exit, meaning, seed } = final;
  if (exit !== json.exit) {
    await removeBenchResults(paths);
    // The errors above already say why this may fail.
    await saveBenchResults(paths, final).catch(() => undefined);
    await saveBenchPage(paths, final).catch(() => undefined);
  }
  sendResult(control, final);
  const hasPage = existsSync(paths.benchPage);
  if (hasPage) control.onEvent({ type: 'page', file: paths.benchPage });
  const page = hasPage ? `page     ${paths.benchPage}\n` : '';
  const remaining = describeRemainingKeys(report.footprints ?? [], paths.root);
  const keys = remaining === undefined ? '' : `keys     ${remaining}\n`;
  sendNote(control, `\n${keys}${page}exit ${exit} (${meaning})   seed ${seed}   ${paths.root}\n`);
  return { exit, json: final };
}

/**
 * Saves a repetition other than the last, and returns the errors. It has no outcome until the
 * benchmark has finished, so that a kill leaves no pass behind.
 */
export function saveEarlierRepetition(
  report: BenchReport,
  benchmark: 'unfinished' | 'finished',
): Promise<unknown[]> {
  if (benchmark === 'finished') return saveBench(report, decideBenchResult(report), false);
  const json = decideBenchResult(report, [makeInfraFailureReason('later repetitions are missing')]);
  return saveBench(report, { ...json, unfinished: true }, false);
}

function saveBench(report: BenchReport, json: BenchJson, isLast: boolean): Promise<unknown[]> {
  const { paths, control, time, facts } = report;
  return saveReports({
    paths,
    facts: addBenchFacts(facts, json),
    time,
    control: isLast ? control : nestControl(control),
    // The HTML report on the canary clients is only worth its cost if they found a violation.
    html: facts.verdict?.valid === false,
    isDiskBounded: false,
    reasons: json.reasons,
    before: () => saveBenchResults(paths, json).then(() => appendGateFailures(report)),
    ...(isLast && { after: () => saveBenchPage(paths, json) }),
  });
}

function addBenchFacts(facts: RunResults, bench: BenchJson): RunResults {
  const { exit, gateFailures, unfinished = false } = bench;
  const outcome = unfinished ? undefined : facts.outcome && { ...facts.outcome, exit };
  return { ...facts, gateFailures, bench, outcome };
}

async function saveBenchPage(paths: RunPaths, json: BenchJson): Promise<void> {
  await writeAtomically(paths.benchPage, await renderBenchPage(json, paths));
}

function appendGateFailures({ paths, gateFailures, time }: BenchReport): void {
  using log = new ClusterEventLogWriter(paths.cluster);
  for (const failure of gateFailures) log.append({ time, type: 'gate', ...failure });
}

function describeBench(json: BenchJson, facts: RunResults, report: BenchReport): string {
  const { plantedBug, target, program = null, commit, thresholds = [] } = json;
  const isExcused = facts.verdict?.valid === false && json.exit !== EXIT.violation;
  const isSkipped = thresholds.length < report.thresholds.length;
  return [
    plantedBug === null ? '' : `${describePlantedBug(plantedBug)}\n`,
    facts.verdict?.valid === false && !isExcused ? VIOLATION_HEADLINE : '',
    describeBenchResults(json),
    `tested  ${formatProgram({ target, program })}\n`,
    ...describeEntries(json.ownLoad?.entries ?? []).map((line) => `entry    ${line}\n`),
    json.workload === undefined && json.ownLoad?.usesData !== false
      ? `data     ${describeDataSet(json)}\n`
      : '',
    json.isolation === undefined ? '' : `isolation  ${json.isolation}\n`,
    json.rtt === undefined ? '' : `rtt      ${json.rtt}\n`,
    commit ? `commit   ${escapeToOneLine(commit)}\n` : '',
    isSkipped ? 'thresholds  not evaluated: the benchmark is incomplete\n' : '',
    ...thresholds.map(
      ({ text, shown, kept }) => `threshold  ${text}: ${shown}, ${kept ? 'passed' : 'BROKEN'}\n`,
    ),
    isExcused
      ? 'verdict  not linearizable, as the target documents\n'
      : json.isUnchecked === true
        ? `verdict  none: ${NO_CONSISTENCY_CLAIM}\n`
        : describeVerdict(facts.verdict) + describeDiagnoses(facts),
    ...describeDocumentedResults(json).map((line) => `  ${escapeToOneLine(line)}\n`),
    ...[...(json.omissions ?? []), ...report.notes].map((note) => `  ${note}\n`),
    describeRunProblems(facts),
  ].join('');
}

const VIOLATION_HEADLINE =
  'NO RESULT  the store violated linearizability under this load, so its performance is meaningless\n';

/** Formats a valid verdict as one line, and any other with its full explanation. */
function describeVerdict(verdict: JudgeVerdict | undefined): string {
  if (verdict === undefined) return 'verdict  not checked\n';
  if (verdict.valid !== true || verdict.completed === 0) return explainVerdict(verdict);
  const { completed, keys } = verdict;
  return (
    `verdict  linearizable: ${completed} operations on ${keys.total} separate keys, checked ` +
    'alongside the load\n'
  );
}
