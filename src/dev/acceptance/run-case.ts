import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { USER_HISTORIES_DIR } from '../testing/needs.ts';
import type { CliRegressionCase } from './recorded-cases.ts';

export interface PreparedCaseCommand {
  readonly recorded: CliRegressionCase;
  /** The name of the input in reports. */
  readonly label: string;
  readonly files: readonly string[];
  readonly args: readonly string[];
}

/**
 * Writes the project's own inputs into a directory, and returns a command line for each.
 *
 * @param hasShared - whether to add a command line for each input of the shared collection
 */
export function prepareCaseRuns(
  cases: readonly CliRegressionCase[],
  directory: string,
  hasShared: boolean,
): readonly PreparedCaseCommand[] {
  return cases.flatMap((recorded, i) => {
    const { command, sharedCommand = command, shared } = recorded;
    const folder = path.join(directory, String(i));
    mkdirSync(folder);
    const own = Object.entries(recorded.own).map(([name, text]) => {
      writeFileSync(path.join(folder, name), text);
      return path.join(folder, name);
    });
    const theirs = shared.map((file) => path.join(USER_HISTORIES_DIR, '..', file));
    return [
      { recorded, label: 'own input', files: own, args: substituteFileArgs(command, own) },
      ...(hasShared
        ? [
            {
              recorded,
              label: shared.join(' '),
              files: theirs,
              args: substituteFileArgs(sharedCommand, theirs),
            },
          ]
        : []),
    ];
  });
}

function substituteFileArgs(
  command: string,
  [first = '', second = '']: readonly string[],
): readonly string[] {
  return command
    .split(' ')
    .map((word) => (word === 'FILE' ? first : word === 'FILE2' ? second : word));
}

/** Checks the exit code and the output. File names are removed first, so that they cannot match. */
export function hasExpectedResult(
  { recorded, files }: PreparedCaseCommand,
  code: number | null,
  output: string,
): boolean {
  const text = files.reduce((rest, file) => rest.replaceAll(file, ''), output);
  return (
    code === recorded.exit &&
    recorded.expected?.test(text) !== false &&
    recorded.omits?.test(text) !== true
  );
}
