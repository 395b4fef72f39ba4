import { renderReportPage } from '../../report/html/index.ts';
import { type NamedRun, sideBySidePage } from '../../report/html/side-by-side.ts';
import { readRunRecord, formatLiveRunIdleTime } from '../../report/record.ts';
import { resolveServedFile } from './run-files.ts';

/** A live page reloads at most this often, and rarely enough to use at most a fifth of one core. */
const PAGE_REFRESH_S_MIN = 2;
const REFRESH_TO_RENDER_TIME_RATIO = 5;

export interface RenderedReport {
  readonly text: string;
  /** The reload interval in seconds; undefined if the page should not reload. */
  readonly refreshS?: number;
}

/**
 * Renders the report of a run that has no `report.html`, because it is in progress, ended early or
 * is older.
 *
 * @param isFollowed - whether the page of a run in progress reloads automatically
 * @throws UserError (`usage`) if the directory contains no run
 */
export async function renderReportOnDemand(
  directory: string,
  isFollowed: boolean,
): Promise<RenderedReport> {
  const beganMs = performance.now();
  const record = await readRunRecord(directory);
  const idleTime = await formatLiveRunIdleTime(record);
  if (idleTime === undefined) return renderReportPage(record);
  const inProgress = {
    title: 'in progress: Gong',
    headline: 'IN PROGRESS',
    // Missing files are normal while the run is in progress.
    findings: [],
    explanation: `The run is in progress and will be checked when it ends. Its last output was ${idleTime} ago.`,
    following: isFollowed
      ? { text: 'This page reloads automatically. Stop reloading.', href: '?still' }
      : { text: 'Reload automatically.', href: '?' },
  };
  const { text } = await renderReportPage(record, {}, inProgress);
  if (!isFollowed) return { text };
  const seconds = Math.ceil((REFRESH_TO_RENDER_TIME_RATIO * (performance.now() - beganMs)) / 1000);
  return { text, refreshS: Math.max(PAGE_REFRESH_S_MIN, seconds) };
}

/**
 * Renders several runs on one page.
 *
 * @param names - as in the run list, such as `nightly/20261221T141223Z-1`
 * @returns undefined if a directory does not exist
 * @throws UserError (`usage`) if a directory contains no run
 */
export async function renderRunComparison(
  resultsDir: string,
  names: readonly string[],
): Promise<string | undefined> {
  const runs: NamedRun[] = [];
  for (const name of names) {
    const requested = name.split('/').map(encodeURIComponent).join('/');
    const found = await resolveServedFile(resultsDir, requested);
    if (found?.isDirectory !== true) return undefined;
    const href = `/runs/${requested}/report.html`;
    runs.push({ name, href, record: await readRunRecord(found.file) });
  }
  return sideBySidePage(runs);
}
