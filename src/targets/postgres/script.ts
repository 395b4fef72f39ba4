import { errorMessage } from '../../lib/text.ts';
import type { QueryFunction } from '../sql/wire.ts';

/** A statement cannot run in a transaction, uses a new value of an enum, or commits in a procedure. */
const NEEDS_OWN_TRANSACTION_SQLSTATES: readonly unknown[] = ['25001', '55P04', '2D000'];
const TRANSACTION_END_PATTERN = /^(?:commit|end|rollback|abort)\b/i;
/** pg_dump writes these around its output. They only forbid other commands of psql in between. */
const RESTRICT_COMMAND_PATTERN = /\\(?:un)?restrict[ \t]+[a-zA-Z\d]+[ \t]*(?=[\r\n]|$)/y;

/** The tokens of PostgreSQL's manual, §4.1. A doubled quote counts as the start of another token. */
const TOKEN_PATTERN = new RegExp(
  [
    /--[^\r\n]*|\/\*/,
    /[eE]'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"/,
    /(\$[\p{L}\d_]*\$)[^]*?\1/u,
    /[\p{L}_][\p{L}\d_$]*|\S/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);

export interface ScriptStatement {
  readonly sql: string;
  /** The position of the statement in its script. */
  readonly offset: number;
}

/**
 * Sends the statements of a script one by one, as psql does. A script that works as a single
 * transaction runs as one, because it may rely on that, for example with deferred constraints.
 *
 * @throws before it sends anything, if the script needs psql
 */
export async function runPostgresScript(query: QueryFunction, text: string): Promise<void> {
  const script = removePsqlCommands(text);
  const statements = splitStatements(script);
  if (!statements.some(({ sql }) => TRANSACTION_END_PATTERN.test(sql))) {
    try {
      return void (await query(script));
    } catch (error) {
      if (!NEEDS_OWN_TRANSACTION_SQLSTATES.includes(Reflect.get(Object(error), 'code')))
        throw error;
    }
  }
  for (const { sql, offset } of statements) {
    await query(sql).catch((cause: unknown) => {
      throw new Error(`line ${lineAt(script, offset)}: ${errorMessage(cause)}`, { cause });
    });
  }
}

/**
 * Removes `\restrict` and `\unrestrict`, and keeps the numbers of all lines.
 *
 * @throws for any other backslash command, and for the data of `COPY … FROM stdin`
 */
function removePsqlCommands(script: string): string {
  const parts: string[] = [];
  let [copied, first, previous] = [0, '', ''];
  for (const { token, index } of tokenize(script)) {
    if (index < copied) continue;
    if (token === '\\') {
      RESTRICT_COMMAND_PATTERN.lastIndex = index;
      if (!RESTRICT_COMMAND_PATTERN.test(script)) {
        // The arguments are omitted, because those of `\connect` may include a password.
        const [command] = /^\\(?:[a-z_]+|\S?)/i.exec(script.slice(index, index + 40)) ?? [];
        throw new Error(`line ${lineAt(script, index)}: ${command} is a command of psql, not SQL`);
      }
      parts.push(script.slice(copied, index));
      copied = RESTRICT_COMMAND_PATTERN.lastIndex;
      continue;
    }
    if (first === 'copy' && previous === 'from' && token === 'stdin')
      throw new Error(
        `line ${lineAt(script, index)}: COPY … FROM stdin needs psql; pg_dump --inserts writes the rows as SQL`,
      );
    first = token === ';' ? '' : first || token;
    previous = token;
  }
  return parts.join('') + script.slice(copied);
}

function lineAt(script: string, offset: number): number {
  return script.slice(0, offset).split('\n').length;
}

/** Yields the tokens in lower case, without comments. */
function* tokenize(script: string): Generator<{ readonly token: string; readonly index: number }> {
  const tokens = new RegExp(TOKEN_PATTERN);
  for (let match = tokens.exec(script); match !== null; match = tokens.exec(script)) {
    const token = match[0].toLowerCase();
    if (token === '/*') tokens.lastIndex = findCommentEnd(script, match.index);
    else if (!token.startsWith('--')) yield { token, index: match.index };
  }
}

/** Splits at the semicolons outside quotes, comments, parentheses and `BEGIN ATOMIC … END`. */
export function splitStatements(script: string): readonly ScriptStatement[] {
  const statements: ScriptStatement[] = [];
  let [parentheses, blocks, previous] = [0, 0, ''];
  let offset: number | undefined;
  for (const { token, index } of tokenize(script)) {
    if (token === '(') parentheses++;
    else if (token === ')') parentheses--;
    else if (blocks > 0 ? token === 'case' : previous === 'begin' && token === 'atomic') blocks++;
    else if (blocks > 0 && token === 'end') blocks--;
    previous = token;
    if (token !== ';' || parentheses > 0 || blocks > 0) offset ??= index;
    else if (offset !== undefined) {
      statements.push({ sql: script.slice(offset, index), offset });
      offset = undefined;
    }
  }
  return offset === undefined ? statements : [...statements, { sql: script.slice(offset), offset }];
}

/** Block comments nest. @throws if the comment has no end, because it would hide the rest of the script */
function findCommentEnd(script: string, start: number): number {
  let depth = 0;
  for (const { 0: mark, index } of script.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark === '/*' ? 1 : -1;
    if (depth === 0) return start + index + mark.length;
  }
  throw new Error('a comment that starts with /* has no end');
}
