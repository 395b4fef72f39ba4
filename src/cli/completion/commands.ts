import type { Argument, Command, Option } from 'commander';

export interface ArgumentCompletions {
  readonly words: readonly string[];
  readonly paths: 'files' | 'directories' | undefined;
  readonly isList: boolean;
}

export interface CompletionOption {
  /** The long and short names, such as `--json` and `-V`. */
  readonly names: readonly string[];
  readonly about: string;
  /** Undefined if the option takes no value. */
  readonly takes: ArgumentCompletions | undefined;
}

export interface CompletionCommand {
  /** The subcommands, each after a space: ` image build`. Empty for gong itself. */
  readonly commandPath: string;
  readonly verbs: ReadonlyMap<string, string>;
  readonly options: readonly CompletionOption[];
  /** The values of the positional argument; undefined if the command has none. */
  readonly takes: ArgumentCompletions | undefined;
}

/** Options that take a built-in name or the path of a module. */
const NAME_OR_PATH_OPTION_PATTERN = /^(?:.* --target|check --model)$/;

type CompletionsByOption = ReadonlyMap<string, readonly string[]>;

/** Lists a command and its subcommands with the completions of their options and arguments. */
export function listCommands(
  command: Command,
  words: CompletionsByOption,
  commandPath = '',
): readonly CompletionCommand[] {
  const help = command.createHelp();
  const verbs = help.visibleCommands(command);
  const at = (name: string): string => `${commandPath} ${name}`.trimStart();
  const [argument] = command.registeredArguments;
  return [
    {
      commandPath,
      verbs: new Map(verbs.map((verb) => [verb.name(), shortenToFirstClause(verb.description())])),
      options: help.visibleOptions(command).map((option) => ({
        names: [option.long, option.short].filter((name) => name !== undefined),
        about: shortenToFirstClause(option.description),
        takes: describeOptionValues(option, at(option.long ?? ''), words),
      })),
      takes:
        argument === undefined
          ? undefined
          : describeArgumentValues(
              `<${argument.name()}>`,
              argument,
              words.get(at(argument.name())),
            ),
    },
    ...command.commands.flatMap((verb) =>
      listCommands(verb, words, `${commandPath} ${verb.name()}`),
    ),
  ];
}

/** @param commandPath - the command and the option, such as `run --target` */
function describeOptionValues(
  option: Option,
  commandPath: string,
  words: CompletionsByOption,
): ArgumentCompletions | undefined {
  if (!option.required && !option.optional) return undefined;
  const form = NAME_OR_PATH_OPTION_PATTERN.test(commandPath)
    ? '<file>'
    : (/<.*/.exec(option.flags)?.[0] ?? '');
  return describeArgumentValues(form, option, words.get(commandPath));
}

/** @param form - the placeholder in the help; `<file>`, `<path>` and `<dir>` complete paths */
function describeArgumentValues(
  form: string,
  { argChoices }: Pick<Option | Argument, 'argChoices'>,
  words: readonly string[] = argChoices ?? [],
): ArgumentCompletions {
  const isFile = /^<(files?|path)>/.test(form);
  return {
    words,
    paths: isFile ? 'files' : form === '<dir>' ? 'directories' : undefined,
    isList: form === '<kinds>',
  };
}

/** Shortens a description to its first clause, so that it fits in a completion menu. */
function shortenToFirstClause(text: string): string {
  return text.split(/[:;(]|, /)[0]?.trim() ?? '';
}

/** Returns the quoted path of every subcommand, for the shell code that finds the current one. */
export function quoteCommandPaths(commands: readonly CompletionCommand[]): readonly string[] {
  return commands.flatMap(({ commandPath }) => (commandPath === '' ? [] : `'${commandPath}'`));
}
