import type { Argument, Command, Option } from 'commander';

/** What may stand in one place of a command line. */
export interface Taken {
  readonly words: readonly string[];
  readonly paths: 'files' | 'directories' | undefined;
  /** Several words, parted by commas. */
  readonly isList: boolean;
}

export interface KnownOption {
  /** `--json`, `-V`. */
  readonly names: readonly string[];
  readonly about: string;
  /** Undefined when nothing follows it. */
  readonly takes: Taken | undefined;
}

export interface KnownCommand {
  /** `image build`; empty for gong itself. */
  readonly place: string;
  /** The words that may follow, each with what it is. */
  readonly verbs: ReadonlyMap<string, string>;
  readonly options: readonly KnownOption[];
  /** What it takes beside options; undefined for nothing. */
  readonly takes: Taken | undefined;
}

/** Options that take a built-in name or the path of a module. */
const NAME_OR_FILE = /^(?:.* --target|check --model)$/;

type Words = ReadonlyMap<string, readonly string[]>;

/** Every command of the program as its parser knows it, with the words that Gong knows for each place. */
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

/** @param place - the command and the option: `run --target` */
function takenBy(option: Option, place: string, words: Words): Taken | undefined {
  if (!option.required && !option.optional) return undefined;
  const form = NAME_OR_FILE.test(place) ? '<file>' : (/<.*/.exec(option.flags)?.[0] ?? '');
  return taken(form, option, words.get(place));
}

/** @param form - how help calls the value: what is called a file, a path or a directory is one */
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

/** What a list has room for: as far as the first pause. */
function brief(text: string): string {
  return text.split(/[:;(]|, /)[0]?.trim() ?? '';
}
