import type { Command } from 'commander';
import { shellQuote } from '../lib/text.ts';

/** Names that users take for each other. A similar spelling would suggest the wrong one, or none. */
const SYNONYMS: readonly (readonly string[])[] = [
  ['--nemesis', '--nemeses', '--faults', '--fault'],
  ['--duration', '--budget'],
  ['nemeses', 'faults', 'fault'],
];

/** Returns the option or subcommand of `command` that an unknown word probably means. */
export function findSynonym(command: Command, word: string): string | undefined {
  const known = [
    // A budget with a size limits the checker, and not the length of the command.
    ...command.options.filter(({ flags }) => !flags.includes('size')).map(({ long }) => long),
    ...command.commands.map((one) => one.name()),
  ];
  return SYNONYMS.find((names) => names.includes(word))?.find((name) => known.includes(name));
}

/** The flags that an argument of each form may belong to. The first one that is not yet used counts. */
const FLAGS_BY_FORM: readonly (readonly [RegExp, ...string[]])[] = [
  [/^[a-z][a-z\d+]*:\/\//i, '--endpoints'],
  [/compose[^/]*\.ya?ml$/i, '--compose'],
  [/\.json$/i, '--schedule'],
  [/\.(sql|pgbench)(@[\d.]+)?$/i, '--workload'],
  [/(workload|model)[^/]*\.m?[jt]s$/i, '--workload'],
  [/\.m?[jt]s$/i, '--target', '--workload'],
];

/** Returns arguments that a command does not take with their likely flags; undefined unless all have one. */
export function suggestFlags(command: Command, args: readonly string[]): string | undefined {
  const unused = new Set(
    command.options
      .filter((one) => command.getOptionValueSource(one.attributeName()) !== 'cli')
      .map(({ long }) => long),
  );
  const suggestions = args.map((arg) => {
    const [, ...flags] = FLAGS_BY_FORM.find(([form]) => form.test(arg)) ?? [];
    const flag = flags.find((one) => unused.delete(one));
    // A URL may hold a password.
    return flag && `${flag} ${flag === '--endpoints' ? 'URL' : shellQuote(arg)}`;
  });
  return suggestions.includes(undefined) ? undefined : suggestions.join(' ');
}
