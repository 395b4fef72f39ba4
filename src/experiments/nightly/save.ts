import { existsSync } from 'node:fs';
import path from 'node:path';
import type { NightlyLog } from './log.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { outcomeText } from '../outcome/render.ts';
import { nightlyJunit } from './junit.ts';
import { PAGE_FILE } from './find-nightly-runs.ts';
import { nightlyMarkdown, renderNightlyPage, renderStoredNightlyPage } from './page.ts';
import type { NightlyResult } from './result.ts';
import { type ExperimentControl, type ExperimentResult, sendNote, sendResult } from '../control.ts';
import { publishResult, saveResult, type Publication } from '../outcome/publish.ts';

export interface SavedNightlyRun {
  readonly folder: string;
  readonly result: NightlyResult;
}

/** Writes all report files of a nightly run. @throws UserError GONG-E041 */
export function saveNightlyReports(
  folder: string,
  result: NightlyResult,
  log: NightlyLog,
): Promise<string> {
  return saveResult(folder, 'nightly', {
    json: result,
    markdown: nightlyMarkdown(result),
    page: () => renderNightlyPage(result, log, folder),
    others: {
      // The simulated runs get a separate file, so that they can be compared byte for byte.
      'simulated.json': `${JSON.stringify(result.simulated ?? [], undefined, 2)}\n`,
      'junit.xml': nightlyJunit(result),
    },
  });
}

/** Saves a nightly run, and reports it to CI. A failed write becomes a reason in the result. */
export async function publishNightlyRun(
  control: ExperimentControl,
  { folder, result }: SavedNightlyRun,
  log: NightlyLog,
  steps: Pick<Publication<NightlyResult>, 'before' | 'commit'> = {},
): Promise<SavedNightlyRun> {
  const { outcome } = await publishResult(control, {
    outcome: result,
    markdown: nightlyMarkdown,
    save: (final) => saveNightlyReports(folder, final, log),
    ...steps,
  });
  return { folder, result: outcome };
}

/** Rewrites the remaining pages of a suite, which may link to results that were just deleted. */
export async function refreshNightlyPages(
  nights: string,
  suite: string,
  log: NightlyLog,
): Promise<void> {
  const names = new Set(log.marks.flatMap((mark) => (mark.suite === suite ? [mark.night] : [])));
  for (const name of names) {
    const page = path.join(nights, name, PAGE_FILE);
    if (!existsSync(page)) continue;
    // A corrupt earlier result keeps its page, and must not fail this nightly run.
    const text = await renderStoredNightlyPage(path.dirname(page), log).catch(() => undefined);
    if (text !== undefined) await writeAtomically(page, text);
  }
}

export function sendNightlyResult(
  control: ExperimentControl,
  { folder, result }: SavedNightlyRun,
): ExperimentResult<NightlyResult> {
  sendResult(control, result, nightlyMarkdown(result));
  sendNote(control, `\n${outcomeText(result)}exit ${result.exit}   ${folder}\n`);
  return { exit: result.exit, json: result };
}
