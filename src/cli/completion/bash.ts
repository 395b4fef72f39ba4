import type { CompletionCommand } from './commands.ts';
import { posixTable } from './posix.ts';

/** Generates the bash completion script. The script also works with bash 3.2, which macOS ships. */
export function bashScript(commands: readonly CompletionCommand[]): string {
  return `# Bash completion for gong. To install it:
#   mkdir -p ~/.local/share/bash-completion/completions
#   npx gong completion bash > ~/.local/share/bash-completion/completions/gong
# or load it in ~/.bashrc: source FILE. If you run gong with npx: alias gong='npx gong'

${posixTable(commands)}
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
