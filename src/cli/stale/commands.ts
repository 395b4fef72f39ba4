import { type Command, Option } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { PerformRun } from '../../experiments/run/run.ts';
import { addReading, type HistoryNames } from '../check/commands.ts';
import type { StaleFlags } from './stale.ts';

/**
 * The options of `gong run` that `gong stale` omits or redefines. It measures reads in several
 * modes instead of checking them, and it needs unique written values.
 */
const OF_RUN_ALONE = new Set([
  '--defect',
  '--values',
  '--read-mode',
  '--threshold',
  '--expect',
  '--stop-on-violation',
  '--no-stop-on-violation',
  '--json',
  '--verbose',
]);

/** Adds `gong stale`. The program must already have `gong run`, whose options it inherits. */
export function addStale(
  program: Command,
  argv: readonly string[],
  names: HistoryNames | undefined,
  setExit: (code: ExitCode) => void,
  perform?: PerformRun,
): void {
  const run = program.commands.find((command) => command.name() === 'run');
  const stale = program
    .command('stale')
    .description('measure read staleness in a recorded history, or compare read modes')
    .argument('[file]', 'history file or run directory, such as results/latest')
    .option('--model <name>', `data model of the history: ${names?.models ?? ''}`)
    .addOption(
      new Option(
        '--threshold <condition>',
        "exit with 3 unless the condition holds, such as 'staleness(max) < 200ms' or " + "'versions(p99) < 2'; statistics are p50, p99 and max; repeatable",
      )
        .argParser((text, before: readonly string[]) => [...before, text])
        .default([], 'none'),
    )
    .option('--csv <path>', 'write every stale read to this CSV file (default for a run directory: its stale.csv)');
  addReading(stale, names)
    .option('--json', 'print the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .option(
      '--read-modes <modes>',
      'instead of reading a file, run these read modes (comma-separated, or all) with the ' + 'same load and faults and compare them; the options of gong run below apply to these ' + 'runs',
    );
  for (const option of run?.options ?? []) {
    if (!OF_RUN_ALONE.has(option.long ?? '')) stale.addOption(option);
  }
  stale.action(async (file: string | undefined, flags: StaleFlags) => {
    const { staleVerb } = await import('./stale.ts');
    setExit(await staleVerb(file, flags, argv, perform));
  });
}
