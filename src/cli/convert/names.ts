import path from 'node:path';
import type { WritableFormat } from '../../../checker/index.ts';
import { STANDARD_INPUT } from '../../analysis/histories/source.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Returns the output path of each history. Paths keep their position relative to the inputs' common
 * ancestor, so that Jepsen's many `history.edn` files do not collide.
 *
 * @throws UserError (`usage`) GONG-E267 for standard input, GONG-E268 if two outputs collide,
 *   GONG-E269 if an output would overwrite an input
 */
export function convertedNames(
  files: readonly string[],
  directory: string,
  format: WritableFormat,
): readonly string[] {
  if (files.includes(STANDARD_INPUT)) throw stdinIntoDirectoryError(directory);
  const inputs = files.map((file) => path.resolve(file));
  const shared = commonAncestor(inputs);
  const names = inputs.map((input) => {
    const { dir, name } = path.parse(path.relative(shared, input).replace(/\.(?:gz|zst)$/i, ''));
    return path.join(directory, dir, `${name}.${format}`);
  });
  const readFrom = new Map<string, string>();
  for (const [i, name] of names.entries()) {
    const file = files[i] ?? '';
    const other = readFrom.get(name);
    if (other !== undefined) throw outputCollisionError(name, [other, file]);
    if (inputs.includes(path.resolve(name))) throw overwritesInputError(name, file);
    readFrom.set(name, file);
  }
  return names;
}

function commonAncestor(inputs: readonly string[]): string {
  const [first = [], ...others] = inputs.map((input) => path.dirname(input).split(path.sep));
  const length = first.findIndex((name, i) => others.some((its) => its[i] !== name));
  return path.join(path.sep, ...(length === -1 ? first : first.slice(0, length)));
}

function stdinIntoDirectoryError(directory: string): Error {
  return usageError({
    code: 'GONG-E267',
    what: `cannot convert standard input into the directory ${directory}`,
    why: 'output files are named after their input files',
    fix: 'convert standard input separately, and pass a file name with --output',
  });
}

function outputCollisionError(name: string, files: readonly string[]): Error {
  return usageError({
    code: 'GONG-E268',
    what: `${files.join(' and ')} would both be written to ${name}`,
    why: 'they differ only in their extensions, or are the same file',
    fix: 'convert one of them separately, and pass another file name with --output',
  });
}

function overwritesInputError(name: string, file: string): Error {
  return usageError({
    code: 'GONG-E269',
    what: `converting ${file} would overwrite the input file ${name}`,
    why: 'a conversion can lose data',
    fix: 'pass another directory with --output',
  });
}
