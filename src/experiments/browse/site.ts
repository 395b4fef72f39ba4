import { existsSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { usageError } from '../../lib/failure-message.ts';
import { renderReportPage } from '../../report/html/index.ts';
import { renderResultPage } from '../../report/html/result-page.ts';
import { isRunDirectory, type ListedRun, readRunRecord } from '../../report/index.ts';
import { listRunDirectories } from '../../report/list.ts';
import { wasHistoryRemoved } from '../../report/record.ts';
import { runPaths } from '../../results/paths.ts';
import { listWorkloadDirectories } from '../../results/workloads.ts';
import { readDefaultSettings } from '../run/recorded-settings.ts';
import { describeCause } from './catalog.ts';
import { listPageLinks, replacePageLinks } from './page-links.ts';
import { createOverviewReader, renderIndexPage } from './pages.ts';
import { findKindsWithPage, renderStoredPage } from './rewrite.ts';
import { resolveServedFile } from './run-files.ts';
import { readRunRow, type RunRow } from './run-row.ts';
import { renderStaticRuns } from './run-table.ts';
import { isInside, resolveLinks, SiteDirectory } from './site-directory.ts';

/** The folder of the site that mirrors the results directory, as `/runs/` does in `gong serve`. */
const RESULTS_FOLDER = 'runs';
const INDEX_FILE = 'index.html';
const RUN_PAGE_FILE = 'report.html';
/** Without this file, GitHub Pages converts Markdown files and omits some names. */
const NO_JEKYLL_FILE = '.nojekyll';
/** Linked files are copied up to this size, unless they are histories, logs or node data. */
const COPIED_BYTES_MAX = 1024 ** 2;
const COPIED_FILE_PATTERN = /\.(?:md|json|csv|txt|svg|xml|hgrm)$/;
const RUN_FILES = ['failure/explain.md', 'summary.md', 'verdict.json', 'stats.json'];

export interface WrittenSite {
  /** The names of the written files, relative to the site. */
  readonly files: readonly string[];
  /** One explanation for each result whose page could not be rendered. */
  readonly problems: readonly string[];
}

/**
 * Writes the index of `gong serve`, and every page and small file that it leads to, as static files.
 * Pages are rendered anew, so that the results of earlier versions get the present design.
 *
 * @throws UserError (`usage`, GONG-E295, GONG-E296, GONG-E297; `infrastructure`, GONG-E041)
 */
export async function writeSite(resultsDir: string, output: string): Promise<WrittenSite> {
  const overview = await createOverviewReader(resultsDir)();
  const runs: RunRow[] = [];
  for (const directory of await listRunDirectories(resultsDir))
    runs.push(await readRunRow(directory));
  const total = runs.length;
  if (total + overview.results.length === 0 || findKindsWithPage(resultsDir).length > 0) {
    throw usageError({
      code: 'GONG-E295',
      what: `${resultsDir} is not a results directory`,
      why: existsSync(resultsDir)
        ? '--site expects a directory with results in subdirectories such as run/ or nights/'
        : 'the directory does not exist',
      fix: 'pass the --results-dir of the commands, for example gong report results --site site',
    });
  }
  const site = openSiteDirectory(resultsDir, output);
  site.assertWritable(INDEX_FILE);
  const publisher = new SitePublisher(resultsDir, site);
  const content = [renderStaticRuns(runs, chooseRunPage)];
  await publisher.publishPage(INDEX_FILE, await renderIndexPage(overview, { total, content }));
  if (!site.hasForeignFile(NO_JEKYLL_FILE)) site.write(NO_JEKYLL_FILE, '');
  const unreadable = overview.results
    .filter(({ meaning }) => meaning === 'unreadable')
    .map(({ directory, summary }) => `${directory}: ${summary}`);
  return { files: site.finish(), problems: [...unreadable, ...publisher.problems] };
}

function openSiteDirectory(resultsDir: string, output: string): SiteDirectory {
  const [results, root] = [resolveLinks(resultsDir), resolveLinks(output)];
  const overlaps = isInside(results, root) || isInside(path.join(root, RESULTS_FOLDER), results);
  let nearest = root;
  while (!existsSync(nearest)) nearest = path.dirname(nearest);
  if (output !== '' && !overlaps && statSync(nearest).isDirectory()) return new SiteDirectory(root);
  throw usageError({
    code: 'GONG-E296',
    what: `cannot write the site to "${output}"`,
    why: overlaps
      ? `the site would modify the results in ${resultsDir}`
      : `${output === '' ? 'the empty path' : nearest} is not a directory`,
    fix: 'pass a directory beside the results, for example --site site',
  });
}

/** Of the many passed runs of a nightly run, only the summary is left, which is also far smaller. */
function chooseRunPage({ directory }: ListedRun): string {
  const paths = runPaths(directory);
  return wasHistoryRemoved(paths) && existsSync(paths.summaryMarkdown)
    ? 'summary.md'
    : RUN_PAGE_FILE;
}

/** Follows the links of pages and publishes their targets. It removes the links that have none. */
class SitePublisher {
  readonly problems: string[] = [];
  readonly #resultsDir: string;
  readonly #site: SiteDirectory;
  /** Whether each visited name is in the site, or is about to be. */
  readonly #isPublished = new Map<string, boolean>();

  constructor(resultsDir: string, site: SiteDirectory) {
    this.#resultsDir = resultsDir;
    this.#site = site;
  }

  async publishPage(name: string, page: string): Promise<void> {
    const kept = new Map<string, string>();
    for (const href of listPageLinks(page)) {
      // A site has no file lists, so a link to a run directory leads to the page of the run.
      const link = href.endsWith('/') ? href + RUN_PAGE_FILE : href;
      const [file = ''] = link.split('#');
      const target = path.posix.join(path.posix.dirname(name), decodeURIComponent(file));
      if (file === '' || (await this.#publish(target))) kept.set(href, link);
    }
    this.#site.write(
      name,
      replacePageLinks(page, (href) => kept.get(href)),
    );
  }

  async #publish(name: string): Promise<boolean> {
    const known = this.#isPublished.get(name);
    if (known !== undefined) return known;
    const [folder, ...segments] = name.split('/');
    const resolve = (some: readonly string[]) =>
      resolveServedFile(this.#resultsDir, some.map(encodeURIComponent).join('/'));
    const parent = folder === RESULTS_FOLDER ? await resolve(segments.slice(0, -1)) : undefined;
    if (parent === undefined) return false;
    const [directory, base] = [parent.file, segments.at(-1) ?? ''];
    const isRunPage = base === RUN_PAGE_FILE && isRunDirectory(directory);
    const isPage = isRunPage || findKindsWithPage(directory).some(({ page }) => page === base);
    const found = isPage || !COPIED_FILE_PATTERN.test(base) ? undefined : await resolve(segments);
    const isSmall = found?.isDirectory === false && found.bytes <= COPIED_BYTES_MAX;
    const content = isSmall ? await readFile(found.file).catch(() => undefined) : undefined;
    // Pages link to each other, so a page counts as published before its links are followed.
    this.#isPublished.set(name, isPage || content !== undefined);
    if (content !== undefined) this.#site.write(name, content);
    else if (isRunPage) await this.#publishRun(name, directory);
    else if (isPage) {
      const page = await this.#renderOrExplain(directory, () => renderStoredPage(directory, base));
      await this.publishPage(name, page);
    }
    return isPage || content !== undefined;
  }

  /** The script of a run's page creates its links, from the list of files that the page is given. */
  async #publishRun(name: string, directory: string): Promise<void> {
    const files: string[] = [];
    for (const file of [...findKindsWithPage(directory).map(({ page }) => page), ...RUN_FILES]) {
      if (await this.#publish(path.posix.join(name, '..', file))) files.push(file);
    }
    const page = await this.#renderOrExplain(directory, async () => {
      const record = await readRunRecord(directory);
      const defaults = await readDefaultSettings(record.manifest);
      return (await renderReportPage(record, defaults, { files })).text;
    });
    if (listWorkloadDirectories(directory) === undefined) this.#site.write(name, page);
    else await this.publishPage(name, page);
  }

  /** A corrupt result gets a page that says so, because other pages already link to it. */
  async #renderOrExplain(
    directory: string,
    render: () => Promise<string | undefined>,
  ): Promise<string> {
    let summary = 'the result was deleted';
    try {
      const page = await render();
      if (page !== undefined) return page;
    } catch (error) {
      summary = describeCause(error);
    }
    this.problems.push(`${directory}: ${summary}`);
    return renderResultPage({
      headline: 'Unreadable result',
      tone: 'doubt',
      summary,
      sections: [],
    });
  }
}
