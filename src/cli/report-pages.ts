import path from 'node:path';
import { describeCause } from '../experiments/browse/catalog.ts';
import { findKindsWithPage, rewriteResultPages } from '../experiments/browse/rewrite.ts';
import { writeSite } from '../experiments/browse/site.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { escapeToOneLine } from '../lib/one-line.ts';
import { plural } from '../lib/text.ts';
import { isRunDirectory } from '../report/index.ts';
import { rememberPage } from './open-page.ts';
import { JSON_SCHEMA_VERSION } from '../report/json.ts';
import { readUnfinishedResult, UNFINISHED_TEXT } from '../results/unfinished.ts';
import { printJson, waitOnStderr } from './output.ts';

export interface PageFlags {
  readonly html?: boolean;
  readonly json?: boolean;
}

/** `gong report --site`. @throws the errors of `writeSite` */
export async function exportSite(
  resultsDir: string,
  output: string,
  flags: PageFlags,
): Promise<ExitCode> {
  if (flags.html === false) {
    throw usageError({
      code: 'GONG-E296',
      what: '--site cannot be used with --no-html',
      why: 'a site consists of HTML pages',
      fix: 'omit one of the two options',
    });
  }
  const { files, problems } = await waitOnStderr(
    'writing the site',
    flags,
    writeSite(resultsDir, output),
  );
  for (const line of problems) process.stderr.write(`unreadable  ${escapeToOneLine(line)}\n`);
  const document = { schema: JSON_SCHEMA_VERSION, directory: output, files, missing: problems };
  const index = path.join(output, 'index.html');
  rememberPage(index);
  if (flags.json === true) printJson(document);
  else process.stdout.write(`${index}\n`);
  process.stderr.write(`wrote ${plural(files.length, 'file')} in ${output}\n`);
  return EXIT.pass;
}

export function holdsOtherResult(directory: string): boolean {
  return !isRunDirectory(directory) && findKindsWithPage(directory).length > 0;
}

/** `gong report` for a result that is not a run. @throws UserError if the result is corrupt */
export async function reportOtherResult(directory: string, flags: PageFlags): Promise<ExitCode> {
  const rethrow = (error: unknown): never => {
    throw error;
  };
  const files =
    flags.html === false
      ? []
      : await waitOnStderr('regenerating the pages', flags, rewriteResultPages(directory, rethrow));
  if (files[0] !== undefined) rememberPage(path.join(directory, files[0]));
  const unfinished = readUnfinishedResult(directory);
  const missing = unfinished === undefined ? [] : [UNFINISHED_TEXT];
  for (const line of [...missing, ...(unfinished?.findings ?? []).map(({ text }) => text)])
    process.stderr.write(`${escapeToOneLine(line)}\n`);
  if (flags.json === true) {
    const kind = findKindsWithPage(directory)[0]?.name;
    const document = { schema: JSON_SCHEMA_VERSION, kind, directory, files, missing };
    printJson(document);
  }
  process.stderr.write(`wrote ${files.join(', ') || 'nothing'} in ${directory}\n`);
  return EXIT.pass;
}

/** Rewrites the pages of a run's benchmark and stale reads. Damage to them is only reported. */
export async function rewritePagesOfRun(
  directory: string,
  flags: PageFlags,
): Promise<readonly string[]> {
  if (flags.html === false) return [];
  return rewriteResultPages(directory, (error) => {
    process.stderr.write(`missing  ${escapeToOneLine(describeCause(error))}\n`);
  });
}
