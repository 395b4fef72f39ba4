import { Command } from 'commander';
import type { RunFlags } from '../run/options.ts';

/** Options of `gong run` that have another meaning, or none, for who does several runs. */
export const OF_RUN_ALONE: ReadonlySet<string> = new Set([
  '--suite',
  '--defect',
  '--duration',
  '--rate',
  '--json',
  '--verbose',
  '--html',
  '--no-html',
]);
/** Those that the runs do not get as they are. */
export const OF_ALL_RUNS: ReadonlySet<string> = new Set([
  '--set',
  '--seed',
  '--results-dir',
  '--dry-run',
  '--json',
]);

/** Reads words as the parser of `gong run` does; `a=1` is a setting also without `--set` before it. */
export type ReadRunWords = (words: readonly string[]) => RunFlags;

/** @param run - the command `gong run` */
export function runWordsReader(run: Command): ReadRunWords {
  return (words) => {
    const parser = new Command('run')
      .exitOverride()
      .configureOutput({ outputError: () => {} })
      .argument('[settings...]');
    for (const option of run.options) parser.addOption(option);
    parser.parse([...words], { from: 'user' });
    const flags = parser.opts<RunFlags>();
    return { ...flags, set: [...flags.set, ...parser.args] };
  };
}

/**
 * What a command line says to `gong run`, among other things, as words of its own.
 *
 * @param command - that has options of `gong run`
 * @param isLeftOut - of an option, by its long name: it is for somebody else
 */
export function wordsForRun(
  command: Command,
  run: Command,
  isLeftOut: (name: string) => boolean,
): readonly string[] {
  const names = new Set(run.options.map(({ long }) => long));
  return command.options.flatMap((option) => {
    const { long } = option;
    const name = option.attributeName();
    if (typeof long !== 'string' || !names.has(long) || isLeftOut(long)) return [];
    if (command.getOptionValueSource(name) !== 'cli') return [];
    const value: unknown = command.getOptionValue(name);
    // `--html` and `--no-html` are one value.
    if (typeof value === 'boolean') return value === option.negate ? [] : [long];
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    return values.flatMap((one) => [long, String(one)]);
  });
}
