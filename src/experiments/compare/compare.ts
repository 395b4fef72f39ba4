import { randomInt } from 'node:crypto';
import { access, constants, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ComparisonResult } from './result.ts';
import { quoted } from '../../report/index.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import { createComparisonDir } from '../../results/run-dir.ts';
import { writeWhole } from '../../results/whole-file.ts';
import { coloured } from '../../report/text/coloured.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { durationFlag } from '../run/flag-values.ts';
import { interruption, type Reason, type SetOutcome } from '../outcome/outcome.ts';
import { publish } from '../outcome/publish.ts';
import type { RunFlags } from '../run/options.ts';
import { appendToJobSummary } from '../run/save.ts';
import { type PerformRun, runVerb } from '../run/run.ts';
import { locateProgram } from '../run/tested-program.ts';
import { onSignals } from '../../lib/processes/signals.ts';
import { comparisonDocument } from './document.ts';
import { ComparisonView, ON_SIGNAL } from './live.ts';
import { decideComparison } from './outcome.ts';
import type { KeptRuns } from './baseline-file.ts';
import { comparePairsOfRuns, type PairsParts } from './pairs.ts';
import { type ComparisonPlan, planComparison, type PlanParts } from './plan.ts';
import { precisionFlag } from './precision-flag.ts';
import { saveComparison } from './save.ts';
import { comparisonMarkdown, comparisonText, describeComparisonPlan } from './text.ts';

/** The parsed options of `gong compare`, including those inherited from `gong run`. */
export interface CompareFlags extends Omit<RunFlags, 'duration' | 'rate'> {
  readonly variant: readonly string[];
  readonly metric?: string;
  readonly precision: string;
  readonly maxTime: string;
  readonly duration?: string;
  readonly rate?: string;
  readonly markdown?: string;
  readonly force?: boolean;
  readonly baseline?: string;
  readonly updateBaseline?: boolean;
}

/** What the command line asks for. */
export interface CompareRequest extends PlanParts {
  readonly directories: readonly string[];
  /** Without `gong`. */
  readonly argv: readonly string[];
  /** Performs one run; `runVerb` by default. */
  readonly perform?: PerformRun | undefined;
}

/**
 * Implements `gong compare`: alternates runs of two variants until the result is conclusive, or
 * compares stored runs.
 *
 * @returns 4 if the second variant is worse, 2 if inconclusive, or a more severe code of a run
 */
export async function compareVerb(request: CompareRequest): Promise<ExitCode> {
  const { flags, directories } = request;
  const precision = precisionFlag(flags.precision);
  const { baseline, markdown } = flags;
  if (flags.updateBaseline === true && baseline === undefined) {
    throw usageError({
      code: 'GONG-E600',
      what: '--update-baseline requires --baseline',
      why: '--update-baseline records runs in the file that --baseline names',
      fix: 'for example gong compare --baseline baseline.json --update-baseline',
    });
  }
  if (markdown !== undefined && flags.dryRun !== true) await prepareOutput('--markdown', markdown);
  if (directories.length > 0) {
    const { compareDirectories } = await import('./directories.ts');
    const result = await compareDirectories({ directories, flags, precision });
    const outcome = decideComparison(result, []);
    return publish(outcome, [() => printComparison(result, { flags, directory: null, outcome })]);
  }
  const maxTime = { text: flags.maxTime, ns: durationFlag('--max-time', flags.maxTime) };
  const view = new ComparisonView(process.stderr, flags);
  if (baseline === undefined) {
    const plan = await planComparison(request);
    view.say(describeComparisonPlan(plan, flags));
    if (flags.dryRun === true) return EXIT.pass;
    for (const { config } of plan.variants) locateProgram(config);
    return compareLive({ request, plan, precision, maxTime, view, problems: [] });
  }
  const { planWithBaseline, recordBaseline } = await import('./baseline.ts');
  const { plan, kept, problems } = await planWithBaseline(baseline, request);
  view.say(describeComparisonPlan(plan, flags));
  if (flags.dryRun === true) {
    for (const { text } of problems) view.say(`warning: ${text}\n`);
    return EXIT.pass;
  }
  if (kept !== undefined) {
    return compareLive({ request, plan, precision, maxTime, view, kept, problems });
  }
  await prepareOutput('--baseline', baseline);
  return recordBaseline({ file: baseline, request, plan, maxTime, view });
}

async function compareLive(parts: {
  readonly request: CompareRequest;
  readonly plan: ComparisonPlan;
  readonly precision: number;
  readonly maxTime: PairsParts['maxTime'];
  readonly view: ComparisonView;
  readonly kept?: KeptRuns;
  readonly problems: readonly Reason[];
}): Promise<ExitCode> {
  const { request, plan, precision, maxTime, view, kept, problems } = parts;
  const { flags, argv, readRunWords, perform = runVerb } = request;
  using signals = onSignals(ON_SIGNAL, (text) => view.say(text));
  const seed = kept?.seed ?? flags.seed ?? String(randomInt(1_000_000_000));
  const { resultsDir } = flags;
  const [base, other] = plan.variants;
  const { root, folders } = await createComparisonDir({ resultsDir, seed, startedAt: new Date() }, [
    base.name,
    other.name,
  ]);
  const shared = { plan, readRunWords, perform, seed, precision, maxTime, folders, signals, view };
  const result = await comparePairsOfRuns(
    kept === undefined ? shared : { ...shared, kept: kept.runs },
  );
  const outcome = decideComparison(result, [...problems, ...interruption(signals.exit)]);
  const document = comparisonDocument(result, { directory: root, outcome });
  const command = ['npx', 'gong', ...argv].map(quoted).join(' ');
  return await publish(outcome, [
    () => saveComparison(root, result, { document, command }),
    () => printComparison(result, { flags, directory: root, outcome }),
    () => appendToJobSummary(join(root, 'comparison.md')),
    () => view.say(`runs and reports (comparison.html, comparison.md, junit.xml, runs.csv): ${root}\n`),
  ]);
}

async function printComparison(
  result: ComparisonResult,
  options: {
    readonly flags: CompareFlags;
    readonly directory: string | null;
    readonly outcome: SetOutcome;
  },
): Promise<void> {
  const { flags, outcome } = options;
  process.stdout.write(
    flags.json === true
      ? `${JSON.stringify(comparisonDocument(result, options))}\n`
      : coloured(comparisonText(result, outcome), process.stdout),
  );
  if (flags.markdown !== undefined) {
    await writeWhole(flags.markdown, comparisonMarkdown(result, outcome, undefined));
  }
}

/**
 * Creates the directory of an output file, so that a bad path fails (GONG-E601) before the runs.
 */
async function prepareOutput(flag: string, file: string): Promise<void> {
  try {
    await makeDirectories(dirname(file));
    await access(dirname(file), constants.W_OK);
    const existing = await stat(file).catch(() => undefined);
    if (existing?.isDirectory() === true) throw new Error('the path is a directory');
  } catch (cause) {
    throw usageError({
      code: 'GONG-E601',
      what: `cannot write ${flag} ${file}`,
      why: cause instanceof Error ? cause.message : String(cause),
      fix: 'choose a file in a writable directory',
    });
  }
}
