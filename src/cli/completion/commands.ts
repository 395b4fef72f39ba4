import type { Argument, Command, Option } from 'commander';

export interface Taken {
  readonly words: readonly string[];
  readonly paths: 'files' | 'directories' | undefined;
  readonly isList: boolean;
}

export interface KnownOption {
  /** The long and short names, such as `--json` and `-V`. */
  readonly names: readonly string[];
  readonly about: string;
  /** Undefined if the option takes no value. */
  readonly takes: Taken | undefined;
}

export interface KnownCommand {
  /** The subcommand path, such as `image build`; empty for gong itself. */
  readonly place: string;
  readonly verbs: ReadonlyMap<string, string>;
  readonly options: readonly KnownOption[];
  /** The values of the positional argument; undefined if the command has none. */
  readonly takes: Taken | undefined;
}

/** Options that take a built-in name or the path of a module. */
const NAME_OR_FILE = /^(?:.* --target|check --model)$/;

type Words = ReadonlyMap<string, readonly string[]>;

/** Lists every command of the parser with the completions of its options and arguments. */
export function commandsOf(program: Command, words: Words): readonly KnownCommand[] {
  return described(program, '', words);
}

function described(command: Command, place: string, words: Words): readonly KnownCommand[] {
  const help = command.createHelp();
  const verbs = help.visibleCommands(command);
  const at = (name: string): string => `${place} ${name}`.trimStart();
  const [argument] = command.registeredArguments;
  return [
    {
      place,
      verbs: new Map(verbs.map((verb) => [verb.name(), brief(verb.description())])),
      options: help.visibleOptions(command).map((option) => ({
        names: [option.long, option.short].filter((name) => name !== undefined),
        about: brief(option.description),
        takes: takenBy(option, at(option.long ?? ''), words),
      })),
      takes:
        argument === undefined
          ? undefined
          : taken(`<${argument.name()}>`, argument, words.get(at(argument.name()))),
    },
    ...command.commands.flatMap((verb) => described(verb, at(verb.name()), words)),
  ];
}

/** @param place - the command and the option, such as `run --target` */
function takenBy(option: Option, place: string, words: Words): Taken | undefined {
  if (!option.required && !option.optional) return undefined;
  const form = NAME_OR_FILE.test(place) ? '<file>' : (/<.*/.exec(option.flags)?.[0] ?? '');
  return taken(form, option, words.get(place));
}

/** @param form - the placeholder in the help; `<file>`, `<path>` and `<dir>` complete paths */
function taken(
  form: string,
  { argChoices }: Pick<Option | Argument, 'argChoices'>,
  words: readonly string[] = argChoices ?? [],
): Taken {
  const isFile = /^<(files?|path)>/.test(form);
  return {
    words,
    paths: isFile ? 'files' : form === '<dir>' ? 'directories' : undefined,
    isList: form === '<kinds>',
  };
}

/** Shortens a description to its first clause, so that it fits in a completion menu. */
function brief(text: string): string {
  return text.split(/[:;(]|, /)[0]?.trim() ?? '';
}
