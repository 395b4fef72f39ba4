import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeDirectories } from './make-directories.ts';
import type { FootprintRecord, Manifest } from './manifest.ts';
import { makeFileWriteError } from './write-error.ts';

/** The fields of a manifest that locate the keys of a run. Older releases omit `footprint`. */
export interface KeyLocation extends Pick<Manifest, 'target' | 'config'> {
  readonly footprint?: Pick<FootprintRecord, 'isRemovable' | 'targetFile'> | undefined;
}

/** A result lists in this file the keys of the runs whose directories it does not contain. */
export const KEY_LOCATIONS_FILE = 'key-locations.jsonl';

/** Does nothing unless the run left data in a running cluster. @throws UserError GONG-E041 */
export async function appendKeyLocation(
  directory: string,
  { target, config, footprint }: Manifest,
): Promise<void> {
  if (footprint?.stays !== true) return;
  const file = join(directory, KEY_LOCATIONS_FILE);
  try {
    await makeDirectories(directory);
    await appendFile(file, `${JSON.stringify({ target, config, footprint })}\n`);
  } catch (cause) {
    throw makeFileWriteError(file, cause);
  }
}

/** @throws if the file cannot be read, or if a line is invalid */
export async function readKeyLocations(file: string): Promise<readonly KeyLocation[]> {
  const lines = (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  return lines.map((line, i) => {
    const { target, config, footprint }: Partial<KeyLocation> = JSON.parse(line) ?? {};
    if (typeof target === 'string' && config instanceof Object)
      return { target, config, footprint };
    throw new Error(`line ${i + 1} needs the fields "target" and "config"`);
  });
}
