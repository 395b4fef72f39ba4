import path from 'node:path';
import type { WritableFormat } from '../../../checker/index.ts';
import { STANDARD_INPUT } from '../../analysis/histories/source.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Where each of several histories goes: it stands in the directory as it does in the folder that all of them
 * share, so that those that Jepsen calls `history.edn`, each in a folder of its own, stay apart.
 *
 * @returns one name for each file, in their order
 * @throws UserError (`usage`) GONG-E267 standard input has no name, GONG-E268 two files would get the same one,
 *   GONG-E269 what is written would take the place of a history that is read
 */
export function convertedNames(
  files: readonly string[],
  directory: string,
  format: WritableFormat,
): readonly string[] {
  if (files.includes(STANDARD_INPUT)) throw nameless(directory);
  const inputs = files.map((file) => path.resolve(file));
  const shared = sharedFolder(inputs);
  const names = inputs.map((input) => {
    const { dir, name } = path.parse(path.relative(shared, input).replace(/\.(?:gz|zst)$/i, ''));
    return path.join(directory, dir, `${name}.${format}`);
  });
  const readFrom = new Map<string, string>();
  for (const [i, name] of names.entries()) {
    const file = files[i] ?? '';
    const other = readFrom.get(name);
    if (other !== undefined) throw sameName(name, [other, file]);
    if (inputs.includes(path.resolve(name))) throw replacesInput(name, file);
    readFrom.set(name, file);
  }
  return names;
}

/** The innermost folder that holds all of them. */
function sharedFolder(inputs: readonly string[]): string {
  const [first = [], ...others] = inputs.map((input) => path.dirname(input).split(path.sep));
  const length = first.findIndex((name, i) => others.some((its) => its[i] !== name));
  return path.join(path.sep, ...(length === -1 ? first : first.slice(0, length)));
}

function nameless(directory: string): Error {
  return usageError({
    code: 'GONG-E267',
    what: `standard input has no name for a file in ${directory}`,
    why: 'files in a directory are called as those that they were read from',
    fix: 'convert it by itself, with the name of a file behind --output',
  });
}

function sameName(name: string, files: readonly string[]): Error {
  return usageError({
    code: 'GONG-E268',
    what: `${files.join(' and ')} would both be written to ${name}`,
    why: 'they differ in nothing but their endings, or are the same file',
    fix: 'convert one of them by itself, with a name of its own behind --output',
  });
}

function replacesInput(name: string, file: string): Error {
  return usageError({
    code: 'GONG-E269',
    what: `${file} would be written to ${name}, which is one of the histories to read`,
    why: 'what is written may say less than what was read',
    fix: 'pass another directory with --output',
  });
}
