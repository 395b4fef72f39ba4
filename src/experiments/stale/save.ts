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
import { type ExperimentControl, sendNote } from '../control.ts';

/**
 * Writes `stale.json` and the page, and sends the path of the page. A failed write only warns,
 * because the measurement is already printed and must work in a read-only directory.
 *
 * @param location - an existing directory, or the results directory and the name for a new directory
 */
export async function saveStaleReport(
  control: ExperimentControl,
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
    control.onEvent({ type: 'page', file: page });
    await writeAtomically(page, await renderStoredStalePage(directory));
    await markFinished(directory);
    sendNote(control, `page: ${page}\n`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    sendNote(control, `warning: the page was not written\n${formatErrorForTerminal(error)}`);
  }
}
