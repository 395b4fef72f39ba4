import { rememberPage } from '../../report/open-page.ts';
import { summarizeMeasurements } from '../../analysis/statistics/bench-summary.ts';
import type { Threshold } from '../../harness/threshold.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { explainVerdict, exitCodeName, type RunResults } from '../../report/index.ts';
import { describeRunProblems } from '../../report/text/result.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { ClusterEventLogWriter, type SanityCheckFailure } from '../../results/cluster-log.ts';
import type { RunPaths } from '../../results/paths.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { printErrors } from '../run/run.ts';
import { saveReports } from '../run/save.ts';
import type { BenchJson } from './document.ts';
import { saveBenchResults } from './files.ts';
import { renderBenchPage } from './page.ts';
import { describeBenchResults } from './text.ts';
import { evaluateBenchThresholds } from './thresholds.ts';

export interface BenchReport {
  readonly paths: RunPaths;
  readonly flags: { readonly json?: boolean; readonly verbose?: boolean };
  /** The results and the exit code, before the sanity checks and thresholds of the benchmark. */
  readonly json: Omit<BenchJson, 'meaning' | 'gateFailures'>;
  /** The run of the canary clients. */
  readonly facts: RunResults;
  /** The failed sanity checks of the benchmark. */
  readonly gateFailures: readonly SanityCheckFailure[];
  readonly thresholds: readonly Threshold[];
  /** The lines below the verdict. */
  readonly notes: readonly string[];
  /** Nanoseconds since the run began. */
  readonly time: number;
  /** If true, a benchmark that passed is only saved, because a later repetition reports its results. */
  readonly hasSuccessor?: boolean;
}

/** Decides the exit code, and prints and saves the results, even if they are incomplete. */
export async function reportBench(report: BenchReport): Promise<ExitCode> {
  const { paths, flags, time } = report;
  const json = decideBenchResult(report);
  const { exit, gateFailures, seed } = json;
  const { outcome } = report.facts;
  const facts = {
    ...report.facts,
    gateFailures,
    bench: json,
    outcome: outcome && { ...outcome, exit },
  };
  const isQuiet = report.hasSuccessor === true && exit === EXIT.pass;
  const isJson = flags.json === true;
  if (isJson) process.stderr.write(formatForTerminal(describeRunProblems(facts), process.stderr));
  else if (!isQuiet)
    process.stdout.write(formatForTerminal(describeBench(json, facts, report), process.stdout));
  const late: unknown[] = [];
  // The reports are derived from the files, so the files are written first.
  await saveBenchResults(paths, json)
    .then(() => appendGateFailures(report))
    .catch((error: unknown) => late.push(error));
  // The HTML report on the canary clients is only worth its cost if they found a violation.
  const html = facts.verdict?.valid === false;
  const options = {
    paths,
    facts,
    time,
    isJson,
    html,
    isDiskBounded: false,
    isOneOfSeveral: isQuiet,
  };
  late.push(...(await saveReports(options)));
  // The page links to the other reports, so it is written last.
  const hasPage =
    (!isQuiet || late.length > 0) &&
    (await saveBenchPage(paths, withExit(json, late)).then(
      () => true,
      (error: unknown) => void late.push(error),
    ));
  printErrors(late, report);
  const final = withExit(json, late);
  const last = final.exit;
  if (isQuiet && last === EXIT.pass) return last;
  // The errors above already say why this may fail.
  if (last !== exit) await saveBenchResults(paths, final).catch(() => undefined);
  if (isJson) process.stdout.write(`${JSON.stringify(final)}\n`);
  if (hasPage === true) rememberPage(paths.benchPage);
  const page = hasPage === true ? `page     ${paths.benchPage}\n` : '';
  process.stderr.write(`\n${page}exit ${last} (${final.meaning})   seed ${seed}   ${paths.root}\n`);
  return last;
}

function withExit(json: BenchJson, errors: readonly unknown[]): BenchJson {
  const exit = worstExit([json.exit, ...errors.map(exitCodeOf)]);
  return { ...json, exit, meaning: exitCodeName(exit) };
}

async function saveBenchPage(paths: RunPaths, json: BenchJson): Promise<void> {
  await writeAtomically(paths.benchPage, await renderBenchPage(json, paths));
}

function decideBenchResult({ json, facts, ...report }: BenchReport): BenchJson {
  const gateFailures = [...facts.gateFailures, ...report.gateFailures];
  const isEmpty = json.figures.every(({ perSecond }) => perSecond === 0);
  const isComplete =
    !json.interrupted && facts.outcome?.errors.length === 0 && report.hasSuccessor !== true;
  const thresholds = isComplete ? evaluateBenchThresholds(report.thresholds, json) : [];
  const exit = worstExit([
    json.exit,
    isEmpty || gateFailures.length > 0 ? EXIT.provedNothing : EXIT.pass,
    thresholds.every(({ kept }) => kept) ? EXIT.pass : EXIT.thresholdBroken,
  ]);
  const summary = summarizeMeasurements(json);
  return { ...json, exit, meaning: exitCodeName(exit), gateFailures, summary, thresholds };
}

function appendGateFailures({ paths, gateFailures, time }: BenchReport): void {
  using log = new ClusterEventLogWriter(paths.cluster);
  for (const failure of gateFailures) log.append({ time, type: 'gate', ...failure });
}

function describeBench(json: BenchJson, facts: RunResults, report: BenchReport): string {
  const { plantedBug, target, program = null, commit, thresholds = [] } = json;
  const isSkipped = thresholds.length < report.thresholds.length;
  return [
    plantedBug === null ? '' : `${describePlantedBug(plantedBug)}\n`,
    facts.verdict?.valid === false ? VIOLATION_HEADLINE : '',
    describeBenchResults(json),
    `tested  ${formatProgram({ target, program })}\n`,
    commit ? `commit   ${escapeToOneLine(commit)}\n` : '',
    isSkipped ? 'thresholds  not evaluated: the benchmark is incomplete\n' : '',
    ...thresholds.map(
      ({ text, shown, kept }) => `threshold  ${text}: ${shown}, ${kept ? 'passed' : 'BROKEN'}\n`,
    ),
    describeVerdict(facts.verdict),
    ...report.notes.map((note) => `  ${note}\n`),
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
