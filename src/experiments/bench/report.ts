import { explainVerdict, exitCodeName } from '../../report/index.ts';
import { describeRunProblems } from '../../report/text/result.ts';
import { ClusterEventLogWriter } from '../../results/cluster-log.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { collectRunFacts, saveReports } from '../run/save.ts';
import {
  decideRunExit,
  type RunResultAndVerdict,
  type RunContext,
  printErrors,
} from '../run/run.ts';
import { describeDocumentedAnomalies } from '../run/system.ts';
import type { BenchConfig, BenchFlags } from './config.ts';
import { buildBenchJson, type BenchResults, saveBenchResults } from './document.ts';
import { checkErrorRate } from './error-rate.ts';
import { describeBenchResults } from './text.ts';

export interface BenchReportOptions extends RunContext {
  readonly flags: BenchFlags;
  readonly bench: BenchConfig;
  readonly outcome: RunResultAndVerdict;
  readonly measured: BenchResults;
}

/** Prints and saves the results, even if they are incomplete. */
export async function reportBench(end: BenchReportOptions): Promise<ExitCode> {
  const { flags, bench, measured, paths, signals, clock } = end;
  const outcome = recordErrorRateFailure(end);
  const { verdict, program, errors } = outcome;
  const isEmpty = measured.figures.every(({ perSecond }) => perSecond === 0);
  const known = worstExit([
    decideRunExit(outcome, signals),
    isEmpty ? EXIT.provedNothing : EXIT.pass,
  ]);
  const interrupted = signals.exit !== undefined;
  const facts = collectRunFacts({ ...outcome, exit: known, isInterrupted: interrupted });
  const parts = { paths, flags: bench.runFlags };
  printErrors(errors, parts);
  const isJson = flags.json === true;
  if (isJson) {
    process.stderr.write(formatForTerminal(describeRunProblems(facts), process.stderr));
  } else {
    const { defect } = bench.run;
    const promise = describeDocumentedAnomalies(bench.run);
    const text = [
      defect === undefined ? '' : `${describePlantedBug(defect.name)}\n`,
      verdict?.valid === false ? VIOLATION_HEADLINE : '',
      describeBenchResults(measured),
      `tested  ${formatProgram({ target: bench.run.target.name, program })}\n`,
      describeVerdict(verdict),
      promise === undefined ? '' : `  ${promise}\n`,
      describeRunProblems(facts),
    ].join('');
    process.stdout.write(formatForTerminal(text, process.stdout));
  }
  const late = await saveReports({
    paths,
    facts,
    time: clock.now(),
    isJson,
    isDiskBounded: false,
    // The HTML report on the canary clients is only worth its cost if they found a violation.
    html: verdict?.valid === false,
  });
  const exit = worstExit([known, ...late.map(exitCodeOf)]);
  const json = buildBenchJson(bench, measured, {
    exit,
    interrupted,
    directory: paths.root,
    verdict,
    program,
    gateFailures: facts.gateFailures,
  });
  await saveBenchResults(paths, json).catch((error: unknown) => late.push(error));
  printErrors(late, parts);
  if (isJson) process.stdout.write(`${JSON.stringify(json)}\n`);
  const last = worstExit([exit, ...late.map(exitCodeOf)]);
  process.stderr.write(
    `\nexit ${last} (${exitCodeName(last)})   seed ${bench.run.seed}   ${paths.root}\n`,
  );
  return last;
}

/** Records too many errors as a failed gate of the run, so that the exit code and every report show it. */
function recordErrorRateFailure(options: BenchReportOptions): RunResultAndVerdict {
  const { bench, outcome, measured, paths, clock } = options;
  const { result, errors } = outcome;
  const { maxErrorRate, knee } = bench;
  const failure = checkErrorRate(measured, { maxErrorRate, isKneeSearch: knee !== undefined });
  // A run without a result has an error of its own.
  if (failure === undefined || result === undefined) return outcome;
  const gated = { ...result, gateFailures: [...result.gateFailures, failure] };
  try {
    using log = new ClusterEventLogWriter(paths.cluster);
    log.append({ time: clock.now(), type: 'gate', ...failure });
  } catch (error) {
    return { ...outcome, result: gated, errors: [...errors, error] };
  }
  return { ...outcome, result: gated };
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
