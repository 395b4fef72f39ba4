import type { KnownCommand, Taken } from './commands.ts';

/**
 * Generates the functions that bash and zsh share. `_gong_place` stores the current subcommand in
 * `at`. `_gong_known` sets the completions: `given` holds values, `flags` options, `paths` is
 * `files` or `directories`, and `list` is set for comma-separated values.
 */
export function posixTable(commands: readonly KnownCommand[]): string {
  const places = commands.filter(({ place }) => place !== '').map(({ place }) => `' ${place}'`);
  return `_gong_place() {
  at=''
  local word
  for word in "$@"; do
    case "$at $word" in
      ${places.join('|')}) at="$at $word" ;;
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
function optionCases({ place, options }: KnownCommand): readonly string[] {
  return options.flatMap(({ names, takes }) => {
    if (takes === undefined) return [];
    const words = names.map((name) => `'${place === '' ? '' : ` ${place}`} ${name}'`).join('|');
    return [`    ${words}) ${[...settings(takes), 'return'].join('; ')} ;;`];
  });
}

function commandCase({ place, verbs, options, takes }: KnownCommand): string {
  const words = [...verbs.keys(), ...(takes?.words ?? [])];
  const flags = options.flatMap(({ names }) => names).join(' ');
  const what = settings({ words, paths: takes?.paths, isList: false });
  return `    '${place === '' ? '' : ` ${place}`}') ${[...what, `flags='${flags}'`].join('; ')} ;;`;
}

function settings({ words, paths, isList }: Taken): readonly string[] {
  return [
    ...(words.length === 0 ? [] : [`given='${words.join(' ')}'`]),
    ...(paths === undefined ? [] : [`paths=${paths}`]),
    ...(isList ? ['list=1'] : []),
  ];
}
