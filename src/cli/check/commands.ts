import { type Command, Option } from 'commander';
import type { CheckFlags } from './check.ts';
import type { ConvertFlags } from '../convert/convert.ts';
import type { CommandContext, JsonFlag } from '../run-args.ts';
import { createFlag } from '../../lib/options/command-line.ts';
import { OUTPUT_HEADING } from '../../lib/options/help-groups.ts';

/** The lists of valid names that the help of the history commands shows. */
export interface ValidNamesForHelp {
  readonly models: string;
  readonly engines: string;
  readonly formats: string;
  readonly writable: string;
}

const HISTORY_COMMAND_NAMES = ['check', 'convert', 'stale'];

/** Loads the names from the checker, but only if a history command's help is requested. */
export async function loadValidNamesForHelp(
  argv: readonly string[],
): Promise<ValidNamesForHelp | undefined> {
  if (!HISTORY_COMMAND_NAMES.some((verb) => argv.includes(verb))) return undefined;
  if (!argv.some((word) => /^(?:-h|--help$|help$)/.test(word))) return undefined;
  const { ENGINES, FORMATS, MODELS, WRITERS } = await import('../../../checker/index.ts');
  const listed = (names: Iterable<string>): string => [...names].join(', ');
  return {
    models: listed(MODELS.keys()),
    engines: listed(['auto', ...ENGINES.keys()]),
    formats: listed(FORMATS.keys()),
    writable: listed(WRITERS.keys()),
  };
}

export function addHistoryCommands(context: CommandContext, names?: ValidNamesForHelp): void {
  const { program, setExit } = context;
  addCheckCommand(context, names);
  addConvertCommand(context, names);
  program
    .command('explain-format')
    .description('describe the supported history formats and the operations of each model')
    .argument('[model]', 'show only this model, such as queue')
    .option('--json', 'print the result as JSON')
    .action(async (model: string | undefined, flags: JsonFlag) => {
      const { runExplainFormatCommand } = await import('./explain-format.ts');
      setExit(runExplainFormatCommand(model, flags));
    });
}

export function addCheckCommand(
  { program, setExit }: Pick<CommandContext, 'program' | 'setExit'>,
  names?: ValidNamesForHelp,
): void {
  const check = program
    .command('check')
    .description('check recorded histories or run directories for consistency violations')
    .argument(
      '<files...>',
      'history files (optionally compressed), run directories or archives; runs.zip:PATH ' +
        'selects one history in an archive; - reads standard input',
    )
    .option(
      '--model <name>',
      `model to check against: ${names?.models ?? ''}, list-append, rw-register, eventual-set, eventual-counter, kafka, listing, or ./your-own.ts`,
    )
    .addOption(
      new Option('--workload <file>', 'check against the model of this workload file').conflicts(
        'model',
      ),
    )
    .option(
      '--expect <file>',
      'file of known failures that do not count as violations (run directories only)',
    )
    .option(
      '--budget <time,size>',
      'time and memory limit for reading and checking each file',
      '60s,2GiB',
    )
    .option('--engine <name>', `checking algorithm: ${names?.engines ?? ''}`, 'auto')
    .option(
      '--explain-budget <time>',
      'time limit for minimizing the counterexample of each violation',
      '5s',
    )
    .option(
      '--verify',
      'replay the linearization of each valid key to verify it (the default)',
      true,
    )
    .option('--no-verify', 'skip the verification of the linearizations that the checker finds')
    .option(
      '--isolation <level>',
      'isolation level that list or register transactions must satisfy, such as ' +
        'snapshot-isolation (default: strict-serializable)',
    )
    .addOption(createFlag('allow'))
    .option(
      '--convergence-wait <time>',
      'with an eventual model: reads that begin this long after the last update and fault are final (default: 10s)',
    )
    .option('--merge', 'merge all files into one history, ordered by timestamp')
    .option(
      '--clock-error <time>',
      'maximum clock error, such as 5ms; anomalies within this error are not violations',
    )
    .option(
      '--explain',
      'write explain.md with the evidence, and explain.html with timelines and states',
    )
    .option('--explain-dir <dir>', 'like --explain, but write into this directory');
  addInputOptions(check, names)
    .option(
      '--total <sum>',
      'total balance of all bank accounts (default: the sum in the first read)',
    )
    .optionsGroup(OUTPUT_HEADING)
    .option('--json', 'print one line of JSON per file')
    .option('--verbose', 'print details to standard error')
    .action(async (files: string[], { workload, ...flags }: CheckFlags & { workload?: string }) => {
      const { runCheckCommand } = await import('./check.ts');
      setExit(await runCheckCommand(files, { ...flags, ...(workload && { model: workload }) }));
    });
}

function addConvertCommand({ program, setExit }: CommandContext, names?: ValidNamesForHelp): void {
  const convert = program
    .command('convert')
    .description('convert histories to another format')
    .argument(
      '<files...>',
      'any input that gong check accepts, such as history.edn; - reads standard input',
    )
    .option(
      '--output <path>',
      'output file, or output directory (an existing one, or a new name ending in /) for ' +
        'several histories (default: standard output)',
    )
    .option(
      '--to <format>',
      `output format: ${names?.writable ?? ''} (default: the extension of --output, or jsonl)`,
    );
  addInputOptions(convert, names)
    .option('--verbose', 'print details to standard error')
    .action(async (files: string[], flags: ConvertFlags) => {
      const { runConvertCommand } = await import('../convert/convert.ts');
      setExit(await runConvertCommand(files, flags));
    });
}

export function addInputOptions(command: Command, names: ValidNamesForHelp | undefined): Command {
  return command
    .optionsGroup('Input:')
    .option(
      '--format <name>',
      `input format: ${names?.formats ?? ''} (default: detected from the start of the file)`,
    )
    .addOption(
      new Option(
        '--nil <meaning>',
        'meaning of a read that returns nil: the key is absent, or the result is unknown ' +
          '(default: the convention of the format)',
      ).choices(['absent', 'unknown']),
    )
    .addOption(
      new Option(
        '--initial <value>',
        'initial state of the objects, as JSON or unknown; x=0 sets one key (default: the ' +
          'initial state of the model)',
      ).argParser((value, before: readonly string[] | undefined) => [...(before ?? []), value]),
    )
    .addOption(
      new Option(
        '--values <kind>',
        'with --values text, treat 7 and "7" as equal, for stores that return strings',
      ).choices(['text']),
    )
    .option(
      '--independent',
      'values are [key value] pairs, as in jepsen.independent (default: true if reads are ' +
        'invoked with [key nil])',
    )
    .option(
      '--no-independent',
      'do not split [key value] pairs by key; treat each pair as one value',
    )
    .addOption(
      new Option(
        '--write-results <use>',
        'what to do with the results of writes: check them as the previous value, or ignore them',
      ).choices(['previous', 'ignore']),
    )
    .option(
      '--mapping <file>',
      "JSON file that maps the input's field and function names to Gong's",
    )
    .addOption(
      new Option(
        '--time-unit <unit>',
        'unit of numeric timestamps (default: inferred from field names and magnitudes)',
      ).choices(['ns', 'us', 'ms', 's']),
    )
    .addOption(
      new Option(
        '--time-is <point>',
        'meaning of the time in a log with one time and a duration (default: try both)',
      ).choices(['start', 'end']),
    )
    .addOption(
      new Option('--dates <order>', 'order of day and month in dates such as 1/2/2026').choices([
        'day-first',
        'month-first',
      ]),
    )
    .addOption(
      new Option('--decimal <sign>', 'decimal separator in numbers').choices(['point', 'comma']),
    )
    .addOption(
      new Option(
        '--order <of>',
        'event order to use if timestamps contradict the line order (default: detected per file)',
      ).choices(['lines', 'time']),
    )
    .optionsGroup('');
}
