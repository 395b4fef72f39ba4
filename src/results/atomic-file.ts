import { randomBytes } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import { makeFileWriteError } from './write-error.ts';

/** Writes a file atomically and durably, through a synced temporary file. Throws GONG-E041. */
export async function writeAtomically(path: string, text: string): Promise<void> {
  await writeChunksAtomically(path, text);
}

/**
 * Like `writeAtomically`, but streams chunks, so the content may exceed memory. If the source
 * fails, the file is left unchanged.
 *
 * @param fix - the suggestion for a write error, if the file is outside a run directory
 */
export async function writeChunksAtomically(
  path: string,
  chunks: string | AsyncIterable<string>,
  fix?: string,
): Promise<void> {
  const temporary = `${path}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    {
      await using file = await open(temporary, 'wx');
      await file.writeFile(chunks);
      await file.sync();
    }
    await rename(temporary, path);
  } catch (cause) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw makeFileWriteError(path, cause, fix);
  }
}

/** Atomically writes JSON with two-space indentation and a trailing newline. */
export async function writeJson(path: string, value: unknown): Promise<void> {
  await writeAtomically(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
