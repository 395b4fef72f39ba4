import { dirname, join } from 'node:path';
import type { AnalysisLimits } from '../../analysis/judge/analysis-budget.ts';
import type {
  HistoryAnalysisResult,
  IsolationAnalysisResult,
  ModelVerdictResult,
} from '../../analysis/judge/analysis.ts';
import { CHECK_SCHEMA_VERSION, type CheckCommandJsonLine } from '../../results/check-line.ts';
import type { Manifest } from '../../results/manifest.ts';
import { isVacuouslyValid, markVacuousVerdictUnknown } from '../../results/nothing-proved.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { AssessedVerdict, ViolationAssessment } from '../../analysis/checks/diagnose.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { KnownViolationsFile } from '../../plan/expectations.ts';
import { exitCodeOf, formatErrorForTerminal, formatStack } from '../../lib/failure-message.ts';
import { exitCodeOfVerdict } from '../../results/verdict-exit.ts';
import { formatNilReadWarning, formatEmptyHistoryError, formatPartialReadError } from './notes.ts';
import type { IsolationResult } from '../../../checker/index.ts';
import { formatFieldUsage, toFieldsJson } from '../../experiments/history/field-usage.ts';
import { printJson, waitOnStderr } from '../output.ts';
import { listIsolationViolations } from '../../results/run-isolation.ts';

export interface PrintFlags {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly explain?: boolean;
  /** Implies `explain`. */
  readonly explainDir?: string;
}

interface CheckedFileContext {
  /** The path as given on the command line. */
  readonly file: string;
  /** The path of the history file inside `file`. */
  readonly path: string;
  readonly manifest: Manifest | undefined;
  readonly expected: KnownViolationsFile | undefined;
  /** The limits for classifying violations (`--expect`), and the signal of an interruption. */
  readonly limits: AnalysisLimits & { readonly model?: string | undefined };
  /** The file name prefix of the explanation. */
  readonly stem: string;
}

/** Prints a verdict, writes its explanation if requested, and returns the exit code. */
export function printAnalysis(
  analysis: HistoryAnalysisResult,
  flags: PrintFlags,
  subject: CheckedFileContext,
): Promise<ExitCode> {
  const { file, path, manifest } = subject;
  if (analysis.stopped !== undefined)
    process.stderr.write(formatPartialReadError(file, analysis.stopped));
  if (flags.verbose === true) process.stderr.write(formatFieldUsage(file, analysis.fields));
  // A user who named a directory or an archive sees which file was checked.
  const isFound = path !== file && manifest === undefined;
  const remarks = [...(isFound ? [`history file: ${path}`] : []), ...analysis.remarks];
  return analysis.type === 'model'
    ? printVerdict({ ...analysis, remarks }, flags, subject)
    : printIsolationVerdict({ ...analysis, remarks }, flags, subject);
}

async function printVerdict(
  checked: ModelVerdictResult,
  flags: PrintFlags,
  subject: CheckedFileContext,
): Promise<ExitCode> {
  const { verdict = checked.verdict, assessment } =
    (await waitOnStderr(
      'classifying the violations',
      flags,
      applyKnownFailures(checked.verdict, subject),
    )) ?? {};
  const analysis = { ...checked, verdict };
  const { interpretation, remarks, elements } = analysis;
  const { file } = subject;
  const code = exitCodeOfVerdict(verdict, assessment?.expectations, assessment?.losses);
  if (isVacuouslyValid(verdict)) process.stderr.write(formatEmptyHistoryError(file, verdict));
  if (flags.json === true) {
    const line: CheckCommandJsonLine = {
      file,
      ...markVacuousVerdictUnknown(verdict),
      schema: CHECK_SCHEMA_VERSION,
      remarks,
      // The views take long to load, and a valid history needs none.
      violations: verdict.valid ? [] : (await importViews()).viewVerdict(verdict).listViolations(),
      ...toFieldsJson(analysis.fields),
      ...(interpretation && { interpretation }),
      ...(elements && { elements }),
      ...assessment,
    };
    printJson(line);
  } else process.stdout.write(await formatVerdict(file, analysis, assessment));
  if (!wantsExplanation(flags)) return code;
  return worstExit([code, await writeExplanation(flags, subject, analysis)]);
}

async function printIsolationVerdict(
  analysis: IsolationAnalysisResult,
  flags: PrintFlags,
  subject: CheckedFileContext,
): Promise<ExitCode> {
  const { file } = subject;
  const { result, remarks, byModel, readNs, elapsedNs } = analysis;
  const { isolationJson } = await import('./isolation-json.ts');
  const line = isolationJson(file, analysis, remarks);
  if (analysis.isBrokenByNil === true) process.stderr.write(formatNilReadWarning(file));
  if (isVacuouslyValid(line)) process.stderr.write(formatEmptyHistoryError(file, line));
  if (flags.json === true) {
    const both = {
      ...markVacuousVerdictUnknown(line),
      ...(byModel && markVacuousVerdictUnknown(byModel.verdict)),
    };
    printJson({ ...both, violations: listIsolationViolations(result) });
  } else {
    const { formatIsolationResult } = await import('../../report/isolation/text.ts');
    const notes = analysis.torn
      ? [...remarks, 'the last event is truncated and was ignored']
      : remarks;
    process.stdout.write(
      formatForTerminal(
        `${file}\n${formatIsolationResult(result, { readNs, elapsedNs, notes })}`,
        process.stdout,
      ),
    );
  }
  const code = exitCodeOfVerdict(line);
  if (!wantsExplanation(flags) || result.anomalies.length === 0) return code;
  return worstExit([code, await writeExplanation(flags, subject, byModel, result)]);
}

const importViews = () => import('../../report/verdicts/index.ts');

export function wantsExplanation({ explain, explainDir }: PrintFlags): boolean {
  return explain === true || explainDir !== undefined;
}

/** Writes the explanation. An error here cannot affect the printed verdict. */
async function writeExplanation(
  flags: PrintFlags,
  { file, path, stem, manifest, limits: { signal } }: CheckedFileContext,
  byModel: Pick<ModelVerdictResult, 'verdict' | 'reading' | 'orders'> | undefined,
  isolation?: IsolationResult,
): Promise<ExitCode> {
  try {
    const { unlessAborted } = await import('../../lib/unless-aborted.ts');
    const explain = await import('./explain.ts');
    // After a signal, the explanation of a violation that was already found gets one more second.
    const limit = signal?.aborted === true ? AbortSignal.timeout(1000) : signal;
    const options = { directory: flags.explainDir, stem };
    const ofModel = { ...options, history: path, reading: byModel?.reading, signal: limit };
    const write = async (): Promise<string | undefined> => {
      const markdown =
        byModel && (await explain.writeCheckExplanation(file, byModel.verdict, ofModel));
      // The model check writes the minimal history and timeline; only its Markdown is replaced.
      const text =
        isolation === undefined
          ? markdown
          : await explain.writeIsolationExplanation(isolation, options);
      if (byModel === undefined) return text;
      const history = { name: file, plantedBug: manifest?.plantedBug, orders: byModel.orders };
      const beside = text ?? join(options.directory ?? '.', `${stem}.md`);
      const page = await explain.writeCheckPage(beside, byModel.verdict, history);
      return [text, page].filter(Boolean).join(' and ') || undefined;
    };
    const written = await waitOnStderr(
      'writing the explanation',
      flags,
      unlessAborted(write(), limit),
    );
    if (written !== undefined) process.stderr.write(`explanation written to ${written}\n`);
    return EXIT.pass;
  } catch (error) {
    process.stderr.write(formatErrorForTerminal(error));
    if (flags.verbose === true) process.stderr.write(formatStack(error));
    return exitCodeOf(error);
  }
}

async function applyKnownFailures(
  verdict: JudgeVerdict,
  { expected, manifest, path, limits }: CheckedFileContext,
): Promise<AssessedVerdict<JudgeVerdict> | undefined> {
  if (expected === undefined || manifest === undefined) return undefined;
  const { assessViolations } = await import('../../analysis/checks/diagnose.ts');
  const { excuseKnownViolations, formatUtcDate } = await import('../../plan/expectations.ts');
  const { readDocumentedAnomalies } = await import('../../results/anomalies.ts');
  const { runPaths } = await import('../../results/paths.ts');
  const run = { ...manifest, today: formatUtcDate(new Date()) };
  return assessViolations(
    { ...runPaths(dirname(path)), history: path },
    verdict,
    readDocumentedAnomalies(manifest),
    (found) => excuseKnownViolations(expected, run, verdict, found),
    limits,
  );
}

async function formatVerdict(
  file: string,
  { verdict, remarks: notes, elements }: ModelVerdictResult,
  assessment: ViolationAssessment | undefined,
): Promise<string> {
  const { explainVerdict } = await importViews();
  const known =
    assessment === undefined
      ? ''
      : (await import('../../report/text/anomalies.ts')).describeAnomalies(
          assessment,
          assessment.expectations?.excuses === true,
        ) +
        (await import('../../report/text/result.ts')).describeKnownFailures(
          assessment.expectations,
        );
  const { drawCounterexample } = await import('../../report/text/timeline.ts');
  // Output that is not a terminal has no width limit, but long lines are hard to read.
  const width = (process.stdout.isTTY ? process.stdout.columns : undefined) ?? 100;
  const text = explainVerdict(verdict, {
    draw: (failure) => drawCounterexample(failure, width - 2),
    notes,
    elements,
  });
  return formatForTerminal(`${file}\n${text}${known}`, process.stdout);
}
