import { type ArgumentCompletions, type CompletionCommand, quoteCommandPaths } from './commands.ts';

/**
 * Generates the functions that bash and zsh share. `_gong_place` stores the current subcommand in
 * `at`. `_gong_known` sets the completions: `given` holds values, `flags` options, `paths` is
 * `files` or `directories`, and `list` is set for comma-separated values.
 */
function generateShellFunctions(commands: readonly CompletionCommand[]): string {
  return `_gong_place() {
  at=''
  local word
  for word in "$@"; do
    case "$at $word" in
      ${quoteCommandPaths(commands).join('|')}) at="$at $word" ;;
    esac
  done
}

# $1: the word before the one that is completed
_gong_known() {
  given='' flags='' paths='' list=''
  case "$at $1" in
${commands.flatMap(formatOptionCases).join('\n')}
  esac
  case "$at" in
${commands.map(formatCommandCase).join('\n')}
  esac
}
`;
}

/** Generates the cases for options that take a value. Only that value can follow such an option. */
function formatOptionCases({ commandPath, options }: CompletionCommand): readonly string[] {
  return options.flatMap(({ names, takes }) => {
    if (takes === undefined) return [];
    const words = names.map((name) => `'${commandPath} ${name}'`).join('|');
    return [`    ${words}) ${[...formatCompletionVariables(takes), 'return'].join('; ')} ;;`];
  });
}

function formatCommandCase({ commandPath, verbs, options, takes }: CompletionCommand): string {
  const words = [...verbs.keys(), ...(takes?.words ?? [])];
  const flags = options.flatMap(({ names }) => names).join(' ');
  const what = formatCompletionVariables({ words, paths: takes?.paths, isList: false });
  return `    '${commandPath}') ${[...what, `flags='${flags}'`].join('; ')} ;;`;
}

function formatCompletionVariables({
  words,
  paths,
  isList,
}: ArgumentCompletions): readonly string[] {
  return [
    ...(words.length === 0 ? [] : [`given='${words.join(' ')}'`]),
    ...(paths === undefined ? [] : [`paths=${paths}`]),
    ...(isList ? ['list=1'] : []),
  ];
}

/** Generates the bash completion script. The script also works with bash 3.2, which macOS ships. */
export function bashScript(commands: readonly CompletionCommand[]): string {
  return `# Bash completion for gong. To install it:
#   mkdir -p ~/.local/share/bash-completion/completions
#   npx gong completion bash > ~/.local/share/bash-completion/completions/gong
# or load it in ~/.bashrc: source FILE. If you run gong with npx: alias gong='npx gong'

${generateShellFunctions(commands)}
_gong() {
  local at given flags paths list value previous lead='' behind='' word
  local -a typed
  # COMP_WORDS is unusable, because bash splits it at colons and equals signs.
  read -a typed <<< "\${COMP_LINE:0:COMP_POINT}"
  case "\${COMP_LINE:0:COMP_POINT}" in *[[:space:]]) typed[\${#typed[@]}]='' ;; esac
  local last=$((\${#typed[@]} - 1))
  value=\${typed[last]} previous=\${typed[last - 1]}
  case "$value" in --*=*) previous=\${value%%=*} value=\${value#*=} ;; esac
  _gong_place "\${typed[@]:1:last - 1}"
  _gong_known "$previous"
  case "$value" in -*) given="$given $flags" paths='' ;; esac
  [ -z "$given$paths" ] && given=$flags
  if [ -n "$list" ]; then
    case "$value" in *,*) lead=\${value%,*}, ;; esac
  fi
  # A completion that ends with a colon is followed by a path.
  word=\${value#"$lead"} word=\${word%%:*}:
  case " $given " in *" $word "*)
    case "$value" in "$lead$word"*) lead=$lead$word given='' paths=files ;; esac ;;
  esac
  COMPREPLY=($(compgen -P "$lead" -W "$given" -- "\${value#"$lead"}"))
  if [ -n "$paths" ]; then
    compopt -o filenames 2> /dev/null
    [ "$paths" = files ] && paths=-f || paths=-d
    while IFS= read -r word; do
      COMPREPLY[\${#COMPREPLY[@]}]=$lead$word
    done < <(compgen "$paths" -- "\${value#"$lead"}")
  fi
  case "\${COMPREPLY[0]}" in *[:=]) compopt -o nospace 2> /dev/null ;; esac
  # Bash replaces only the text after the last word-break character.
  word=\${COMP_WORDBREAKS//[!:=]/}
  if [ -n "$word" ]; then
    behind=\${value##*[$word]} behind=\${value%"$behind"}
    COMPREPLY=("\${COMPREPLY[@]#"$behind"}")
  fi
}
complete -F _gong gong
`;
}

export function zshScript(commands: readonly CompletionCommand[]): string {
  return `#compdef gong
# Zsh completion for gong. To install it, write it into a directory of $fpath:
#   mkdir -p ~/.zfunc && npx gong completion zsh > ~/.zfunc/_gong
# and in ~/.zshrc: fpath=(~/.zfunc $fpath); autoload -Uz compinit && compinit
# If you run gong with npx: alias gong='npx gong'

${generateShellFunctions(commands)}
_gong() {
  local at given flags paths list previous=\${words[CURRENT-1]} word
  case "$PREFIX" in --*=*) previous=\${PREFIX%%=*}; compset -P 1 '*=' ;; esac
  _gong_place "\${(@)words[2,CURRENT-1]}"
  _gong_known "$previous"
  case "$PREFIX" in -*) given="$given $flags" paths='' ;; esac
  [[ -z "$given$paths" ]] && given=$flags
  [[ -n "$list" ]] && compset -P '*,'
  # A completion that ends with a colon is followed by a path.
  word=\${PREFIX%%:*}:
  if [[ "$PREFIX" == "$word"* && " $given " == *" $word "* ]]; then
    compset -P 1 '*:'
    given='' paths=files
  fi
  local -a full prefixes
  full=(\${(M)\${=given}:#*[^:=]}) prefixes=(\${(M)\${=given}:#*[:=]})
  compadd -a full
  compadd -S '' -a prefixes
  case "$paths" in
    files) _files ;;
    directories) _files -/ ;;
  esac
}
if [[ "$funcstack[1]" = _gong ]]; then _gong "$@"; else compdef _gong gong; fi
`;
}
