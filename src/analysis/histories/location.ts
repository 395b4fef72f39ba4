import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';

const LISTED_HISTORIES_MAX = 10;

export interface PathInsideArchive {
  readonly archive: string;
  /** The path inside the archive, separated by `/`; `.` is the root. */
  readonly inner: string;
}

/** The location of the single history that a path refers to. */
export interface HistoryLocation {
  /**
   * A file, or the directory of an etcd robustness report. A file in an archive is written as
   * `runs.zip:store/history.edn`.
   */
  readonly path: string;
  /** The path of the manifest, if the history belongs to a Gong run. */
  readonly manifest?: string | undefined;
}

/** Returns the error for one client's file, whose reads depend on the other clients' writes. */
export function singleEtcdClientFileError(file: string, report: string): UserError {
  return usageError({
    code: 'GONG-E110',
    what: `${file} contains the operations of only one client`,
    why: 'the values that this client read were written by other clients, which have their own files',
    fix: `pass the report directory: ${report}`,
  });
}

/** @param example - the history that the error suggests to the user */
export function severalHistoriesError(
  name: string,
  histories: readonly string[],
  example: string = histories[0] ?? name,
): UserError {
  const listed = histories.slice(0, LISTED_HISTORIES_MAX);
  if (listed.length < histories.length) listed.push(`and ${histories.length - listed.length} more`);
  return usageError({
    code: 'GONG-E272',
    what: `${name} contains ${histories.length} histories`,
    why: `each history must be checked separately:${listed.map((each) => `\n          ${each}`).join('')}`,
    fix: `name the histories to check, such as '${example}'`,
  });
}
