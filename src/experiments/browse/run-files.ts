import { realpath, stat } from 'node:fs/promises';
import path from 'node:path';

export interface ServedFile {
  readonly file: string;
  readonly isDirectory: boolean;
  readonly bytes: number;
}

/**
 * Resolves a request path inside the results directory.
 *
 * SAFETY: each segment is decoded once and must be a plain name, and no symbolic link may lead out
 * of the directory. Neither an encoded `..` nor a link can therefore reach other files.
 *
 * @param requested - the URL-encoded path, without its leading slash
 * @returns undefined if the file does not exist or must not be served
 */
export async function resolveServedFile(
  root: string,
  requested: string,
): Promise<ServedFile | undefined> {
  try {
    // Decoding throws for a malformed escape sequence.
    const names = requested.replace(/\/$/, '').split('/').map(decodeURIComponent);
    if (!names.every(isSafePathSegment)) return undefined;
    const top = await realpath(root);
    const file = await realpath(path.join(top, ...names));
    if (!file.startsWith(top + path.sep)) return undefined;
    const found = await stat(file);
    if (!found.isFile() && !found.isDirectory()) return undefined;
    return { file, isDirectory: found.isDirectory(), bytes: found.size };
  } catch {
    return undefined;
  }
}

function isSafePathSegment(name: string): boolean {
  // oxlint-disable-next-line no-control-regex -- no file of a run has control characters in its name
  return name !== '' && !/^\.\.?$/.test(name) && !/[/\\\u0000-\u001F]/.test(name);
}

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.xml': 'application/xml',
  '.csv': 'text/csv; charset=utf-8',
  '.tar': 'application/x-tar',
};

/** Returns the content type of a file. All other files of a run are plain text. */
export function contentType(file: string): string {
  return CONTENT_TYPES[path.extname(file)] ?? 'text/plain; charset=utf-8';
}
