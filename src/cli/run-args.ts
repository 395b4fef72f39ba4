import { Command, Option } from 'commander';
import type { ExecuteRepetition } from '../experiments/bench/bench.ts';
import type { HuntRequest } from '../experiments/hunt/hunt.ts';
import type { SeriesCommandLine } from '../experiments/compare/series.ts';
import type { RunFlags } from '../experiments/run/options.ts';
import type { ExitCode } from '../lib/exit-codes.ts';

export const JSON_HELP = 'print the result as JSON on standard output';
export const VERBOSE_HELP = 'print stack traces of errors on standard error';
export const FULL_RESULT_HELP =
  'print all measurements and evidence, and the stack traces of errors';
export const SEQUENTIAL_HELP = 'run the variants one after the other (default: with faults)';
export const SIMULTANEOUS_HELP =
  'run two clusters of your own store at once; its nodes must not use fixed ports or paths';
export const CLIENT_HELP = 'client driver: a program in any language that performs the operations';
export const KUBECONFIG_HELP =
  'with --target kubernetes: test the running cluster of this kubeconfig file';
export const START_HELP =
  'shell command that starts a node, with placeholders such as {port}, {data} and {peers}';

/** A comparison or sweep applies these options itself instead of passing them on to its runs. */
const UNFORWARDED_FLAGS = new Set([
  '--set',
  '--seed',
  '--results-dir',
  '--dry-run',
  '--json',
  '--open',
]);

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
  readonly run: Command;
  readonly setExit: (code: ExitCode) => void;
}

/** `addCommands` applies this option after the command has finished. */
export function createOpenOption(): Option {
  return new Option('--open', 'open the page of the result in the browser').conflicts('html');
}

/** A repeated `--allow` extends the comma-separated list. */
export function createAllowOption(): Option {
  return new Option(
    '--allow <anomalies>',
    'comma-separated transaction anomalies to tolerate, such as G2-item; they are still reported',
  ).argParser((text, before: string | undefined) =>
    before === undefined ? text : `${before},${text}`,
  );
}

export function repeatableOption(flags: string, help: string, defaultHelp = 'none'): Option {
  return new Option(flags, help)
    .argParser((text: string, previous: readonly string[]) => [...previous, text])
    .default([], defaultHelp);
}

/** Adds the options of `gong run` that `command` neither defines itself nor omits. */
export function inheritRunOptions(
  command: Command,
  run: Command,
  omitted: readonly string[] = ['--suite', '--defect', '--no-html'],
): void {
  const skipped = new Set([
    '--until-failure',
    '--allow-documented',
    ...omitted,
    ...command.options.map(({ long }) => long),
  ]);
  for (const option of run.options) if (!skipped.has(option.long)) command.addOption(option);
}

/** Returns the request of `gong compare` or `gong sweep`, with the arguments to pass on to its runs. */
export function buildMultiRunRequest<Flags extends SeriesCommandLine['flags']>(
  { run, argv, perform }: CommandContext,
  command: Command,
  flags: Flags,
): SeriesCommandLine<Flags> {
  const names = new Set(run.options.map(({ long }) => long));
  const runArgs = command.options.flatMap((option) => {
    const { long } = option;
    const name = option.attributeName();
    if (typeof long !== 'string' || !names.has(long) || UNFORWARDED_FLAGS.has(long)) return [];
    if (command.getOptionValueSource(name) !== 'cli') return [];
    const value: unknown = command.getOptionValue(name);
    // A flag and its --no- form share one value.
    if (typeof value === 'boolean') return value === option.negate ? [] : [long];
    return [value].flat().flatMap((each) => [long, String(each)]);
  });
  return { flags, argv, perform, runArgs, parseRunArgs: (args) => parseRunArgs(run, args) };
}

/** Parses arguments as `gong run` does, but also accepts `a=1` as a setting without `--set`. */
export function parseRunArgs(run: Command, args: readonly string[]): RunFlags {
  const parser = new Command('run').exitOverride().configureOutput({ outputError: () => {} });
  for (const option of run.options) parser.addOption(option);
  parser.argument('[settings...]').parse(args, { from: 'user' });
  const flags = parser.opts<RunFlags>();
  return { ...flags, set: [...flags.set, ...parser.args] };
}
