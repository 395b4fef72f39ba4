import { usageError } from '../../lib/failure-message.ts';

/** A shell word: unquoted characters, escapes, quoted strings and redirections such as `2>&1`. */
const SHELL_WORD_PATTERN = String.raw`(?:[<>]&|[^\s;&|()'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\[^])*")+`;
const SHELL_SPACE_PATTERN = String.raw`(?:[ \t]|\\\n)`;
const SIMPLE_COMMAND_PATTERN = `${SHELL_WORD_PATTERN}(?:${SHELL_SPACE_PATTERN}+${SHELL_WORD_PATTERN})*`;

/** Simple commands joined by `&&`, `||`, `;` or newlines. The group is the last command. */
const COMMAND_LIST_PATTERN = new RegExp(
  String.raw`^(?:${SIMPLE_COMMAND_PATTERN}${SHELL_SPACE_PATTERN}*(?:&&|\|\||;|\n)\s*)*(${SIMPLE_COMMAND_PATTERN})$`,
);
const ENV_ASSIGNMENTS_PATTERN = new RegExp(
  String.raw`^(?:(?=[A-Za-z_]\w*=)${SHELL_WORD_PATTERN}(?:${SHELL_SPACE_PATTERN}+|$))*`,
);

/** The patterns above do not handle the quoting of here-documents and substitutions. */
const UNHANDLED_SHELL_PATTERN = /<<|\$[({]|`/;

/** Keywords and built-in commands, which `exec` cannot run. */
const SHELL_BUILTIN_PATTERN =
  /^(?:exec|eval|command|source|time|wait|exit|done|fi|esac|[.!}])?(?:\s|$)/;

/** The placeholders of `--start`, each with the field of the launch request and the code that fill it. */
const PLACEHOLDERS: ReadonlyMap<string, readonly [field: string, code: string]> = new Map([
  ['id', ['node', 'node']],
  ['index', ['node', 'node.slice(1)']],
  ['host', ['host', 'host']],
  ['port', ['clientPort', 'clientPort']],
  ['peerPort', ['peerPort', 'peerPort']],
  ['data', ['dataDir', 'dataDir']],
  ['peers', ['peers', "peers.map((one) => `${one.host}:${one.port}`).join(',')"]],
  ['members', ['nodes', "nodes.map((one) => `${one.id}=${one.host}:${one.peerPort}`).join(',')"]],
  ['clientUrls', ['nodes', "nodes.map((one) => `http://${one.host}:${one.clientPort}`).join(',')"]],
]);
/** A shell variable such as `${HOME}` is no placeholder. */
const PLACEHOLDER_PATTERN = /(?<!\$)\{([A-Za-z][\w-]*)\}/g;

/**
 * Returns the names of the placeholders in a start command.
 *
 * @throws UserError (`usage`, GONG-E388) for an unknown placeholder
 */
export function listPlaceholders(start: string): readonly string[] {
  const names = Array.from(start.matchAll(PLACEHOLDER_PATTERN), ([, name = '']) => name);
  const unknown = names.find((name) => !PLACEHOLDERS.has(name));
  if (unknown === undefined) return names;
  throw usageError({
    code: 'GONG-E388',
    what: `--start has the unknown placeholder {${unknown}}`,
    why: `the placeholders are ${[...PLACEHOLDERS.keys()].map((name) => `{${name}}`).join(', ')}`,
    fix: `correct the name; if the braces belong to the command, write { ${unknown} } or use a script`,
  });
}

/** Generates the `launch` function of a target file. */
export function generateLaunchCode(start: string): string {
  const fields = new Set(listPlaceholders(start).map((name) => PLACEHOLDERS.get(name)?.[0]));
  const command = prefixLastCommandWithExec(start)
    .replaceAll(/[\\`]|\$\{/g, (found) => `\\${found}`)
    .replaceAll(PLACEHOLDER_PATTERN, (_, name: string) => `\${${PLACEHOLDERS.get(name)?.[1]}}`);
  const given = fields.size === 0 ? '()' : `({ ${[...fields].join(', ')} })`;
  return `  // Gong starts each node with this command, so it can also kill and pause the node.
  launch: ${given} => ({
    command: 'sh',
    args: ['-c', \`${command}\`],
  }),
`;
}

/**
 * Inserts `exec` before the program of the last command: `cd db && LOG=debug exec ./store`. The store then
 * replaces the shell, so Gong sees the store's own exit status and can wait for a graceful stop.
 *
 * Other scripts, such as pipelines, are returned unchanged. Faults still reach the store, because Gong
 * signals the whole process group.
 */
export function prefixLastCommandWithExec(script: string): string {
  const trimmed = script.trim();
  const last = UNHANDLED_SHELL_PATTERN.test(trimmed)
    ? undefined
    : COMMAND_LIST_PATTERN.exec(trimmed)?.[1];
  const program = last?.replace(ENV_ASSIGNMENTS_PATTERN, '');
  if (program === undefined || SHELL_BUILTIN_PATTERN.test(program)) return trimmed;
  return `${trimmed.slice(0, -program.length)}exec ${program}`;
}
