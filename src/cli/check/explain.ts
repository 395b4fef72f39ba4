import { existsSync } from 'node:fs';
import path from 'node:path';
import type { IsolationResult } from '../../../checker/index.ts';
import { runPaths } from '../../results/paths.ts';
import {
  writeHistoryExplanation,
  type ExplanationFileOptions,
  writeFailureDirectory,
} from '../../report/failure/files.ts';
import { type CheckedHistory, renderCheckPage } from '../../report/html/check-page.ts';
import { isolationMarkdown } from '../../report/isolation/documents.ts';
import { viewVerdict } from '../../report/verdicts/index.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { makeDirectory } from '../../results/make-directories.ts';

/**
 * `gong check --explain`: writes the explanation into `directory` if given, otherwise into the
 * `failure/` of a run directory or into the current directory.
 *
 * @returns the path of the explanation; undefined if the verdict has no evidence
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeCheckExplanation(
  file: string,
  verdict: JudgeVerdict,
  options: Omit<ExplanationFileOptions, 'directory'> & {
    /** The path of the history inside a directory or an archive. */
    readonly history?: string;
    readonly directory: string | undefined;
  },
): Promise<string | undefined> {
  if (verdict.valid !== false && viewVerdict(verdict).formatEvidence() === undefined)
    return undefined;
  const { history = file, directory, signal } = options;
  const paths = runPaths(file);
  const isRun = existsSync(paths.manifest);
  if (isRun && directory === undefined) {
    await writeFailureDirectory(paths, verdict, signal);
    return path.join(paths.failureDir, 'explain.md');
  }
  const source = isRun ? paths.history : history;
  return writeHistoryExplanation(source, verdict, { ...options, directory: directory ?? '.' });
}

/**
 * Writes the page with the timelines beside the Markdown file of an explanation.
 *
 * @returns the path of the page; undefined if no key has a timeline
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeCheckPage(
  markdown: string,
  verdict: JudgeVerdict,
  history: CheckedHistory,
): Promise<string | undefined> {
  if (verdict.failures.length + (history.orders?.length ?? 0) === 0) return undefined;
  await makeDirectory(path.dirname(markdown));
  const file = markdown.replace(/\.md$/, '.html');
  await writeAtomically(file, await renderCheckPage(verdict, history));
  return file;
}

export async function writeIsolationExplanation(
  result: IsolationResult,
  { directory = '.', stem }: { readonly directory: string | undefined; readonly stem: string },
): Promise<string> {
  const file = path.join(directory, `${stem}.md`);
  await makeDirectory(directory);
  await writeAtomically(file, isolationMarkdown(result));
  return file;
}
