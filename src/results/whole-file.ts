import { randomBytes } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import { cannotWrite } from './write-error.ts';

/** Writes a file atomically and durably, through a synced temporary file. Throws GONG-E041. */
export async function writeWhole(path: string, text: string): Promise<void> {
  await writeWholeFrom(path, text);
}

/**
 * Like `writeAtomically`, but streams chunks, so the content may exceed memory. If the source
 * fails, the file is left unchanged.
 *
 * @param fix - the suggestion for a write error, if the file is outside a run directory
 */
export async function writeWholeFrom(
  path: string,
  pieces: string | AsyncIterable<string>,
  fix?: string,
): Promise<void> {
  const neighbour = `${path}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    {
      await using file = await open(neighbour, 'wx');
      await file.writeFile(pieces);
      await file.sync();
    }
    await rename(neighbour, path);
  } catch (cause) {
    await rm(neighbour, { force: true }).catch(() => undefined);
    throw cannotWrite(path, cause, fix);
  }
}

/** Atomically writes JSON with two-space indentation and a trailing newline. */
export async function writeJson(path: string, value: unknown): Promise<void> {
  await writeWhole(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
