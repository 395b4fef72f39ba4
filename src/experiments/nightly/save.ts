import path from 'node:path';
import type { NightlyLog } from './log.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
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
  const files = {
    'night.json': jsonText(result),
    // The simulated runs get a separate file, so that they can be compared byte for byte.
    'simulated.json': jsonText(result.simulated ?? []),
    'summary.md': nightlyMarkdown(result),
    'junit.xml': nightlyJunit(result),
    'index.html': nightlyPage(result, log, folder),
  };
  for (const [name, text] of Object.entries(files))
    await writeAtomically(path.join(folder, name), text);
}

function jsonText(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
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
