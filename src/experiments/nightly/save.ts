import path from 'node:path';
import type { NightLog } from './night-log.ts';
import { writeWhole } from '../../results/whole-file.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { outcomeText } from '../outcome/render.ts';
import { nightJunit } from './junit.ts';
import { nightPage } from './page.ts';
import type { NightResult } from './result.ts';
import { nightMarkdown } from './text.ts';

/** The result of a nightly run and the directory of its reports. */
export interface SavedNight {
  readonly folder: string;
  readonly result: NightResult;
}

/** Writes all report files of a nightly run. @throws UserError GONG-E041 */
export async function saveNight(folder: string, result: NightResult, log: NightLog): Promise<void> {
  const files = {
    'night.json': jsonText(result),
    // The simulated runs get a separate file, so that they can be compared byte for byte.
    'simulated.json': jsonText(result.simulated ?? []),
    'summary.md': nightMarkdown(result),
    'junit.xml': nightJunit(result),
    'index.html': nightPage(result, log, folder),
  };
  for (const [name, text] of Object.entries(files)) await writeWhole(path.join(folder, name), text);
}

function jsonText(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/** Writes to stderr, and defuses `##[command]`, which GitHub's runner obeys anywhere. */
export function printProgress(text: string): void {
  process.stderr.write(text.replaceAll('##[', '## ['));
}

/** Prints the result and returns its exit code. */
export function tellNight(folder: string, result: NightResult, isJson: boolean): ExitCode {
  process.stdout.write(isJson ? `${JSON.stringify(result)}\n` : nightMarkdown(result));
  printProgress(`\n${outcomeText(result)}exit ${result.exit}   ${folder}\n`);
  return result.exit;
}
