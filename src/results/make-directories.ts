import { mkdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { systemErrorCode } from '../lib/text.ts';
import { makeFileWriteError } from './write-error.ts';

/**
 * Creates a directory and its missing parents. Node's recursive `mkdir` loops forever if an
 * existing directory returns ENOENT for new entries, as /proc does. Throws system errors.
 */
export async function makeDirectories(directory: string): Promise<void> {
  const absolute = path.resolve(directory);
  const failure = await tryMakeDirectory(absolute);
  if (failure === undefined) return;
  const parent = path.dirname(absolute);
  if (systemErrorCode(failure) !== 'ENOENT' || parent === absolute) throw failure;
  // Create the parent without checking first, because another process may be creating it.
  await makeDirectories(parent);
  const again = await tryMakeDirectory(absolute);
  if (again !== undefined) throw again;
}

/** Creates one directory. Returns the error, or undefined if the directory now exists. */
async function tryMakeDirectory(absolute: string): Promise<unknown> {
  try {
    await mkdir(absolute);
    return undefined;
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') return error;
    const existing = await stat(absolute).catch(() => undefined);
    return existing?.isDirectory() === true ? undefined : error;
  }
}

/** @throws UserError (`infrastructure`, GONG-E041) */
export async function makeDirectory(directory: string, fix?: string): Promise<void> {
  await makeDirectories(directory).catch((cause: unknown) => {
    throw makeFileWriteError(directory, cause, fix);
  });
}
