import { realpath } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { unreadableResultError } from '../../results/stored-result.ts';
import { findResultKinds, type ResultKind } from './result-kinds.ts';

/** Returns the kinds of result in a directory that have a generated page. */
export function findKindsWithPage(directory: string): readonly ResultKind[] {
  return findResultKinds(directory).filter(({ render }) => render !== undefined);
}

/**
 * Renders the page with this file name; undefined if the directory has no such result.
 *
 * @throws UserError (`usage`) if the result is corrupt
 */
export async function renderStoredPage(
  directory: string,
  page: string,
): Promise<string | undefined> {
  const kind = findKindsWithPage(directory).find((each) => each.page === page);
  try {
    // Pages link to their neighbours, which a link such as `results/latest` does not have.
    return await kind?.render?.(await realpath(directory));
  } catch (error) {
    // The readers check the main fields only, so damage elsewhere shows while rendering.
    if (error instanceof UserError) throw error;
    throw unreadableResultError(path.join(directory, kind?.marker ?? ''), errorMessage(error));
  }
}

/**
 * Rewrites the pages in a directory, other than the report of a run, and returns their names.
 *
 * @param onUnreadable - called for a corrupt result, whose page is left as it is
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function rewriteResultPages(
  directory: string,
  onUnreadable: (error: unknown) => void,
): Promise<readonly string[]> {
  const written: string[] = [];
  for (const { page } of findKindsWithPage(directory)) {
    const text = await renderStoredPage(directory, page).catch(onUnreadable);
    if (typeof text !== 'string') continue;
    await writeAtomically(path.join(directory, page), text);
    written.push(page);
  }
  return written;
}
