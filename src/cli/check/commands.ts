import { type Command, Option } from 'commander';
import type { CheckFlags } from './check.ts';
import type { ConvertFlags } from '../convert/convert.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { ExplainFormatFlags } from './explain-format.ts';

/** What flags of these verbs may name, for their help. */
export interface HistoryNames {
  readonly models: string;
  readonly engines: string;
  readonly formats: string;
  readonly writable: string;
}

const VERBS = ['check', 'convert', 'stale'];

/** @returns undefined where nobody asks for the help of such a verb */
export async function historyNames(argv: readonly string[]): Promise<HistoryNames | undefined> {
  if (!VERBS.some((verb) => argv.includes(verb))) return undefined;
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

/** The verbs that read histories which anyone recorded. */
export function addHistoryCommands(
  program: Command,
  names: HistoryNames | undefined,
  setExit: (code: ExitCode) => void,
): void {
  addCheck(program, names, setExit);
  addConvert(program, names, setExit);
  program
    .command('explain-format')
    .description(
      'show in what a history may be written, and what operations of each model look like',
    )
    .argument('[model]', 'such as queue')
    .option('--json', 'all of it as JSON')
    .action(async (model: string | undefined, flags: ExplainFormatFlags) => {
      const { explainFormatVerb } = await import('./explain-format.ts');
      setExit(explainFormatVerb(model, flags));
    });
}

function addCheck(
  program: Command,
  names: HistoryNames | undefined,
  setExit: (code: ExitCode) => void,
): void {
  const check = program
    .command('check')
    .description('judge recorded histories: files of any known format, or run directories')
    .argument(
      '<files...>',
      'histories, compressed or not; directories of runs and archives, which stand for the history in them; ' +
        'runs.zip:PATH for one of several; - for standard input',
    )
    .option(
      '--model <name>',
      `what a correct object does: ${names?.models ?? ''}, list-append, rw-register, or ./your-own.ts`,
    )
    .option('--expect <file>', 'known failures: violations that do not count, of run directories')
    .option('--budget <time,size>', 'what reading and checking may use for each file', '60s,2GiB')
    .option('--engine <name>', `how it is decided: ${names?.engines ?? ''}`, 'auto')
    .option(
      '--explain-budget <time>',
      'how long to look for a small counterexample of each violation',
      '5s',
    )
    .option('--verify', 'replay the order that proves a key linearizable (the default)', true)
    .option('--no-verify', 'do not')
    .option(
      '--isolation <level>',
      'what transactions on lists or registers must keep, such as snapshot-isolation ' +
        '(default: strict-serializable)',
    )
    .option('--merge', 'all files are logs of one history, in the order of their times')
    .option(
      '--clock-error <time>',
      'how far clocks may have been off, such as 5ms: what that explains is no violation',
    )
    .option(
      '--explain',
      'write explain.md, with timelines, for what is not linearizable, or with the anomalies of transactions',
    )
    .option('--explain-dir <dir>', 'the same, into this directory');
  addReading(check, names)
    .option(
      '--total <sum>',
      'what the accounts of a bank hold together (default: what the first read finds)',
    )
    .option('--json', 'one line of JSON per file on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (files: string[], flags: CheckFlags) => {
      const { checkVerb } = await import('./check.ts');
      setExit(await checkVerb(files, flags));
    });
}

function addConvert(
  program: Command,
  names: HistoryNames | undefined,
  setExit: (code: ExitCode) => void,
): void {
  const convert = program
    .command('convert')
    .description('write histories in another format')
    .argument('<files...>', 'as gong check takes them, such as history.edn; - for standard input')
    .option(
      '--output <path>',
      'a file, or a directory for any number of them: one that is there, or a new name that ends with / ' +
        '(default: standard output)',
    )
    .option(
      '--to <format>',
      `${names?.writable ?? ''} (default: what --output ends with, or jsonl)`,
    );
  addReading(convert, names)
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (files: string[], flags: ConvertFlags) => {
      const { convertVerb } = await import('../convert/convert.ts');
      setExit(await convertVerb(files, flags));
    });
}

/** How a history is to be read, where its format leaves that open. */
export function addReading(command: Command, names: HistoryNames | undefined): Command {
  return command
    .option(
      '--format <name>',
      `${names?.formats ?? ''} (default: found by what the file begins with)`,
    )
    .addOption(
      new Option(
        '--nil <meaning>',
        'what a read that got nil has seen: no value, or nothing that is known (default: what its source means)',
      ).choices(['absent', 'unknown']),
    )
    .addOption(
      new Option(
        '--initial <value>',
        'what objects held at first, as JSON, or unknown; of one key x=0 (default: what new ones hold)',
      ).argParser((value, before: readonly string[] | undefined) => [...(before ?? []), value]),
    )
    .addOption(
      new Option(
        '--values <kind>',
        'text: 7 and "7" are one value, as for stores that give back texts',
      ).choices(['text']),
    )
    .option(
      '--independent',
      'values are [key value] pairs, as in jepsen.independent (default: if reads are invoked with [key nil])',
    )
    .option('--no-independent', 'pairs are values of one object')
    .option('--mapping <file>', 'how the file calls what a history has')
    .addOption(
      new Option(
        '--time-unit <unit>',
        'what numbers of time count (default: found by their names and sizes)',
      ).choices(['ns', 'us', 'ms', 's']),
    )
    .addOption(
      new Option('--dates <order>', 'which number of 1/2/2026 is the day').choices([
        'day-first',
        'month-first',
      ]),
    )
    .addOption(
      new Option('--decimal <sign>', 'what stands before the fractions of numbers').choices([
        'point',
        'comma',
      ]),
    )
    .addOption(
      new Option(
        '--order <of>',
        'what counts where times contradict the order of the lines (default: found for each file)',
      ).choices(['lines', 'time']),
    );
}
