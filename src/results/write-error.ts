import { errorMessage, systemErrorCode } from '../lib/text.ts';
import { UserError } from '../lib/user-error.ts';

const FIX_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  EACCES: 'make the directory writable, or pass a writable directory with --results-dir',
  EPERM: 'make the directory writable, or pass a writable directory with --results-dir',
  EROFS: 'the file system is read-only; pass a writable directory with --results-dir',
  ENOSPC: 'free some space, or pass --results-dir on another disk',
  EDQUOT: 'free some space, or pass --results-dir on another disk',
  ENOTDIR:
    'a file exists where a directory is needed; move the file, or pass another --results-dir',
  EISDIR:
    'a directory exists where a file or link is needed; move the directory, or pass another --results-dir',
  EEXIST: 'a file exists where a directory is needed; move the file, or pass another --results-dir',
};

/**
 * Returns GONG-E041 for a failed write. `fix` overrides the suggestion for files outside the
 * results.
 */
export function makeFileWriteError(path: string, cause: unknown, fix?: string): UserError {
  const code = systemErrorCode(cause) ?? '';
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E041',
    what: `cannot write ${path}`,
    why: errorMessage(cause),
    fix:
      fix ??
      FIX_BY_ERROR_CODE[code] ??
      'check the results directory, or pass another with --results-dir',
    cause,
  });
}
