/** A shell word: unquoted characters, escapes, quoted strings and redirections such as `2>&1`. */
const WORD = String.raw`(?:[<>]&|[^\s;&|()'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\[^])*")+`;
const SPACE = String.raw`(?:[ \t]|\\\n)`;
const COMMAND = `${WORD}(?:${SPACE}+${WORD})*`;

/** Simple commands joined by `&&`, `||`, `;` or newlines. The group is the last command. */
const LIST = new RegExp(String.raw`^(?:${COMMAND}${SPACE}*(?:&&|\|\||;|\n)\s*)*(${COMMAND})$`);
const ASSIGNMENTS = new RegExp(String.raw`^(?:(?=[A-Za-z_]\w*=)${WORD}(?:${SPACE}+|$))*`);

/** The patterns above do not handle the quoting of here-documents and substitutions. */
const NESTED = /<<|\$[({]|`/;

/** Keywords and built-in commands, which `exec` cannot run. */
const NOT_A_PROGRAM = /^(?:exec|eval|command|source|time|wait|exit|done|fi|esac|[.!}])?(?:\s|$)/;

/**
 * Inserts `exec` before the program of the last command: `cd db && LOG=debug exec ./store`. The store then
 * replaces the shell, so Gong sees the store's own exit status and can wait for a graceful stop.
 *
 * Other scripts, such as pipelines, are returned unchanged. Faults still reach the store, because Gong
 * signals the whole process group.
 */
export function insertExec(script: string): string {
  const trimmed = script.trim();
  const last = NESTED.test(trimmed) ? undefined : LIST.exec(trimmed)?.[1];
  const program = last?.replace(ASSIGNMENTS, '');
  if (program === undefined || NOT_A_PROGRAM.test(program)) return trimmed;
  return `${trimmed.slice(0, -program.length)}exec ${program}`;
}
