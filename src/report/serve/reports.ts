import { lastHeardOf, type NamedRun, pageOf, readRunRecord, sideBySidePage } from '../index.ts';
import { findFile } from './run-files.ts';

/** How often a page is made anew that follows a run: seldom enough to take a fifth of one core. */
const FOLLOWING_S_MIN = 2;
const FOLLOWING_SHARE = 5;

export interface MadeReport {
  readonly text: string;
  /** After so many seconds it is worth making it again; undefined when it stays as it is. */
  readonly againS?: number;
}

/**
 * The report of a run that has none: it goes on, ended early, or is older.
 *
 * @param isFollowed - of a run that goes on: whether somebody wants to see how
 * @throws UserError (`usage`) when the directory holds no run
 */
export async function makeReport(directory: string, isFollowed: boolean): Promise<MadeReport> {
  const beganMs = performance.now();
  const record = await readRunRecord(directory);
  const heardOf = await lastHeardOf(record);
  if (heardOf === undefined) return pageOf(record);
  const { text } = await pageOf(record, {}, underWay(heardOf, isFollowed));
  if (!isFollowed) return { text };
  const seconds = Math.ceil((FOLLOWING_SHARE * (performance.now() - beganMs)) / 1000);
  return { text, againS: Math.max(FOLLOWING_S_MIN, seconds) };
}

/** What the page says of a run that goes on. */
function underWay(heardOf: string, isFollowed: boolean): Parameters<typeof pageOf>[2] {
  return {
    title: 'under way: Gong',
    headline: 'UNDER WAY',
    // What a whole run has is missing by nature.
    findings: [],
    sentence: `The run goes on, and is judged at its end. It last wrote something ${heardOf} ago.`,
    following: isFollowed
      ? { text: 'This page follows it. Keep it as it is now.', href: '?still' }
      : { text: 'Follow the run.', href: '?' },
  };
}

/**
 * Several runs on one page.
 *
 * @param names - as the list sends them: `nightly/20261221T141223Z-1`
 * @returns undefined when one of them is not there
 * @throws UserError (`usage`) when one of them is no run
 */
export async function makeSideBySide(
  resultsDir: string,
  names: readonly string[],
): Promise<string | undefined> {
  const runs: NamedRun[] = [];
  for (const name of names) {
    const requested = name.split('/').map(encodeURIComponent).join('/');
    const found = await findFile(resultsDir, requested);
    if (found?.isDirectory !== true) return undefined;
    const href = `/runs/${requested}/report.html`;
    runs.push({ name, href, record: await readRunRecord(found.file) });
  }
  return sideBySidePage(runs);
}
