import { statSync } from 'node:fs';
import path from 'node:path';
import { WRITERS, type WritableFormat } from '../../../checker/index.ts';
import { findHistory, STANDARD_INPUT } from '../../analysis/histories/find-history.ts';
import { defined } from '../../lib/assert.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import { cannotWrite } from '../../results/write-error.ts';
import { type Conversion, convertFile, OTHER_OUTPUT } from './file.ts';
import { convertedNames } from './names.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf, failureMessage, stackOf, usageError } from '../../lib/failure-message.ts';
import { type ReadFlags, readingOf } from '../check/read-flags.ts';
import { onSignals } from '../../lib/processes/signals.ts';

/** The options of `gong convert` as the parser gives them. */
export interface ConvertFlags extends ReadFlags {
  /** A file, or a directory: one that is there, or is to be made and ends with a slash. */
  readonly output?: string;
  readonly to?: string;
  readonly verbose?: boolean;
}

/** What `--to` may name. */
export const TO_FLAGS: readonly string[] = [...WRITERS.keys()];

/**
 * `gong convert`: histories in another format. What that cannot say is told.
 *
 * @returns the worst exit code of all, where they go into a directory
 * @throws UserError of one file by itself, as `convertFile`; GONG-E260, GONG-E267, and those of `readingOf` and
 *   `convertedNames`
 */
export async function convertVerb(
  files: readonly string[],
  flags: ConvertFlags,
): Promise<ExitCode> {
  const { output } = flags;
  const directory = output !== undefined && isDirectory(output) ? output : undefined;
  const format = formatOf(flags, directory !== undefined);
  const makeWriter = defined(WRITERS.get(format), 'a format that can be written');
  const reading = await readingOf(flags);
  if (directory === undefined && files.length > 1) throw severalInOne(files.length, output);
  const histories = await Promise.all(files.map(historyAt));
  const [history = STANDARD_INPUT] = histories;
  const names = directory === undefined ? [] : convertedNames(histories, directory, format);
  // What is printed may end anywhere; of files none is left half written.
  using signals = output === undefined ? undefined : onSignals('no other file is written');
  const conversion = { reading, makeWriter, signal: signals?.signal };
  try {
    if (directory !== undefined) {
      return await convertAll(histories, names, {
        ...conversion,
        isVerbose: flags.verbose === true,
      });
    }
    const { remarks, losses } = await convertFile(history, output, conversion);
    for (const remark of [...remarks, ...losses]) process.stderr.write(`${remark}\n`);
    return EXIT.pass;
  } catch (error) {
    if (signals?.exit !== undefined) return signals.exit;
    throw error;
  }
}

/** What a directory or an archive holds; the path as it came where that cannot be told: reading it says why. */
function historyAt(file: string): Promise<string> {
  return findHistory(file).then(
    ({ path: found }) => found,
    () => file,
  );
}

/** One after the other; one that cannot be converted does not keep the others from it. */
async function convertAll(
  files: readonly string[],
  names: readonly string[],
  { isVerbose, ...conversion }: Conversion & { readonly isVerbose: boolean },
): Promise<ExitCode> {
  const codes: ExitCode[] = [];
  for (const [i, name] of names.entries()) {
    const file = files[i] ?? '';
    try {
      await makeFolder(path.dirname(name));
      const { remarks, losses } = await convertFile(file, name, conversion);
      for (const remark of remarks) process.stderr.write(`${file}: ${remark}\n`);
      for (const loss of losses) process.stderr.write(`${name}: ${loss}\n`);
      process.stdout.write(`${name}\n`);
    } catch (error) {
      conversion.signal?.throwIfAborted();
      codes.push(exitCodeOf(error));
      process.stderr.write(failureMessage(error));
      if (isVerbose) process.stderr.write(stackOf(error));
    }
  }
  return worstExit(codes);
}

/** @throws UserError GONG-E041 */
async function makeFolder(folder: string): Promise<void> {
  try {
    await makeDirectories(folder);
  } catch (cause) {
    throw cannotWrite(folder, cause, OTHER_OUTPUT);
  }
}

function isDirectory(output: string): boolean {
  if (output.endsWith('/')) return true;
  try {
    return statSync(output).isDirectory();
  } catch {
    // Whoever writes there tells what is wrong with it.
    return false;
  }
}

/** Named, or told by the name of the file that is written; else Gong's own. */
function formatOf({ to, output = '' }: ConvertFlags, isIntoDirectory: boolean): WritableFormat {
  const told = to ?? (isIntoDirectory ? '' : path.extname(output).slice(1).toLowerCase());
  for (const format of WRITERS.keys()) if (format === told) return format;
  if (to === undefined) return 'jsonl';
  throw usageError({
    code: 'GONG-E260',
    what: `no history can be written as "${to}"`,
    why: `formats that can be written: ${TO_FLAGS.join(', ')}`,
    fix: 'pass one of them with --to',
  });
}

function severalInOne(count: number, output: string | undefined): Error {
  return usageError({
    code: 'GONG-E267',
    what: `${count} histories cannot be written to ${output ?? 'standard output'}`,
    why: 'one after the other they would be no history; each needs a file of its own',
    fix: 'pass a directory with --output: one that is there, or a name that ends with / for a new one',
  });
}
