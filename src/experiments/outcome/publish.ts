import path from 'node:path';
import { exitCodeOf, formatErrorForTerminal } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { RESULT_FILES, RESULT_PAGES } from '../../results/paths.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import { appendJobSummary, sendAnnotations } from './ci.ts';
import { addFailureReasons, type OverallOutcome } from './outcome.ts';
import { markFinished } from './unfinished.ts';
import type { RunResults } from '../../report/record.ts';

export interface ResultReports {
  readonly json: object;
  readonly markdown: string;
  /** Called after the JSON is written, so that a page that cannot be rendered loses no data. */
  readonly page: () => Promise<string>;
  /** The contents of further files by name, such as `junit.xml`. */
  readonly others?: Readonly<Record<string, string>>;
}

/**
 * Writes the files of a result other than a run, and marks it as finished.
 *
 * @returns the path of the page
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function saveResult(
  directory: string,
  kind: keyof typeof RESULT_FILES,
  { json, markdown, page, others = {} }: ResultReports,
): Promise<string> {
  const at = (name: string): string => path.join(directory, name);
  await writeJson(at(RESULT_FILES[kind].json), json);
  await writeAtomically(at(RESULT_FILES[kind].markdown), markdown);
  await writeAtomically(at(RESULT_PAGES[kind]), await page());
  for (const [name, text] of Object.entries(others)) await writeAtomically(at(name), text);
  await markFinished(directory);
  return at(RESULT_PAGES[kind]);
}

type Step = () => void | Promise<void>;

export interface Publication<Outcome extends OverallOutcome> {
  readonly outcome: Outcome;
  /** Returns the job summary. */
  readonly markdown: (outcome: Outcome) => string;
  /** The run that decides the outcome, whose checks replace the reasons in the annotations. */
  readonly run?: RunResults | undefined;
  /** Calls `saveResult`. Absent if the command keeps no reports. */
  readonly save?: ((outcome: Outcome) => Promise<string>) | undefined;
  /** True if a failure to write the reports or the job summary only warns. */
  readonly isSavingOptional?: boolean;
  /** Writes that come first, such as a file that an option names. Their failures always count. */
  readonly before?: readonly Step[];
  /** Called last, and only if nothing has failed. */
  readonly commit?: Step;
}

export interface PublishedResult<Outcome> {
  /** Includes a reason for each failed write. */
  readonly outcome: Outcome;
  /** The path of the page; undefined if the reports were not saved. */
  readonly page: string | undefined;
}

/**
 * Ends a command whose result is not a single run: saves its reports, and reports it to CI. A write
 * that fails, for example on a full disk, neither stops the others nor masks a violation.
 */
export async function publishResult<Outcome extends OverallOutcome>(
  control: ExperimentControl,
  publication: Publication<Outcome>,
): Promise<PublishedResult<Outcome>> {
  const { markdown, save, isSavingOptional = false, before = [], commit } = publication;
  let { outcome } = publication;
  using _wait = control.showWait?.('writing the reports');
  const fail = (error: unknown): undefined => {
    control.onEvent({ type: 'error', error });
    const text = `the results could not be saved: ${errorMessage(error)}`;
    outcome = addFailureReasons(outcome, [{ exit: exitCodeOf(error), subject: null, text }]);
  };
  const warnOrFail =
    (name: string) =>
    (error: unknown): undefined => {
      if (!isSavingOptional) return fail(error);
      sendNote(control, `warning: ${name} was not written\n${formatErrorForTerminal(error)}`);
      return undefined;
    };
  for (const step of before) await Promise.try(step).catch(fail);
  const saved = outcome;
  let page = await save?.(saved).catch(warnOrFail('the page'));
  await appendJobSummary(control, () => markdown(outcome)).catch(warnOrFail('the job summary'));
  if (commit !== undefined && outcome === publication.outcome)
    await Promise.try(commit).catch(fail);
  // Files that were already written must not report a pass. The errors above say why this may fail.
  if (outcome !== saved) page = await save?.(outcome).catch(() => undefined);
  if (page !== undefined) control.onEvent({ type: 'page', file: page });
  sendAnnotations(control, outcome, publication.run);
  return { outcome, page };
}
