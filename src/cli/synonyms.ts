import type { Command } from 'commander';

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
