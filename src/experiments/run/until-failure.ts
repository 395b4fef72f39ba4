import { existsSync, realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import { buildReportJson, exitCodeName } from '../../report/index.ts';
import { classifyRunExit, type SearchRun, tolerateInconclusiveRuns } from '../outcome/run-class.ts';
import { parseIntegerFlag } from '../../plan/flags/flag-values.ts';
import { assessFix, findMeasuredReplay, type RunTerms } from './fix-confirmation.ts';
import {
  INTERRUPT_MESSAGE,
  performRun,
  type PerformRunFunction,
  type RunRequest,
  resolveRunFlags,
} from './run.ts';
import { readOptionalRunRecord } from '../outcome/failure-name.ts';
import {
  decideOutcome,
  errorReason,
  type FailureReason,
  hasExcusedViolations,
  listInterruptFailures,
} from '../outcome/outcome.ts';
import { outcomeText, outcomeMarkdown } from '../outcome/render.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  sendStart,
  nestControl,
} from '../control.ts';
import { publishResult } from '../outcome/publish.ts';
import { demoteHeadings } from '../../report/markdown.ts';
import { describeExitCode } from '../../report/text/exit.ts';
import { hasStall } from '../../report/text/run-details.ts';

const REPEATS_MAX = 100_000;

type RepeatedRun = SearchRun & {
  readonly terms: RunTerms | undefined;
  readonly hasStalled: boolean;
};

export interface RepeatedRunRequest extends RunRequest {
  /** Replaces `performRun` in tests. */
  readonly perform?: PerformRunFunction | undefined;
}

/**
 * `gong run --until-failure N`: repeats a run until it fails, at most N times.
 *
 * @returns the exit code of the failed run. Without one, 0 unless most runs were inconclusive
 * @throws UserError (`usage`)
 */
export async function repeatUntilFailure(
  request: RepeatedRunRequest,
  count: string,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const flags = resolveRunFlags(request);
  const limit = parseIntegerFlag('--until-failure', count, { min: 1, max: REPEATS_MAX });
  if (flags.dryRun === true) return performRun(request, control);
  sendStart(control, INTERRUPT_MESSAGE);
  const replay = await findMeasuredReplay(flags);
  const repeated = pinSchedule(request);
  const runs: RepeatedRun[] = [];
  const problems: FailureReason[] = [];
  let isOver = false;
  try {
    while (!isOver && runs.length < limit && !control.signal.aborted) {
      const run = await performAndSummarize(repeated, nestControl(control));
      runs.push(run);
      isOver = ['failed', 'aborted'].includes(classifyRunExit(run.exit));
      const excuse =
        hasExcusedViolations(run) && run.exit !== EXIT.violation ? ', with excused violations' : '';
      sendNote(
        control,
        `run ${runs.length} of ${limit}: ${describeExitCode(run.exit, run.hasStalled)}${excuse}\n\n`,
      );
    }
  } catch (error) {
    if (runs.length === 0) throw error;
    control.onEvent({ type: 'error', error });
    problems.push(errorReason(error));
  }
  const passed = runs.filter(({ exit }) => exit === EXIT.pass).length;
  const inconclusive = runs.filter(({ exit }) => classifyRunExit(exit) === 'inconclusive').length;
  const isInconclusive = !isOver && 2 * inconclusive > runs.length;
  const decided = decideOutcome(isInconclusive ? runs : tolerateInconclusiveRuns(runs), [
    ...problems,
    ...(runs.at(-1)?.exit === EXIT.thresholdBroken
      ? []
      : listInterruptFailures(interruptExit(control.signal))),
  ]);
  const excused = runs.filter(hasExcusedViolations).length;
  const terms = runs.filter((one) => one.exit === EXIT.pass).map((one) => one.terms);
  const fix =
    replay && decided.exit === EXIT.pass
      ? assessFix(replay, { passed, excused }, terms)
      : undefined;
  const last = await readOptionalRunRecord(runs.at(-1)?.directory ?? undefined);
  const [headline, ...details] = [
    `${passed} of ${plural(runs.length, 'run')} passed`,
    ...(inconclusive > 0 ? [`${inconclusive} inconclusive`] : []),
    ...(isOver
      ? [
          `run ${runs.length} ended with ${decided.exit} (${describeExitCode(decided.exit, runs.at(-1)?.hasStalled === true)})`,
        ]
      : []),
    ...(fix === undefined ? [] : [fix.text]),
  ];
  const lastSummary = last && (await readFile(last.paths.summaryMarkdown, 'utf8').catch(() => ''));
  const { outcome } = await publishResult(control, {
    outcome: decided,
    markdown: (final) =>
      `${outcomeMarkdown(headline, final, details)}\n${demoteHeadings(lastSummary ?? '')}`,
    run: isOver ? last : undefined,
  });
  const { exit } = outcome;
  const repeats = { limit, runs: runs.length, passed, inconclusive };
  const confirmsFix = fix?.isConfirmed === true;
  const { files: _files, missing: _missing, ...run } = { ...(last && buildReportJson(last, [])) };
  const json = { ...run, ...outcome, meaning: exitCodeName(exit), repeats, confirmsFix };
  sendResult(control, json, `${outcomeText(outcome)}${[headline, ...details].join('; ')}\n`);
  return { exit, json };
}

/** Each run moves the link `latest`, which may be part of the schedule's path. */
function pinSchedule(request: RepeatedRunRequest): RepeatedRunRequest {
  const { schedule } = request.options;
  if (schedule?.split('/').includes('latest') !== true || !existsSync(schedule)) return request;
  return { ...request, options: { ...request.options, schedule: realpathSync(schedule) } };
}

async function performAndSummarize(
  request: RepeatedRunRequest,
  control: ExperimentControl,
): Promise<RepeatedRun> {
  const { perform = performRun } = request;
  const flags = resolveRunFlags(request);
  const { exit, directory } = await perform(request, control);
  const record = await readOptionalRunRecord(directory);
  const honorsPromise = flags.allowDocumented === true;
  const summary = record && (await summarizeRun(record, { honorsPromise, exit }));
  const subject = record?.manifest?.target ?? flags.target;
  return {
    subject,
    exit,
    directory,
    why: summary?.why,
    excused: summary?.excused,
    durability: summary?.durability,
    terms: record?.manifest,
    hasStalled: record !== undefined && hasStall(record),
  };
}
