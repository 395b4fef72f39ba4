import path from 'node:path';
import { statSync } from 'node:fs';
import { type WritableFormat, WRITERS } from '../../../checker/linearizability.ts';
import { findHistory, STDIN_PATH } from '../../analysis/histories/find-history.ts';
import { defined } from '../../lib/assert.ts';
import { backUpReplacedInput } from './backup.ts';
import { type ConversionOptions, convertFile, UNWRITABLE_OUTPUT_HINT } from './file.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import {
  exitCodeOf,
  formatErrorForTerminal,
  formatStack,
  usageError,
} from '../../lib/failure-message.ts';
import { type HistoryReadFlags, parseReadFlags } from '../../experiments/history/read-flags.ts';
import { installShutdownHandlers } from '../signals.ts';
import { makeDirectory } from '../../results/make-directories.ts';
import { openLog } from '../output.ts';

export interface ConvertFlags extends HistoryReadFlags {
  /** The output file, or a directory that exists or ends with a slash. */
  readonly output?: string;
  readonly to?: string;
  readonly verbose?: boolean;
}

/**
 * `gong convert`: converts histories, and warns about data that the output format cannot represent.
 *
 * @returns the most severe exit code, when converting into a directory
 * @throws UserError GONG-E260, GONG-E267, GONG-E269, the errors of `parseReadFlags` and `computeOutputPaths`, and
 *   for a single file those of `convertFile`
 */
export async function runConvertCommand(
  files: readonly string[],
  flags: ConvertFlags,
): Promise<ExitCode> {
  const { output } = flags;
  const directory = output !== undefined && isDirectory(output) ? output : undefined;
  const format = chooseOutputFormat(flags, directory !== undefined);
  const makeWriter = defined(WRITERS.get(format), 'the output format has no writer');
  const reading = await parseReadFlags(flags);
  if (directory === undefined && files.length > 1) {
    throw usageError({
      code: 'GONG-E267',
      what: `${files.length} histories cannot be written to ${output ?? 'standard output'}`,
      why: 'concatenated histories are not a valid history, so each needs a separate file',
      fix: 'pass a directory with --output: an existing one, or a new name ending in /',
    });
  }
  const histories = await Promise.all(files.map(resolveHistoryPath));
  const [history = STDIN_PATH] = histories;
  const names = directory === undefined ? [] : computeOutputPaths(histories, directory, format);
  // Standard output may be cut off anywhere, but no output file is left half written.
  using signals =
    output === undefined ? undefined : installShutdownHandlers('no more files will be written');
  const conversion = { reading, makeWriter, signal: signals?.signal };
  try {
    if (directory !== undefined) return await convertAllFiles(histories, names, conversion, flags);
    const copy = output === undefined ? undefined : backUpReplacedInput(history, output);
    if (copy !== undefined) process.stderr.write(`the original is kept as ${copy}\n`);
    using _wait = openLog().showWait(`converting ${history}`);
    const { notes, losses } = await convertFile(history, output, conversion);
    for (const note of [...notes, ...losses]) process.stderr.write(`${note}\n`);
    return EXIT.pass;
  } catch (error) {
    if (signals?.exit !== undefined) return signals.exit;
    throw error;
  }
}

/** Finds the history in a directory or archive. Errors are left for the reader to report. */
function resolveHistoryPath(file: string): Promise<string> {
  return findHistory(file).then(
    ({ path: found }) => found,
    () => file,
  );
}

/** Converts files in sequence. An error in one file does not stop the others. */
async function convertAllFiles(
  files: readonly string[],
  names: readonly string[],
  conversion: ConversionOptions,
  { verbose }: ConvertFlags,
): Promise<ExitCode> {
  const codes: ExitCode[] = [];
  for (const [i, name] of names.entries()) {
    const file = files[i] ?? '';
    try {
      await makeDirectory(path.dirname(name), UNWRITABLE_OUTPUT_HINT);
      using _wait = openLog().showWait(`converting ${file}`);
      const { notes, losses } = await convertFile(file, name, conversion);
      for (const note of notes) process.stderr.write(`${file}: ${note}\n`);
      for (const loss of losses) process.stderr.write(`${name}: ${loss}\n`);
      process.stdout.write(`${name}\n`);
    } catch (error) {
      conversion.signal?.throwIfAborted();
      codes.push(exitCodeOf(error));
      process.stderr.write(formatErrorForTerminal(error));
      if (verbose === true) process.stderr.write(formatStack(error));
    }
  }
  return worstExit(codes);
}

function isDirectory(output: string): boolean {
  if (output.endsWith('/')) return true;
  try {
    return statSync(output).isDirectory();
  } catch {
    // The later write reports the error.
    return false;
  }
}

/** Returns the format from `--to`, otherwise from the output file's extension, otherwise JSONL. */
function chooseOutputFormat(
  { to, output = '' }: ConvertFlags,
  isIntoDirectory: boolean,
): WritableFormat {
  const requested = to ?? (isIntoDirectory ? '' : path.extname(output).slice(1).toLowerCase());
  for (const format of WRITERS.keys()) if (format === requested) return format;
  if (to === undefined) return 'jsonl';
  throw usageError({
    code: 'GONG-E260',
    what: `unknown output format "${to}"`,
    why: `output formats: ${[...WRITERS.keys()].join(', ')}`,
    fix: 'pass one of these formats with --to',
  });
}

/**
 * Returns the output path of each history. Paths keep their position relative to the inputs' common
 * ancestor, so that Jepsen's many `history.edn` files do not collide.
 *
 * @throws UserError (`usage`) GONG-E267 for standard input, GONG-E268 if two outputs collide,
 *   GONG-E269 if an output would overwrite an input
 */
function computeOutputPaths(
  files: readonly string[],
  directory: string,
  format: WritableFormat,
): readonly string[] {
  if (files.includes(STDIN_PATH)) {
    throw usageError({
      code: 'GONG-E267',
      what: `cannot convert standard input into the directory ${directory}`,
      why: 'output files are named after their input files',
      fix: 'convert standard input separately, and pass a file name with --output',
    });
  }
  const inputs = files.map((file) => path.resolve(file));
  const shared = findCommonDirectory(inputs);
  const names = inputs.map((input) => {
    const { dir, name } = path.parse(path.relative(shared, input).replace(/\.(?:gz|zst)$/i, ''));
    return path.join(directory, dir, `${name}.${format}`);
  });
  const readFrom = new Map<string, string>();
  for (const [i, name] of names.entries()) {
    const file = files[i] ?? '';
    const other = readFrom.get(name);
    if (other !== undefined) {
      throw usageError({
        code: 'GONG-E268',
        what: `${other} and ${file} would both be written to ${name}`,
        why: 'the input paths differ only in their extensions, or name the same file',
        fix: 'convert one of them separately, and pass another file name with --output',
      });
    }
    if (inputs.includes(path.resolve(name))) {
      throw usageError({
        code: 'GONG-E269',
        what: `converting ${file} would overwrite the input file ${name}`,
        why: 'a conversion can lose data, so the original file must be kept',
        fix: 'pass another directory with --output',
      });
    }
    readFrom.set(name, file);
  }
  return names;
}

function findCommonDirectory(inputs: readonly string[]): string {
  const [first = [], ...others] = inputs.map((input) => path.dirname(input).split(path.sep));
  const length = first.findIndex((name, i) => others.some((its) => its[i] !== name));
  return path.join(path.sep, ...(length === -1 ? first : first.slice(0, length)));
}
