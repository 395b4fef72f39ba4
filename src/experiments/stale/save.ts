import { rememberPage } from '../../report/open-page.ts';
import path from 'node:path';
import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import { UserError } from '../../lib/user-error.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { createUniqueDirectory } from '../../results/run-dir.ts';
import { renderStoredStalePage } from './page.ts';
import {
  STALE_FILE,
  STALE_PAGE_FILE,
  STALE_REPORTS_DIRECTORY,
  type StoredStaleReport,
} from './stored.ts';
import { markFinished } from '../outcome/unfinished.ts';

/**
 * Writes `stale.json` and the page, and prints the path of the page. A failed write only warns,
 * because the measurement is already printed and must work in a read-only directory.
 *
 * @param location - an existing directory, or the results directory and the name for a new directory
 */
export async function saveStaleReport(
  report: StoredStaleReport,
  location: string | { readonly resultsDir: string; readonly seed: string },
): Promise<void> {
  try {
    const startedAt = new Date(report.startedAt);
    const directory =
      typeof location === 'string'
        ? location
        : await createUniqueDirectory({ ...location, suite: STALE_REPORTS_DIRECTORY, startedAt });
    await writeJson(path.join(directory, STALE_FILE), report);
    const page = path.join(directory, STALE_PAGE_FILE);
    rememberPage(page);
    await writeAtomically(page, await renderStoredStalePage(directory));
    await markFinished(directory);
    process.stderr.write(`page: ${page}\n`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    process.stderr.write(`warning: the page was not written\n${formatErrorForTerminal(error)}`);
  }
}
