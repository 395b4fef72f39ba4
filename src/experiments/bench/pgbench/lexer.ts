/** Splits a pgbench script into SQL statements and backslash commands. */
import type { SqlAccess } from '../../../contracts/sql-session.ts';
import { VARIABLE_NAME } from './expression.ts';

type SqlDialect = SqlAccess['protocol'];

/** A `:name` in a statement. */
export interface Reference {
  readonly name: string;
  /** The position of the colon in the statement. */
  readonly offset: number;
  /** In an `ambiguous` place, the colon may be SQL, as in the array slice `a[1:n]`. */
  readonly place: 'code' | 'ambiguous' | 'quoted' | 'comment';
}

export interface SqlItem {
  readonly type: 'sql';
  readonly line: number;
  readonly text: string;
  readonly references: readonly Reference[];
  /** The tokens outside comments, in lower case. */
  readonly tokens: readonly string[];
}

export type ScriptItem =
  | SqlItem
  | {
      readonly type: 'command';
      readonly line: number;
      readonly name: string;
      readonly rest: string;
    }
  /** A quote or a comment that has no end. */
  | { readonly type: 'unclosed'; readonly line: number; readonly opening: string };

const WORD = String.raw`[\w\u0080-\uffff][\w$\u0080-\uffff]*`;
const tokenPattern = (parts: { comment: RegExp; quoted: RegExp; unclosed: RegExp }): RegExp =>
  new RegExp(
    [
      String.raw`(?<blank>\s+|${parts.comment.source})`,
      `(?<quoted>${parts.quoted.source})`,
      `(?<unclosed>${parts.unclosed.source})`,
      String.raw`/\*|\\[;:]|:{2,}|:(?<variable>${VARIABLE_NAME})|${WORD}|[^]`,
    ].join('|'),
    'y',
  );
const TOKEN_PATTERNS: Readonly<Record<SqlDialect, RegExp>> = {
  postgres: tokenPattern({
    comment: /--.*/,
    quoted:
      /[eE]'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"|(?<tag>\$(?!\d)[\w\u0080-\uffff]*\$)[^]*?\k<tag>/,
    unclosed: /[eE]?'|"|\$(?!\d)[\w\u0080-\uffff]*\$/,
  }),
  mysql: tokenPattern({
    comment: /(?:--(?!\S)|#).*/,
    quoted: /'(?:[^'\\]|\\[^])*'|"(?:[^"\\]|\\[^])*"|`[^`]*`/,
    unclosed: /['"`]/,
  }),
};
/** A backslash at the end of a line continues the command. */
const COMMAND_PATTERN = /\\([a-z_]+|\S?)((?:\\\n|[^\n])*)/iy;
const REFERENCE_PATTERN = new RegExp(`:{2,}|:(${VARIABLE_NAME})`, 'g');

/** A statement ends at a semicolon outside parentheses, at a command, or with the file. */
export function* splitScript(source: string, dialect: SqlDialect): Generator<ScriptItem> {
  const script = source.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const pattern = TOKEN_PATTERNS[dialect];
  let statement = new StatementBuilder();
  let [position, line] = [0, 1];
  while (position < script.length) {
    pattern.lastIndex = position;
    const match = pattern.exec(script);
    const { blank, quoted, unclosed, variable } = match?.groups ?? {};
    const opening = match?.[0] ?? '';
    let token = opening === '/*' ? readComment(script, position, dialect) : opening;
    if (unclosed !== undefined || token === undefined) {
      yield { type: 'unclosed', line, opening };
      return;
    }
    if (token === '\\') {
      COMMAND_PATTERN.lastIndex = position;
      const [whole = token, name = '', rest = ''] = COMMAND_PATTERN.exec(script) ?? [];
      yield* statement.finish();
      statement = new StatementBuilder();
      yield { type: 'command', line, name, rest: rest.replaceAll('\\\n', ' ').trim() };
      token = whole;
    } else if (blank !== undefined) statement.addBlank(token);
    else if (opening === '/*') statement.addEnclosed(token, 'comment', line);
    else if (quoted !== undefined) statement.addEnclosed(token, 'quoted', line);
    else if (statement.addCode(token, variable, line) === 'ended') {
      yield* statement.finish();
      statement = new StatementBuilder();
    }
    position += token.length;
    line += token.split('\n').length - 1;
  }
  yield* statement.finish();
}

/** Only PostgreSQL's block comments nest. Returns undefined if the comment has no end. */
function readComment(script: string, start: number, dialect: SqlDialect): string | undefined {
  const marks = dialect === 'postgres' ? /\/\*|\*\//g : /\*\//g;
  marks.lastIndex = start + 2;
  let depth = 1;
  for (let mark = marks.exec(script); mark !== null; mark = marks.exec(script)) {
    depth += mark[0] === '/*' ? 1 : -1;
    if (depth === 0) return script.slice(start, marks.lastIndex);
  }
  return undefined;
}

class StatementBuilder {
  readonly #references: Reference[] = [];
  readonly #tokens: string[] = [];
  #text = '';
  #line = 0;
  #parentheses = 0;
  #brackets = 0;

  addBlank(token: string): void {
    if (this.#text !== '') this.#text += token;
  }

  /** pgbench also replaces variables in quotes and comments, and scripts rely on `':name'`. */
  addEnclosed(token: string, place: 'quoted' | 'comment', line: number): void {
    for (const { 1: name, index } of token.matchAll(REFERENCE_PATTERN))
      if (name !== undefined)
        this.#references.push({ name, offset: this.#text.length + index, place });
    this.#text += token;
    // MySQL executes the content of a comment that starts with an exclamation mark.
    if (place === 'quoted' || /^\/\*M?!/.test(token)) this.#addToken(token, line);
  }

  addCode(token: string, variable: string | undefined, line: number): 'ended' | 'open' {
    if (variable !== undefined) {
      const last = this.#text.slice(-1);
      // A negative value would otherwise start a comment.
      if (last === '-') this.#text += ' ';
      const place = this.#brackets > 0 || /[\w'"`]/.test(last) ? 'ambiguous' : 'code';
      this.#references.push({ name: variable, offset: this.#text.length, place });
    }
    this.#parentheses = Math.max(0, this.#parentheses + depthChange(token, '(', ')'));
    this.#brackets += depthChange(token, '[', ']');
    this.#text += token.replace(/^\\/, '');
    this.#addToken(token, line);
    return token === ';' && this.#parentheses === 0 ? 'ended' : 'open';
  }

  *finish(): Generator<SqlItem> {
    const [line, references, tokens] = [this.#line, this.#references, this.#tokens];
    if (tokens.length > 0)
      yield { type: 'sql', line, text: this.#text.trimEnd(), references, tokens };
  }

  #addToken(token: string, line: number): void {
    this.#line ||= line;
    this.#tokens.push(token.toLowerCase());
  }
}

function depthChange(token: string, opening: string, closing: string): number {
  return Number(token === opening) - Number(token === closing);
}
