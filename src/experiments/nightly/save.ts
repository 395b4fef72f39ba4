import { rememberPage } from '../../report/open-page.ts';
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { NightlyLog } from './log.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { outcomeText } from '../outcome/render.ts';
import { nightlyJunit } from './junit.ts';
import { PAGE_FILE, RESULT_FILE } from './find-nightly-runs.ts';
import { renderNightlyPage, renderStoredNightlyPage } from './page.ts';
import type { NightlyResult } from './result.ts';
import { nightlyMarkdown } from './text.ts';
import { markFinished } from '../outcome/unfinished.ts';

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
  rememberPage(at(PAGE_FILE));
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

/** Writes to stderr, and defuses `##[command]`, which GitHub's runner obeys anywhere. */
export function printProgress(text: string): void {
  process.stderr.write(text.replaceAll('##[', '## ['));
}

export function printNightlyResult(
  folder: string,
  result: NightlyResult,
  isJson: boolean,
): ExitCode {
  process.stdout.write(isJson ? `${JSON.stringify(result)}\n` : nightlyMarkdown(result));
  printProgress(`\n${outcomeText(result)}exit ${result.exit}   ${folder}\n`);
  return result.exit;
}
