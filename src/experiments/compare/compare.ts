import { access, constants, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  type ComparisonResult,
  describeAnswer,
  describeErrorRegression,
  findDisqualifiedWinner,
} from './result.ts';
import { runsOfVariant } from './comparison-report.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import { createComparisonDir, createStoredComparisonDir } from '../../results/run-dir.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { refuseDataLossInSeries } from '../guards/data-loss.ts';
import { sendRemainingKeys, sendSeriesWrites } from '../guards/footprint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseDurationFlag, parsePercentage } from '../../plan/flags/flag-values.ts';
import {
  decideOutcome,
  type FailureReason,
  listInterruptFailures,
  type OverallOutcome,
} from '../outcome/outcome.ts';
import { locateProgram } from '../run/tested-program.ts';
import { buildComparisonDocument } from './document.ts';
import {
  formatComparisonMarkdown,
  formatComparisonText,
  describeComparisonPlan,
  formatComparisonSummary,
} from './text.ts';
import { runPairsUntilConclusive, type ComparisonOptions } from './pairs.ts';
import { planComparison, type CompareFlags } from './plan.ts';
import { listVariantWarnings, SeriesRunner, type SeriesCommandLine } from './series.ts';
import { renderComparisonPage } from './page.ts';
import { formatRunsCsv } from './runs-csv.ts';
import { planWithBaseline, recordBaseline } from './baseline.ts';
import { compareDirectories } from './directories.ts';
import { errorMessage, shellQuote } from '../../lib/text.ts';
import { classifyComparison } from './answer.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  wrapped,
  waitFor,
} from '../control.ts';
import { randomSeed } from '../../plan/inputs.ts';
import { outcomeJunit } from '../outcome/render.ts';
import {
  publishResult,
  saveResult,
  type Publication,
  type ResultReports,
} from '../outcome/publish.ts';

/**
 * Implements `gong compare`: measures pairs of runs of two variants until the result is conclusive, or
 * compares stored runs.
 *
 * @returns 4 if the second variant is worse, 2 if inconclusive, or a more severe code of a run
 */
export async function runCompareCommand(
  directories: readonly string[],
  request: SeriesCommandLine<CompareFlags>,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const { flags } = request;
  const precision = parsePrecision(flags.precision);
  const { baseline, markdown } = flags;
  if (flags.updateBaseline === true && baseline === undefined) {
    throw usageError({
      code: 'GONG-E600',
      what: '--update-baseline requires --baseline',
      why: '--update-baseline records runs in the file that --baseline names',
      fix: 'for example gong compare --baseline baseline.json --update-baseline',
    });
  }
  if (markdown !== undefined && flags.dryRun !== true)
    await createOutputDirectory('--markdown', markdown);
  if (directories.length > 0)
    return reportStoredRuns(
      await waitFor(
        control,
        'reading the stored results',
        compareDirectories(directories, flags, precision, control),
      ),
      flags,
      control,
    );
  const maxTime = { text: flags.maxTime, ns: parseDurationFlag('--max-time', flags.maxTime) };
  const { plan, baselineRuns, problems } =
    baseline === undefined
      ? {
          plan: await waitFor(control, 'loading the variants', planComparison(request)),
          baselineRuns: undefined,
          problems: [],
        }
      : await waitFor(
          control,
          'loading the baseline',
          planWithBaseline(baseline, request, control),
        );
  const configs = plan.variants.map(({ config }) => config);
  sendNote(control, describeComparisonPlan(plan, flags));
  sendSeriesWrites(control, configs);
  for (const warning of [...(plan.warnings ?? []), ...listVariantWarnings(plan.variants)])
    sendNote(control, `warning: ${warning}\n`);
  if (flags.dryRun === true) {
    for (const { text } of problems) sendNote(control, `warning: ${text}\n`);
    return { exit: EXIT.pass };
  }
  const isRecording = baseline !== undefined && baselineRuns === undefined;
  if (baseline === undefined) for (const { config } of plan.variants) locateProgram(config);
  if (isRecording) await createOutputDirectory('--baseline', baseline);
  await waitFor(
    control,
    'inspecting the running clusters',
    refuseDataLossInSeries(configs, control.signal),
  );
  const series = new SeriesRunner(request, control, plan.metrics);
  const options = { plan, precision, maxTime, baseline: baselineRuns };
  return isRecording
    ? recordBaseline(series, options, { file: baseline, flags })
    : runComparison(series, { ...options, problems }, request);
}

async function runComparison(
  series: SeriesRunner,
  options: ComparisonOptions & { readonly problems: readonly FailureReason[] },
  { flags, argv }: SeriesCommandLine<CompareFlags>,
): Promise<ExperimentResult> {
  const { control } = series;
  const { plan, baseline, problems } = options;
  const seed = baseline?.seed ?? flags.seed ?? randomSeed();
  const location = { resultsDir: flags.resultsDir, seed, startedAt: new Date() };
  const [base, other] = plan.variants;
  const { root, folders } = await createComparisonDir(location, [base.name, other.name]);
  const result = {
    ...(await runPairsUntilConclusive(series, options, { seed, root, folders })),
    warnings: listVariantWarnings(plan.variants),
    seed,
  };
  const outcome = decideComparisonOutcome(result, [
    ...problems,
    ...listInterruptFailures(interruptExit(control.signal)),
  ]);
  const command = ['npx', 'gong', ...argv].map(shellQuote).join(' ');
  const startedAt = result.runs.at(-1)?.startedAt ?? undefined;
  const published = await publishResult(control, {
    ...prepareComparison(result, outcome, flags, command),
    save: (final) =>
      saveComparison(root, result, final, command, {
        'runs.csv': formatRunsCsv(result.names, plan.metrics, result.runs),
        'junit.xml': outcomeJunit(final, { command: 'compare', startedAt }),
      }),
  });
  const sent = sendComparison(control, result, published.outcome, root);
  sendRemainingKeys(control, [base.config, other.config], root);
  const files = 'comparison.html, comparison.md, junit.xml, runs.csv';
  sendNote(control, `runs and reports (${files}): ${root}\n`);
  return sent;
}

/** The comparison only reads its inputs, so a read-only results directory costs only the page. */
async function reportStoredRuns(
  result: ComparisonResult,
  flags: CompareFlags,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const save = async (outcome: OverallOutcome): Promise<string> =>
    saveComparison(await createStoredComparisonDir(flags.resultsDir, new Date()), result, outcome);
  const { outcome, page } = await publishResult(control, {
    ...prepareComparison(result, decideComparisonOutcome(result, []), flags),
    save: flags.dryRun === true ? undefined : save,
    isSavingOptional: true,
  });
  const sent = sendComparison(control, result, outcome, page === undefined ? null : dirname(page));
  if (page !== undefined) sendNote(control, `page: ${page}\n`);
  return sent;
}

function prepareComparison(
  result: ComparisonResult,
  outcome: OverallOutcome,
  { markdown: file }: CompareFlags,
  command?: string,
): Publication<OverallOutcome> {
  const writeMarkdown = async (): Promise<void> => {
    if (file !== undefined)
      await writeAtomically(file, formatComparisonMarkdown(result, outcome, undefined));
  };
  return {
    outcome,
    markdown: (final) => formatComparisonSummary(result, final, command),
    before: [writeMarkdown],
  };
}

function saveComparison(
  directory: string,
  result: ComparisonResult,
  outcome: OverallOutcome,
  command?: string,
  others: ResultReports['others'] = {},
): Promise<string> {
  const json = buildComparisonDocument(result, { directory, outcome });
  return saveResult(directory, 'comparison', {
    json,
    markdown: formatComparisonSummary(result, outcome, command),
    page: () => renderComparisonPage(json, directory),
    others,
  });
}

function sendComparison(
  control: ExperimentControl,
  result: ComparisonResult,
  outcome: OverallOutcome,
  directory: string | null,
): ExperimentResult {
  const json = buildComparisonDocument(result, { directory, outcome });
  sendResult(control, json, wrapped(formatComparisonText(result, json)));
  return { exit: outcome.exit, json };
}

/** Creates the directory of an output file, so that a bad path fails before the runs. */
async function createOutputDirectory(flag: string, file: string): Promise<void> {
  try {
    await makeDirectories(dirname(file));
    await access(dirname(file), constants.W_OK);
    const existing = await stat(file).catch(() => undefined);
    if (existing?.isDirectory() === true) throw new Error('the path is a directory');
  } catch (cause) {
    throw usageError({
      code: 'GONG-E601',
      what: `cannot write ${flag} ${file}`,
      why: errorMessage(cause),
      fix: 'choose a file in a writable directory',
    });
  }
}

function parsePrecision(text: string): number {
  const share = parsePercentage(text);
  if (share >= 0.005 && share <= 0.5) return share;
  throw usageError({
    code: 'GONG-E345',
    what: `--precision ${text} is not a percentage from 0.5% to 50%`,
    why: 'the precision is the smallest relative difference that the comparison must detect',
    fix: 'for example --precision 5%',
  });
}

/**
 * Decides the exit code of a comparison: 4 if the second variant is worse or fails more often, 2 if
 * the result is inconclusive, or a more severe exit code of a run.
 *
 * @param problems - additional reasons to fail, such as an interruption
 */
export function decideComparisonOutcome(
  result: ComparisonResult,
  problems: readonly FailureReason[],
): OverallOutcome {
  const { runs, names, confirmation } = result;
  return decideOutcome(
    [...runs, ...(confirmation?.runs ?? [])].map((run) => ({
      ...run,
      subject: names[run.variant] ?? '',
    })),
    [...problems, ...comparisonFailureReasons(result)],
  );
}

function comparisonFailureReasons(result: ComparisonResult): readonly FailureReason[] {
  const { report, names } = result;
  const answer = classifyComparison(report.primary);
  const text = describeAnswer(result);
  const regression = (why: string) => ({ exit: EXIT.regression, subject: names[1], text: why });
  const errors = describeErrorRegression(result);
  // A higher error rate decides the comparison, whatever the metric shows.
  if (errors !== undefined) return [errors, ...(answer === 'worse' ? [text] : [])].map(regression);
  if (answer === 'cannot tell') return [{ exit: EXIT.unknown, subject: null, text }];
  const veto = findDisqualifiedWinner(result, report.primary);
  if (veto === undefined) return answer === 'worse' ? [regression(text)] : [];
  // A failed run of the second variant has its own exit code.
  if (answer === 'better' && runsOfVariant(result.runs, 1).some(({ exit }) => exit !== 0))
    return [];
  // A variant may be faster only because of the defect that disqualifies it.
  const doubt = `the ${report.primary.metric.title} of this variant is not a valid reference: ${veto.why}`;
  return [{ exit: EXIT.unknown, subject: names[veto.variant], text: doubt }];
}
