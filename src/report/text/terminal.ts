import { styleText } from 'node:util';

/** Standard output, or a test double for it. */
export type OutputStream = NodeJS.WritableStream & {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
};

const COLOURS_BY_LINE_PATTERN: readonly (readonly [RegExp, Parameters<typeof styleText>[0]])[] = [
  [/^LINEARIZABLE( BUT FOR .*)?$/, ['bold', 'green']],
  [/^NOT LINEARIZABLE$/, ['bold', 'red']],
  [/^(CONVERGED|LOG CONSISTENT)$/, ['bold', 'green']],
  [/^(NOT CONVERGED|LOG INCONSISTENT)$/, ['bold', 'red']],
  [/^ISOLATION KEPT\b/, ['bold', 'green']],
  [
    /^(ISOLATION BROKEN|NODE CRASHED|THRESHOLD BROKEN|PROTOCOL VIOLATION|NO PROGRESS)\b/,
    ['bold', 'red'],
  ],
  [/^(UNKNOWN|NOTHING PROVED|PROVED NOTHING)\b/, ['bold', 'yellow']],
  [/^KNOWN FAILURES\b/, 'yellow'],
  [/^threshold +.*, BROKEN$/, 'red'],
  [/^threshold +.*, NOT PROVEN$/, 'yellow'],
];

/** Wraps and colours text for a terminal. Other streams get the text unchanged. */
export function formatForTerminal(text: string, stream: OutputStream): string {
  const isTerminal = stream.isTTY === true;
  const lines = (isTerminal && !isUnicodeLocale() ? toAscii(text) : text).split('\n');
  const broken = isTerminal ? lines.flatMap((line) => wrapLine(line, stream.columns ?? 80)) : lines;
  const styled = broken.map((line) => {
    const [pattern, style] = COLOURS_BY_LINE_PATTERN.find(([each]) => each.test(line)) ?? [];
    if (pattern === undefined || style === undefined) return line;
    return line.replace(pattern, (found) => styleText(style, found, { stream }));
  });
  return styled.join('\n');
}

/** Wraps an error message for a terminal, so that `why` and `fix` continue below their text. */
export function wrapErrorText(text: string, stream: OutputStream): string {
  if (stream.isTTY !== true) return text;
  const wrap = (line: string): readonly string[] => {
    const label = /^(?:GONG-E\d+ {2}| {2}(?:why|fix|log) {3})/.exec(line)?.[0];
    return wrapLine(line, stream.columns || 80, label?.length);
  };
  return text.split('\n').flatMap(wrap).join('\n');
}

/** ASCII replacements for the symbols that Gong prints, for terminals without Unicode. */
const ASCII_REPLACEMENTS: readonly (readonly [string, string])[] = [
  ['→', '->'],
  ['·', '-'],
  ['…', '...'],
  ['≥', '>='],
  ['µ', 'u'],
];

function toAscii(text: string): string {
  return ASCII_REPLACEMENTS.reduce((all, [from, to]) => all.replaceAll(from, to), text);
}

/** Checks the locale, which is the first of these variables that is set (POSIX). */
function isUnicodeLocale(): boolean {
  const { LC_ALL, LC_CTYPE, LANG } = process.env;
  const locale = [LC_ALL, LC_CTYPE, LANG].find((name) => name !== undefined && name !== '');
  return locale === undefined || /utf-?8/i.test(locale);
}

/** Returns the number of rows that `formatForTerminal` gives a line. */
export function countTerminalRows(line: string, stream: OutputStream): number {
  if (stream.isTTY !== true) return 1;
  const columns = stream.columns || 80;
  const rowsOf = (part: string): number => Math.max(1, Math.ceil(part.length / columns));
  return wrapLine(line, columns).reduce((rows, part) => rows + rowsOf(part), 0);
}

/** Wraps a line at word boundaries. By default, continuation lines are indented by two more spaces. */
function wrapLine(line: string, columns: number, hangingColumns?: number): readonly string[] {
  if (line.length <= columns) return [line];
  const indent = /^ */.exec(line)?.[0] ?? '';
  const lines: string[] = [];
  let current = indent;
  for (const word of line.slice(indent.length).split(/(?<=\S) /)) {
    const isStart = current.trim() === '';
    const next = isStart ? `${current}${word}` : `${current} ${word}`;
    if (!isStart && current.length >= (hangingColumns ?? 0) && next.length > columns) {
      lines.push(current);
      current = ' '.repeat(hangingColumns ?? indent.length + 2) + word.trimStart();
    } else current = next;
  }
  return [...lines, current];
}
