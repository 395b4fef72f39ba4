import { type Command, Option } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { PerformRun } from '../../experiments/run/run.ts';
import { addReading, type HistoryNames } from '../check/commands.ts';
import type { StaleFlags } from './stale.ts';

/**
 * Options of `gong run` that have another meaning here, or none: reads are measured, not judged, and they are asked for in
 * all modes. Values must be written once each.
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

/** To a program that has `gong run` already: `--read-modes` takes its load and its faults. */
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
    .description('measure how stale reads were: in a run directory, or in any recorded history')
    .argument('[file]', 'a history as gong check takes it, such as results/latest')
    .option('--model <name>', `what the objects are: ${names?.models ?? ''}`)
    .addOption(
      new Option(
        '--threshold <condition>',
        "'staleness(max) < 200ms' or 'versions(max) < 2', p50 and p99 too; repeatable",
      )
        .argParser((text, before: readonly string[]) => [...before, text])
        .default([], 'none'),
    )
    .option('--csv <path>', 'write each stale read there (of a run directory: its stale.csv)');
  addReading(stale, names)
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .option(
      '--read-modes <modes>',
      'instead of a file: run each of these modes, by comma, or all, with the same load and faults, and compare them. ' +
        'The options below are those of gong run',
    );
  for (const option of run?.options ?? []) {
    if (!OF_RUN_ALONE.has(option.long ?? '')) stale.addOption(option);
  }
  stale.action(async (file: string | undefined, flags: StaleFlags) => {
    const { staleVerb } = await import('./stale.ts');
    setExit(await staleVerb(file, flags, argv, perform));
  });
}
