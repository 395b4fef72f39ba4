/** Reports a command to GitHub Actions. Only the outermost experiment does so, and only once. */
import { appendFile } from 'node:fs/promises';
import { EXIT } from '../../lib/exit-codes.ts';
import { githubAnnotations } from '../../report/annotations.ts';
import type { RunResults } from '../../report/record.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import type { ExperimentControl } from '../control.ts';
import { decideOutcome, errorReason, type OverallOutcome } from './outcome.ts';
import { outcomeAnnotations, outcomeMarkdown } from './render.ts';

/** @throws UserError (`infrastructure`, GONG-E041) */
export async function appendJobSummary(
  control: ExperimentControl,
  markdown: () => string | Promise<string>,
): Promise<void> {
  const file = process.env['GITHUB_STEP_SUMMARY'] ?? '';
  if (file === '' || control.isNested === true) return;
  const text = await markdown();
  try {
    await appendFile(file, text);
  } catch (cause) {
    throw makeFileWriteError(
      file,
      cause,
      'set GITHUB_STEP_SUMMARY to a writable file, or unset it',
    );
  }
}

/**
 * Sends at least one error if the command fails, and none if it passes.
 *
 * @param outcome - the final outcome, which includes the errors in saving the reports
 * @param run - the run that decides the outcome. Its checks explain a failure in more detail
 */
export function sendAnnotations(
  control: ExperimentControl,
  outcome: OverallOutcome,
  run?: RunResults,
): void {
  if (process.env['GITHUB_ACTIONS'] !== 'true' || control.isNested === true) return;
  const ending = { isPassed: outcome.exit === EXIT.pass, annotations: outcomeAnnotations(outcome) };
  control.onEvent({ type: 'annotations', text: githubAnnotations(run, ending).join('') });
}

/** Reports an error that ended a command before it had a result. */
export async function reportFatalError(control: ExperimentControl, error: unknown): Promise<void> {
  const { why } = toRunError(error);
  const reason = errorReason(error);
  const outcome = decideOutcome([], [{ ...reason, text: `${reason.text}: ${why}` }]);
  // The caller prints the first error, which matters more.
  await appendJobSummary(control, () => outcomeMarkdown('no result', outcome)).catch(() => {});
  sendAnnotations(control, outcome);
}
