import { dirname } from 'node:path';
import type { AnalysisLimits } from '../../analysis/judge/analysis-budget.ts';
import type { Analysis, IsolationAnalysis, ModelAnalysis } from '../../analysis/judge/analysis.ts';
import { CHECK_SCHEMA_VERSION, type CheckJson } from '../../results/check-line.ts';
import type { Manifest } from '../../results/manifest.ts';
import { isVacuouslyValid, toPublishedVerdict } from '../../results/nothing-proved.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationAssessment } from '../../experiments/run/assess-violations.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { ExpectationFile } from '../../experiments/run/expectations.ts';
import { exitCodeOf, failureMessage, formatStack } from '../../lib/failure-message.ts';
import { exitCodeOfVerdict } from '../../results/verdict-exit.ts';
import type * as Explain from './explain.ts';
import { formatNilWarning, formatEmptyHistory, formatPartialRead } from './notes.ts';

export interface PrintFlags {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly explain?: boolean;
  /** Implies `explain`. */
  readonly explainDir?: string;
}

interface CheckedFile {
  /** The path as given on the command line. */
  readonly file: string;
  /** The path of the history file inside `file`. */
  readonly path: string;
  readonly manifest: Manifest | undefined;
  readonly expected: ExpectationFile | undefined;
  /** The limits for classifying violations, which `--expect` requires. */
  readonly limits: AnalysisLimits;
  /** The file name prefix of the explanation. */
  readonly stem: string;
  readonly signal: AbortSignal | undefined;
}

/** Prints a verdict, writes its explanation if requested, and returns the exit code. */
export function printAnalysis(
  analysis: Analysis,
  flags: PrintFlags,
  subject: CheckedFile,
): Promise<ExitCode> {
  const { file, path, manifest } = subject;
  if (analysis.stopped !== undefined)
    process.stderr.write(formatPartialRead(file, analysis.stopped));
  // A user who named a directory or an archive sees which file was checked.
  const isFound = path !== file && manifest === undefined;
  const remarks = [...(isFound ? [`history file: ${path}`] : []), ...analysis.remarks];
  return analysis.type === 'model'
    ? printVerdict({ ...analysis, remarks }, flags, subject)
    : printIsolation({ ...analysis, remarks }, flags, subject);
}

async function printVerdict(
  analysis: ModelAnalysis,
  flags: PrintFlags,
  subject: CheckedFile,
): Promise<ExitCode> {
  const { verdict, interpretation, remarks, elements, reading } = analysis;
  const { file, path, stem, signal } = subject;
  const assessment = await assessAgainstExpectation(verdict, subject);
  const code = exitCodeOfVerdict(verdict, assessment?.expectations);
  if (isVacuouslyValid(verdict)) process.stderr.write(formatEmptyHistory(file, verdict));
  if (flags.json === true) {
    const line: CheckJson = {
      file,
      ...toPublishedVerdict(verdict),
      schema: CHECK_SCHEMA_VERSION,
      remarks,
      ...(interpretation && { interpretation }),
      ...(elements && { elements }),
      ...assessment,
    };
    process.stdout.write(`${JSON.stringify(line)}\n`);
  } else process.stdout.write(await formatVerdict(file, analysis, assessment));
  if (verdict.valid !== false && !verdict.transactions?.anomalies.length) return code;
  const options = { directory: flags.explainDir, history: path, stem, reading };
  return worstExit([
    code,
    await writeExplanation(flags, signal, (its, limit) =>
      its.writeCheckExplanation(file, verdict, { ...options, signal: limit }),
    ),
  ]);
}

async function printIsolation(
  analysis: IsolationAnalysis,
  flags: PrintFlags,
  { file, path, stem, signal }: CheckedFile,
): Promise<ExitCode> {
  const { result, remarks, byModel, elapsedNs } = analysis;
  const { isolationJson } = await import('./isolation-json.ts');
  const line = isolationJson(file, analysis, remarks);
  if (analysis.isBrokenByNil === true) process.stderr.write(formatNilWarning(file));
  if (isVacuouslyValid(line)) process.stderr.write(formatEmptyHistory(file, line));
  if (flags.json === true) {
    const both = {
      ...toPublishedVerdict(line),
      ...(byModel && toPublishedVerdict(byModel.verdict)),
    };
    process.stdout.write(`${JSON.stringify(both)}\n`);
  } else {
    const { isolationText } = await import('../../report/isolation/text.ts');
    const notes = [
      ...remarks,
      ...(analysis.torn ? ['the last event is truncated and was ignored'] : []),
    ];
    process.stdout.write(
      formatForTerminal(`${file}\n${isolationText(result, { elapsedNs, notes })}`, process.stdout),
    );
  }
  const code = exitCodeOfVerdict(line);
  if (result.anomalies.length === 0) return code;
  const options = { directory: flags.explainDir, stem };
  const write = async (
    explain: typeof Explain,
    limit: AbortSignal | undefined,
  ): Promise<string> => {
    // The model check writes the minimal history and timeline; only its Markdown is replaced.
    if (byModel !== undefined) {
      await explain.writeCheckExplanation(file, byModel.verdict, {
        ...options,
        history: path,
        reading: byModel.reading,
        signal: limit,
      });
    }
    return explain.explainIsolation(result, options);
  };
  return worstExit([code, await writeExplanation(flags, signal, write)]);
}

/** Writes the explanation if requested. An error here cannot affect the printed verdict. */
async function writeExplanation(
  flags: PrintFlags,
  signal: AbortSignal | undefined,
  write: (explain: typeof Explain, signal: AbortSignal | undefined) => Promise<string>,
): Promise<ExitCode> {
  if (flags.explain !== true && flags.explainDir === undefined) return EXIT.pass;
  try {
    const { unlessAborted } = await import('../../lib/unless-aborted.ts');
    const explain = await import('./explain.ts');
    // After a signal, the explanation of a violation that was already found gets one more second.
    const limit = signal?.aborted === true ? AbortSignal.timeout(1000) : signal;
    const written = await unlessAborted(write(explain, limit), limit);
    if (written !== undefined) process.stderr.write(`explanation written to ${written}\n`);
    return EXIT.pass;
  } catch (error) {
    process.stderr.write(failureMessage(error));
    if (flags.verbose === true) process.stderr.write(formatStack(error));
    return exitCodeOf(error);
  }
}

async function assessAgainstExpectation(
  verdict: JudgeVerdict,
  subject: CheckedFile,
): Promise<ViolationAssessment | undefined> {
  const { expected, manifest, path, limits } = subject;
  if (expected === undefined || manifest === undefined) return undefined;
  const { assessViolations } = await import('../../experiments/run/assess-violations.ts');
  const { formatUtcDate } = await import('../../experiments/run/expectations.ts');
  const { readDocumentedAnomalies } = await import('../../results/anomalies.ts');
  const { runPaths } = await import('../../results/paths.ts');
  return assessViolations(verdict, {
    paths: { ...runPaths(dirname(path)), history: path },
    run: { ...manifest, today: formatUtcDate(new Date()) },
    documented: readDocumentedAnomalies(manifest),
    expected,
    limits,
  });
}

async function formatVerdict(
  file: string,
  { verdict, remarks: notes, elements }: ModelAnalysis,
  assessment: ViolationAssessment | undefined,
): Promise<string> {
  const { explain } = await import('../../report/text/verdict.ts');
  const known =
    assessment === undefined
      ? ''
      : (await import('../../report/text/anomalies.ts')).describeAnomalies(assessment.anomalies) +
        (await import('../../report/text/result.ts')).describeKnownFailures(
          assessment.expectations,
        );
  const { drawFailure } = await import('../../report/text/timeline.ts');
  // Output that is not a terminal has no width limit, but long lines are hard to read.
  const width = (process.stdout.isTTY ? process.stdout.columns : undefined) ?? 100;
  const text = explain(verdict, {
    draw: (failure) => drawFailure(failure, width - 2),
    notes,
    elements,
  });
  return formatForTerminal(`${file}\n${text}${known}`, process.stdout);
}
