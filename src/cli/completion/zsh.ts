import type { CompletionCommand } from './commands.ts';
import { posixTable } from './posix.ts';

export function zshScript(commands: readonly CompletionCommand[]): string {
  return `#compdef gong
# Zsh completion for gong. To install it, write it into a directory of $fpath:
#   mkdir -p ~/.zfunc && npx gong completion zsh > ~/.zfunc/_gong
# and in ~/.zshrc: fpath=(~/.zfunc $fpath); autoload -Uz compinit && compinit
# If you run gong with npx: alias gong='npx gong'

${posixTable(commands)}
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
