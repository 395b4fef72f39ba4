import { existsSync } from 'node:fs';
import path from 'node:path';
import type { NightlyLog } from './log.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { outcomeText } from '../outcome/render.ts';
import { nightlyJunit } from './junit.ts';
import { PAGE_FILE, RESULT_FILE } from './find-nightly-runs.ts';
import { nightlyMarkdown, renderNightlyPage, renderStoredNightlyPage } from './page.ts';
import type { NightlyResult } from './result.ts';
import { markFinished } from '../outcome/unfinished.ts';
import { type ExperimentControl, type ExperimentResult, sendNote, sendResult } from '../control.ts';

export interface SavedNightlyRun {
  readonly folder: string;
  readonly result: NightlyResult;
}

/** Writes all report files of a nightly run. @throws UserError GONG-E041 */
export async function saveNightlyReports(
  folder: string,
  result: NightlyResult,
  log: NightlyLog,
): Promise<void> {
  const at = (name: string): string => path.join(folder, name);
  await writeJson(at(RESULT_FILE), result);
  // The simulated runs get a separate file, so that they can be compared byte for byte.
  await writeJson(at('simulated.json'), result.simulated ?? []);
  await writeAtomically(at('summary.md'), nightlyMarkdown(result));
  await writeAtomically(at(PAGE_FILE), await renderNightlyPage(result, log, folder));
  await writeAtomically(at('junit.xml'), nightlyJunit(result));
  await markFinished(folder);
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

/** Sends a note, and defuses `##[command]`, which GitHub's runner obeys anywhere. */
export function sendDefusedNote(control: ExperimentControl, text: string): void {
  sendNote(control, text.replaceAll('##[', '## ['));
}

export function sendNightlyResult(
  control: ExperimentControl,
  { folder, result }: SavedNightlyRun,
): ExperimentResult<NightlyResult> {
  const file = path.join(folder, PAGE_FILE);
  if (existsSync(file)) control.onEvent({ type: 'page', file });
  sendResult(control, result, nightlyMarkdown(result));
  sendDefusedNote(control, `\n${outcomeText(result)}exit ${result.exit}   ${folder}\n`);
  return { exit: result.exit, json: result };
}
