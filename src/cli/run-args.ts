import { type Command, Option } from 'commander';
import type { ExecuteRepetition } from '../experiments/bench/bench.ts';
import type { HuntRequest } from '../experiments/hunt/hunt.ts';
import type { SeriesCommandLine } from '../experiments/compare/series.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { RUN_OPTIONS } from '../lib/options/table.ts';

export const JSON_HELP: string = RUN_OPTIONS.json.help;
export const VERBOSE_HELP = 'print stack traces of errors on standard error';
export const SEQUENTIAL_HELP = 'run the variants one after the other (default: with faults)';
export const SIMULTANEOUS_HELP =
  'run two clusters of your own store at once; its nodes must not use fixed ports or paths';

/** The options of a command that has only `--json`. */
export interface JsonFlag {
  readonly json?: boolean;
}

/** Replacements for the single runs of commands that perform several, for tests. */
export interface RunSubstitutes extends Pick<SeriesCommandLine, 'perform'> {
  readonly runTrial?: HuntRequest['run'];
  readonly executeRepetition?: ExecuteRepetition;
}

export interface CommandContext extends RunSubstitutes, Pick<SeriesCommandLine, 'argv'> {
  readonly program: Command;
  readonly setExit: (code: ExitCode) => void;
}

export function repeatableOption(flags: string, help: string, defaultHelp = 'none'): Option {
  return new Option(flags, help)
    .argParser((text: string, previous: readonly string[]) => [...previous, text])
    .default([], defaultHelp);
}
