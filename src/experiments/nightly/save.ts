import path from 'node:path';
import type { NightlyLog } from './log.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { outcomeText } from '../outcome/render.ts';
import { nightlyJunit } from './junit.ts';
import { nightlyPage } from './page.ts';
import type { NightlyResult } from './result.ts';
import { nightlyMarkdown } from './text.ts';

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
  await writeJson(at('night.json'), result);
  // The simulated runs get a separate file, so that they can be compared byte for byte.
  await writeJson(at('simulated.json'), result.simulated ?? []);
  await writeAtomically(at('summary.md'), nightlyMarkdown(result));
  await writeAtomically(at('junit.xml'), nightlyJunit(result));
  await writeAtomically(at('index.html'), nightlyPage(result, log, folder));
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
