import type { CompletionCommand, AcceptedValues } from './commands.ts';

/**
 * Generates the functions that bash and zsh share. `_gong_place` stores the current subcommand in
 * `at`. `_gong_known` sets the completions: `given` holds values, `flags` options, `paths` is
 * `files` or `directories`, and `list` is set for comma-separated values.
 */
export function posixTable(commands: readonly CompletionCommand[]): string {
  const commandPaths = commands
    .filter(({ commandPath }) => commandPath !== '')
    .map(({ commandPath }) => `' ${commandPath}'`);
  return `_gong_place() {
  at=''
  local word
  for word in "$@"; do
    case "$at $word" in
      ${commandPaths.join('|')}) at="$at $word" ;;
    esac
  done
}

# $1: the word before the one that is completed
_gong_known() {
  given='' flags='' paths='' list=''
  case "$at $1" in
${commands.flatMap(optionCases).join('\n')}
  esac
  case "$at" in
${commands.map(commandCase).join('\n')}
  esac
}
`;
}

/** Generates the cases for options that take a value. Only that value can follow such an option. */
function optionCases({ commandPath, options }: CompletionCommand): readonly string[] {
  return options.flatMap(({ names, takes }) => {
    if (takes === undefined) return [];
    const words = names
      .map((name) => `'${commandPath === '' ? '' : ` ${commandPath}`} ${name}'`)
      .join('|');
    return [`    ${words}) ${[...shellAssignments(takes), 'return'].join('; ')} ;;`];
  });
}

function commandCase({ commandPath, verbs, options, takes }: CompletionCommand): string {
  const words = [...verbs.keys(), ...(takes?.words ?? [])];
  const flags = options.flatMap(({ names }) => names).join(' ');
  const what = shellAssignments({ words, paths: takes?.paths, isList: false });
  return `    '${commandPath === '' ? '' : ` ${commandPath}`}') ${[...what, `flags='${flags}'`].join('; ')} ;;`;
}

function shellAssignments({ words, paths, isList }: AcceptedValues): readonly string[] {
  return [
    ...(words.length === 0 ? [] : [`given='${words.join(' ')}'`]),
    ...(paths === undefined ? [] : [`paths=${paths}`]),
    ...(isList ? ['list=1'] : []),
  ];
}
